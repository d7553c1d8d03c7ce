#include "settings.h"

#include <system_error>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdlib>

#include "config_center/detail/untyped_text.h"
#include "files.h"
#include "transport.h"

namespace config_center::detail {
namespace {

[[noreturn]] void throw_settings_error(const std::string& message) {
  throw Error(Error::Kind::bad_settings, message);
}

std::string get_env(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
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

void default_from_env(std::string& option, const char* name) {
  if (option.empty()) option = get_env(name);
}

void default_from_env(std::vector<std::string>& option, const char* name) {
  if (!option.empty()) return;
  for (const auto& part : split_at_commas(get_env(name))) {
    if (!part.empty()) option.push_back(part);
  }
}

// libcurl sends headers as they are, so a line break would start another header.
void validate_header_value(const std::string& value, const std::string& name) {
  if (std::any_of(value.begin(), value.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; })) {
    throw_settings_error(name + " contains a line break or another control character. Remove it.");
  }
}

std::string read_setting_file(const std::string& path, const char* name) {
  if (const auto content = read_file(path)) return *content;
  const auto reason = std::generic_category().message(errno);
  throw_settings_error("Cannot read " + path + ": " + reason + ". Check " + name + " or its option.");
}

std::string resolve_copies_dir(const std::string& option) {
  if (!option.empty()) return option == "none" ? "" : option;
  if (const auto cache = get_env("XDG_CACHE_HOME"); !cache.empty()) return cache + "/config-center";
  if (const auto home = get_env("HOME"); !home.empty()) return home + "/.cache/config-center";
  return "";
}

// The program may change its directory later.
void make_absolute(std::string& path) {
  char cwd[PATH_MAX];
  if (!path.empty() && path[0] != '/' && ::getcwd(cwd, sizeof cwd)) path = cwd + ("/" + path);
}

}  // namespace

Settings resolve_settings(Settings settings) {
  default_from_env(settings.servers, "CONFIG_CENTER_SERVER");
  if (settings.token_file.empty()) default_from_env(settings.token, "CONFIG_CENTER_TOKEN");
  default_from_env(settings.token_file, "CONFIG_CENTER_TOKEN_FILE");
  default_from_env(settings.ca_file, "CONFIG_CENTER_CA_FILE");
  default_from_env(settings.cert_file, "CONFIG_CENTER_CERT_FILE");
  default_from_env(settings.cert_key_file, "CONFIG_CENTER_CERT_KEY_FILE");
  default_from_env(settings.instance, "CONFIG_CENTER_INSTANCE");
  default_from_env(settings.labels, "CONFIG_CENTER_LABELS");
  default_from_env(settings.copies, "CONFIG_CENTER_COPIES");
  default_from_env(settings.copy_key, "CONFIG_CENTER_COPY_KEY");
  default_from_env(settings.metrics_url, "CONFIG_CENTER_METRICS_URL");
  default_from_env(settings.health_url, "CONFIG_CENTER_HEALTH_URL");
  settings.copies = resolve_copies_dir(settings.copies);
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
    servers[i] = normalize_server_url(servers[i]);
    // The message leaves the URL out, because it can contain a password.
    if (servers[i].empty()) {
      throw_settings_error(
          "The URL of server " + std::to_string(i + 1) +
          " is invalid. Set CONFIG_CENTER_SERVER or the option servers to http[s]://HOST[:PORT][/PATH].");
    }
  }
  std::sort(servers.begin(), servers.end());
  servers.erase(std::unique(servers.begin(), servers.end()), servers.end());
  for (const auto& page : {settings.metrics_url, settings.health_url}) {
    if (!page.empty() && !is_http_url(page))
      throw_settings_error("The metrics URL or the health URL is invalid. Write http[s]://HOST[:PORT][/PATH].");
  }

  read_token(settings);
  validate_header_value(settings.instance, "The name of the instance");
  for (const auto& label : settings.labels) {
    validate_header_value(label, "A label");
  }
  if (!settings.ca_file.empty()) read_setting_file(settings.ca_file, "CONFIG_CENTER_CA_FILE");
  if (!settings.cert_file.empty()) read_setting_file(settings.cert_file, "CONFIG_CENTER_CERT_FILE");
  if (!settings.cert_key_file.empty()) {
    read_setting_file(settings.cert_key_file, "CONFIG_CENTER_CERT_KEY_FILE");
    if (settings.cert_file.empty())
      throw_settings_error("There is a key without a certificate. Set CONFIG_CENTER_CERT_FILE, too.");
  }
  if (settings.start_timeout.count() <= 0)
    throw_settings_error("The option start_timeout is not positive. Set it to 1 ms or more.");
  // milliseconds::max() would overflow the clock.
  settings.start_timeout = std::min<std::chrono::milliseconds>(settings.start_timeout, std::chrono::hours(100'000));
  return settings;
}

std::string request_path(const std::string& application) {
  auto names = split(application, '/');
  if (names.size() == 1) names.insert(names.begin(), get_env("CONFIG_CENTER_ENVIRONMENT"));
  if (names.size() == 2) names.emplace_back("default");
  std::string path = "/v1/merged";
  for (const auto& name : names) {
    if (names.size() > 3 || name.empty() || name == "." || name == "..") {
      throw_settings_error(
          "\"" + application +
          "\" does not name an environment and an application. Write prod/shop or prod/shop/north, or write shop and "
          "set CONFIG_CENTER_ENVIRONMENT.");
    }
    path += "/" + percent_encode(name);
  }
  return path;
}

std::string read_token(const Settings& settings) {
  std::string token = trim(settings.token);
  if (token.empty() && !settings.token_file.empty()) {
    token = trim(read_setting_file(settings.token_file, "CONFIG_CENTER_TOKEN_FILE"));
    if (token.empty())
      throw_settings_error("The token file " + settings.token_file + " is empty. Write an access key into it.");
  }
  validate_header_value(token, "The token");
  return token;
}

}  // namespace config_center::detail
