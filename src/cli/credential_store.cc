#include "cli/credential_store.h"

#include <sys/stat.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <fmt/format.h>
#include <pwd.h>

#include "base/text/lower_case.h"
#include "cli/i18n.h"
#include "cli/structured_output.h"
#include "cli/terminal.h"
#include "contract/record.h"

namespace cc::cli {
namespace {

namespace json = boost::json;

Path home_directory() {
  if (const std::string home = getenv_or_empty("HOME"); !home.empty()) return home;
  const passwd* user = ::getpwuid(::getuid());
  return user != nullptr && user->pw_dir != nullptr ? user->pw_dir : "/";
}

}  // namespace

// The format of the file.

contract::RecordDescriptor describe(contract::TypeTag<TlsFiles> tag) {
  using contract::member;
  return make_descriptor(tag, {}, member<&TlsFiles::ca_file>("ca_file").omit_empty(),
                         member<&TlsFiles::cert_file>("cert_file").omit_empty(),
                         member<&TlsFiles::key_file>("key_file").omit_empty());
}

contract::RecordDescriptor describe(contract::TypeTag<Credential> tag) {
  using contract::member;
  return make_descriptor(tag, {}, member<&Credential::username>("username").default_if_absent(),
                         member<&Credential::token>("token").default_if_absent(),
                         member<&Credential::expires_at>("expires_at").default_if_absent(),
                         contract::flattened_member<&Credential::tls>());
}

contract::RecordDescriptor describe(contract::TypeTag<SavedCredentials> tag) {
  using contract::member;
  return make_descriptor(tag, {}, member<&SavedCredentials::current_servers>("current").default_if_absent(),
                         member<&SavedCredentials::by_server>("servers").default_if_absent());
}

Path user_directory(const char* xdg_variable, const Path& default_base) {
  const Path base = getenv_or_empty(xdg_variable);
  return (base.empty() ? home_directory() / default_base : base) / "config-center";
}

CredentialStore CredentialStore::for_current_user() {
  return CredentialStore(user_directory("XDG_CONFIG_HOME", ".config") / "credentials.json");
}

Result<SavedCredentials> CredentialStore::load() const {
  struct stat status{};
  if (::stat(path_.c_str(), &status) != 0) return SavedCredentials{};
  if ((status.st_mode & 077) != 0) {
    return fail(Code::permission_denied,
                tr("{0} contains tokens, but other users can read it; run: chmod 600 {0}", path_.string()));
  }
  TRY(const std::string text, read_file(path_));
  boost::system::error_code error;
  const json::value root = json::parse(text, error);
  auto content = contract::from_json<SavedCredentials>(root, contract::DecodeMode::lenient);
  if (error || !content) {
    return fail(Code::corruption, tr("{} has an unknown format; delete it and log in again", path_.string()));
  }
  return content;
}

Result<> CredentialStore::save(const SavedCredentials& credentials) const {
  TRYV(make_directories(path_.parent_path(), 0700));
  return write_file(path_, to_pretty_json(contract::to_json(credentials)), 0600);
}

Result<std::string> normalize_server_url(std::string_view url) {
  const auto invalid_url = [&] {
    return fail(Code::invalid_argument, tr("\"{}\" is not a valid server address; use http://127.0.0.1:8848", url));
  };
  std::string_view rest = url;
  const std::size_t separator = rest.find("://");
  const std::string scheme = separator == std::string_view::npos ? "http" : to_ascii_lower(rest.substr(0, separator));
  if (scheme != "http" && scheme != "https") return invalid_url();
  if (separator != std::string_view::npos) rest.remove_prefix(separator + 3);
  while (rest.ends_with('/'))
    rest.remove_suffix(1);
  if (rest.empty() || rest.find_first_of(" \t\r\n@?#") != std::string_view::npos) return invalid_url();
  const std::size_t slash = rest.find('/');
  std::string host = to_ascii_lower(rest.substr(0, slash));
  const std::size_t after_brackets = host.rfind(']') == std::string::npos ? 0 : host.rfind(']');
  const bool has_port = host.find(':', after_brackets) != std::string::npos;
  if (separator == std::string_view::npos && !has_port) host += ":8848";
  return fmt::format("{}://{}{}", scheme, host, slash == std::string_view::npos ? "" : rest.substr(slash));
}

}  // namespace cc::cli
