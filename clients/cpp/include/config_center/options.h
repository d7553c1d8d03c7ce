#pragma once

#include <chrono>
#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

namespace config_center {

// Why a client did not start.
class Error : public std::runtime_error {
 public:
  enum class Kind {
    bad_settings,  // An option, a variable or the name of the application is invalid.
    rejected,      // The server denies the request, for example because the access key is wrong.
    refused,       // The values do not fit the program's type, or its check refuses them.
    unavailable,   // No server gave a snapshot within the start timeout, and there is no usable copy.
  };

  Error(Kind kind, const std::string& message) : std::runtime_error(message), kind_(kind) {}

  Kind kind() const noexcept { return kind_; }

 private:
  Kind kind_;
};

enum class Level { info, warning };

// Is called on the client's thread, and on those that call open() and on_change(). Its exceptions are ignored.
using Logger = std::function<void(Level, const std::string& message)>;

// The options that do not depend on the program's type. An empty one has the value of the variable beside it.
struct Settings {
  std::vector<std::string> servers;  // CONFIG_CENTER_SERVER, or http://127.0.0.1:8848
  std::string token;                 // CONFIG_CENTER_TOKEN, unless token_file is set here
  std::string token_file;            // CONFIG_CENTER_TOKEN_FILE. It is read for each request.
  std::string ca_file;               // CONFIG_CENTER_CA_FILE, or the CA certificates of the system
  std::string cert_file;             // CONFIG_CENTER_CERT_FILE
  std::string cert_key_file;         // CONFIG_CENTER_CERT_KEY_FILE
  std::string instance;              // CONFIG_CENTER_INSTANCE, or the host name
  std::vector<std::string> labels;   // CONFIG_CENTER_LABELS, such as {"blue", "zone=a"}
  std::string copies;                // CONFIG_CENTER_COPIES: the folder of the copies on disk, or "none"

  std::vector<std::string> profiles;  // With "eu", order-eu.yaml has priority over order.yaml.
  std::vector<std::string> configs;   // The configs to merge; the last has priority. By default all with keys.
  bool resolve = false;               // Replaces placeholders such as ${server.port}.
  std::chrono::milliseconds start_timeout = std::chrono::seconds(10);
  Logger logger;  // By default, messages go to standard error.
};

template <class T>
struct Options : Settings {
  // Is called before a value is used. Returns why the value is refused, or "" to accept it. An exception also
  // refuses it. The reason is logged and sent to the server, so it must not contain secrets.
  std::function<std::string(const T&)> check;
};

}  // namespace config_center
