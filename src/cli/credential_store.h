// Saved tokens, one per server: $XDG_CONFIG_HOME/config-center/credentials.json, mode 0600.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::cli {

// Returns the directory config-center in the one that `xdg_variable` names, or else in ~/`default_base`.
Path user_directory(const char* xdg_variable, const Path& default_base);

// PEM files for https. Saved with absolute paths. Unused ones are empty.
struct TlsFiles {
  std::string ca_file;              // CA certificates for the server
  std::string cert_file, key_file;  // client certificate
  bool operator==(const TlsFiles&) const = default;
};

struct Credential {
  std::string username, token, expires_at;
  TlsFiles tls;
  bool operator==(const Credential&) const = default;
};

struct SavedCredentials {
  std::string current_servers;  // of the last login, separated by commas; the one that responded is first
  std::map<std::string, Credential, std::less<>> by_server;

  std::string first_current_server() const { return current_servers.substr(0, current_servers.find(',')); }
  bool operator==(const SavedCredentials&) const = default;
};

class CredentialStore {
 public:
  explicit CredentialStore(Path path) : path_(std::move(path)) {}
  // The file of this user: below $XDG_CONFIG_HOME, or below ~/.config.
  static CredentialStore for_current_user();

  // Returns empty content if there is no file. Returns an error if other users can read the file.
  Result<SavedCredentials> load() const;
  Result<> save(const SavedCredentials& credentials) const;
  const Path& path() const { return path_; }

 private:
  Path path_;
};

// The normalized URL under which a server is saved: scheme and host in lower case, without a trailing slash. Without a
// scheme, it is http with the default port 8848. Returns a usage error for invalid URLs.
Result<std::string> normalize_server_url(std::string_view url);

}  // namespace cc::cli
