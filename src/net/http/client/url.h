// Parses server URLs of the form http[s]://host[:port][/path].
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace cc::http {

struct ServerUrl {
  bool use_tls = false;
  std::string host;  // IPv6 addresses have no brackets here.
  std::string port;
  std::string base_path{};  // The prefix under which a proxy serves the nodes, such as "/config", or empty.

  std::string authority() const;  // Returns the value for the Host header, omitting a default port.
  std::string origin() const;     // For example, "https://host:8443".
};

// Ignores a trailing slash. The path must pass validate_base_path().
Result<ServerUrl> parse_server_url(std::string_view text);

// Accepts "", or a sequence of "/segment" made of letters, digits and "-._~", which needs no escaping in URLs, cookies
// or HTML. Rejects a path that starts like one of a node's own routes, such as /v1 or /console.
Result<> validate_base_path(std::string_view path);

}  // namespace cc::http
