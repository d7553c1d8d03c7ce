// Parses the HTTP requests of Nacos' clients.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "model/changes/overlay.h"
#include "net/http/message/request_response.h"
#include "server/api/nacos/credentials.h"
#include "server/api/nacos/name_mapping.h"
#include "server/identity/caller.h"

namespace cc::api::nacos {

// Parameters from the query and from a form, which one request may combine. The request must outlive it.
class RequestParameters {
 public:
  explicit RequestParameters(const http::Request& request);

  // Fails with invalid_argument if the form is malformed or not UTF-8. The router has checked the query and headers.
  Result<> validate() const;

  // Returns "" if the parameter is absent.
  std::string get(std::string_view name) const;
  // Uses `fallback_name` if `name` is absent or empty. Later API versions renamed some parameters.
  std::string get(std::string_view name, std::string_view fallback_name) const;
  // Returns a value that Nacos expects in a header, but some clients send as a parameter.
  std::string header_or_parameter(std::string_view name) const;

  ConfigId config_id() const;
  // Looks in the query, the form and the headers.
  Credential credential() const;

 private:
  const http::Request& request_;
  std::vector<http::FormField> query_, form_;
  std::string_view problem_;  // for validate()
};

// Converts multipart/form-data (RFC 7578) to "a=1&b=2". nullopt if it is invalid, or has more than 64 parts.
std::optional<std::string> multipart_to_query(std::string_view content_type, std::string_view body);

// Credential::authorization from the query and the headers alone, before the body is received.
std::string peek_authorization(const http::Request& request);

bool is_nacos_path(std::string_view path);

// One config of a long poll.
struct ListeningConfig {
  ConfigId config_id;
  std::string md5;  // the client's MD5; "" when it does not have the config
};
// Parses Listening-Configs: fields end with byte 2, entries with byte 1.
Result<std::vector<ListeningConfig>> parse_listening_configs(std::string_view text);
// The line that reports a change to the client; URL-encoded twice, as clients expect it.
std::string encode_changed_config(const ListeningConfig& config);

// The maximum wait of a poll; nullopt when it must not wait.
std::optional<std::chrono::milliseconds> parse_poll_timeout(const http::Request& request);

// Identifies the sending instance. A Vipserver-Tag header becomes the label Vipserver-Tag=VALUE, which gRPC clients
// send themselves.
InstanceIdentity identify_http_instance(const http::Request& request, const identity::Caller& caller);

// The application in a client's label AppName or header Client-AppName. Clients that know none send "unknown".
inline std::string_view normalize_app_name(std::string_view app_name) {
  return app_name == "unknown" ? std::string_view() : app_name;
}

}  // namespace cc::api::nacos
