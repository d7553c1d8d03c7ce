#pragma once

#include <chrono>
#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

namespace config_center {

// Reports why open() failed, or why a Fake refused its values. Branch on kind(); what() is meant for people.
class Error : public std::runtime_error {
 public:
  enum class Kind {
    bad_settings,  // An option, a variable or the name of the application is invalid.
    rejected,      // The server denies the request, for example because the access key is wrong.
    refused,       // The values do not fit the program's type, or its check or a listener refuses them.
    unavailable,   // No server gave a snapshot within the start timeout, and there is no usable copy.
  };

  Error(Kind kind, const std::string& message) : std::runtime_error(message), kind_(kind) {}

  Kind kind() const noexcept { return kind_; }

 private:
  Kind kind_;
};

// Gives the severity of a log message.
enum class Level { info, warning };

// Receives log messages. It must be thread-safe, because it runs on the client's threads and on those that call open()
// or on_change(). Exceptions that it throws are ignored.
using Logger = std::function<void(Level, const std::string& message)>;

// Holds the options that do not depend on the value type. An empty member takes its default. The CONFIG_CENTER_* names
// are environment variables, which open() reads once.
struct Settings {
  // Lists the server URLs. It defaults to CONFIG_CENTER_SERVER, then to http://127.0.0.1:8848.
  std::vector<std::string> servers;
  // Sets the access key. It defaults to CONFIG_CENTER_TOKEN, unless the token file option is set.
  std::string token;
  // Names a file that holds an access key or token, and is reread for every request. It defaults to
  // CONFIG_CENTER_TOKEN_FILE.
  std::string token_file;
  // Names a PEM file of trusted certificate authorities. It defaults to CONFIG_CENTER_CA_FILE, then to the system's
  // trust store.
  std::string ca_file;
  // Names a PEM client certificate. It defaults to CONFIG_CENTER_CERT_FILE.
  std::string cert_file;
  // Names the certificate's unencrypted PEM key. It defaults to CONFIG_CENTER_CERT_KEY_FILE.
  std::string cert_key_file;
  // Identifies this instance in gray releases. It defaults to CONFIG_CENTER_INSTANCE, then to the host name.
  std::string instance;
  // Lists labels that gray releases can select, such as "zone=a". It defaults to CONFIG_CENTER_LABELS.
  std::vector<std::string> labels;
  // Names the directory that caches the last accepted snapshot, or is "none" to disable the cache. It defaults to
  // CONFIG_CENTER_COPIES, then to config-center in $XDG_CACHE_HOME or ~/.cache.
  std::string copies;
  // Sets a long random text that encrypts the copy on disk. It defaults to CONFIG_CENTER_COPY_KEY, then to the access
  // key. With neither, as with a workload token, the copy lacks the secrets.
  std::string copy_key;

  // Lists the keys that the program only reads at its start. "server" also covers "server.port". A change of one is
  // logged and reported as needing a restart.
  std::vector<std::string> restart_keys;
  // Names a page with the program's HTTP metrics in the Prometheus text format. Its counts are reported unless the
  // program calls record_request(). It defaults to CONFIG_CENTER_METRICS_URL.
  std::string metrics_url;
  // Names a page that responds with 2xx or 3xx within a second while the program is healthy. It defaults to
  // CONFIG_CENTER_HEALTH_URL.
  std::string health_url;
  // Promises that the program closes or destroys the client at each planned exit, including one by SIGTERM. The server
  // then counts any other end as a crash. The library itself handles no signal.
  bool closes_on_sigterm = false;

  // Lists the active profiles. With "eu", order-eu.yaml overrides order.yaml.
  std::vector<std::string> profiles;
  // Lists the configs to merge; later ones override earlier ones. By default, all configs that have keys are merged.
  std::vector<std::string> configs;
  // Makes the server replace placeholders such as ${server.port}. It is off by default.
  bool resolve = false;
  // Limits how long open() waits for a server before it falls back to the copy on disk. It must be positive.
  std::chrono::milliseconds start_timeout = std::chrono::seconds(10);
  // Receives the client's log messages. By default they go to standard error.
  Logger logger;
};

// Configures a client. The client copies the options, so they need not outlive the call to open().
template <class T>
struct Options : Settings {
  // Validates a value before any reader sees it. It returns "" to accept the value, and refuses it by returning a
  // reason or throwing. The reason is logged and sent to the server, without the secrets of the configs. The check runs
  // on the calling thread during open(), and on the listeners' thread afterwards.
  std::function<std::string(const T&)> check;
};

}  // namespace config_center
