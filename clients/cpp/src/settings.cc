#include "settings.h"

#include <system_error>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdlib>

#include "files.h"
#include "http.h"

namespace config_center::detail {
namespace {

[[noreturn]] void fail(const std::string& message) {
  throw Error(Error::Kind::bad_settings, message);
}

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

std::string trim(const std::string& text) {
  const auto begin = text.find_first_not_of(" \t\r\n");
  return begin == std::string::npos ? "" : text.substr(begin, text.find_last_not_of(" \t\r\n") + 1 - begin);
}

std::vector<std::string> split(const std::string& text, char separator) {
  std::vector<std::string> parts(1);
  for (const char c : text) {
    if (c == separator) {
      parts.emplace_back();
    } else {
      parts.back() += c;
    }
  }
  return parts;
}

void use_variable(std::string& option, const char* name) {
  if (option.empty()) option = variable(name);
}

void use_variable(std::vector<std::string>& option, const char* name) {
  if (!option.empty()) return;
  for (const auto& part : split(variable(name), ',')) {
    if (!trim(part).empty()) option.push_back(trim(part));
  }
}

// libcurl sends headers as they are, so a line break would start another header.
void check_header(const std::string& value, const std::string& name) {
  if (std::any_of(value.begin(), value.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; })) {
    fail(name + " contains a line break or another control character. Remove it.");
  }
}

std::string read_setting(const std::string& path, const char* name) {
  if (const auto content = read_file(path)) return *content;
  const auto reason = std::generic_category().message(errno);
  fail("Cannot read " + path + ": " + reason + ". Check " + name + " or its option.");
}

std::string copies_folder(const std::string& option) {
  if (!option.empty()) return option == "none" ? "" : option;
  if (const auto cache = variable("XDG_CACHE_HOME"); !cache.empty()) return cache + "/config-center";
  if (const auto home = variable("HOME"); !home.empty()) return home + "/.cache/config-center";
  return "";
}

// The program may change its directory later.
void make_absolute(std::string& path) {
  char folder[PATH_MAX];
  if (!path.empty() && path[0] != '/' && ::getcwd(folder, sizeof folder)) path = folder + ("/" + path);
}

}  // namespace

Settings complete(Settings settings) {
  use_variable(settings.servers, "CONFIG_CENTER_SERVER");
  if (settings.token_file.empty()) use_variable(settings.token, "CONFIG_CENTER_TOKEN");
  use_variable(settings.token_file, "CONFIG_CENTER_TOKEN_FILE");
  use_variable(settings.ca_file, "CONFIG_CENTER_CA_FILE");
  use_variable(settings.cert_file, "CONFIG_CENTER_CERT_FILE");
  use_variable(settings.cert_key_file, "CONFIG_CENTER_CERT_KEY_FILE");
  use_variable(settings.instance, "CONFIG_CENTER_INSTANCE");
  use_variable(settings.labels, "CONFIG_CENTER_LABELS");
  use_variable(settings.copies, "CONFIG_CENTER_COPIES");
  settings.copies = copies_folder(settings.copies);
  for (auto* path :
       {&settings.token_file, &settings.ca_file, &settings.cert_file, &settings.cert_key_file, &settings.copies}) {
    make_absolute(*path);
  }
  if (char host[256] = {}; settings.instance.empty() && ::gethostname(host, sizeof host - 1) == 0) {
    settings.instance = host;
  }

  auto& servers = settings.servers;
  if (servers.empty()) servers = {"http://127.0.0.1:8848"};
  for (std::size_t i = 0; i < servers.size(); ++i) {
    servers[i] = base_url(servers[i]);
    // The message leaves the URL out, because it can contain a password.
    if (servers[i].empty()) {
      fail("The URL of server " + std::to_string(i + 1) +
           " is invalid. Set CONFIG_CENTER_SERVER or the option servers to http[s]://HOST[:PORT][/PATH].");
    }
  }
  std::sort(servers.begin(), servers.end());
  servers.erase(std::unique(servers.begin(), servers.end()), servers.end());

  current_token(settings);
  check_header(settings.instance, "The name of the instance");
  for (const auto& label : settings.labels) {
    check_header(label, "A label");
  }
  if (!settings.ca_file.empty()) read_setting(settings.ca_file, "CONFIG_CENTER_CA_FILE");
  if (!settings.cert_file.empty()) read_setting(settings.cert_file, "CONFIG_CENTER_CERT_FILE");
  if (!settings.cert_key_file.empty()) {
    read_setting(settings.cert_key_file, "CONFIG_CENTER_CERT_KEY_FILE");
    if (settings.cert_file.empty()) fail("There is a key without a certificate. Set CONFIG_CENTER_CERT_FILE, too.");
  }
  if (settings.start_timeout.count() <= 0) fail("The option start_timeout is not positive. Set it to 1 ms or more.");
  // milliseconds::max() would overflow the clock.
  settings.start_timeout = std::min<std::chrono::milliseconds>(settings.start_timeout, std::chrono::hours(100'000));
  return settings;
}

std::string request_path(const std::string& application) {
  auto names = split(application, '/');
  if (names.size() == 1) names.insert(names.begin(), variable("CONFIG_CENTER_ENVIRONMENT"));
  if (names.size() == 2) names.emplace_back("default");
  std::string path = "/v1/merged";
  for (const auto& name : names) {
    if (names.size() > 3 || name.empty() || name == "." || name == "..") {
      fail("\"" + application +
           "\" does not name an environment and an application. Write prod/shop or prod/shop/north, or write shop and "
           "set CONFIG_CENTER_ENVIRONMENT.");
    }
    path += "/" + percent_encode(name);
  }
  return path;
}

std::string current_token(const Settings& settings) {
  std::string token = trim(settings.token);
  if (token.empty() && !settings.token_file.empty()) {
    token = trim(read_setting(settings.token_file, "CONFIG_CENTER_TOKEN_FILE"));
    if (token.empty()) fail("The token file " + settings.token_file + " is empty. Write an access key into it.");
  }
  check_header(token, "The token");
  return token;
}

}  // namespace config_center::detail
