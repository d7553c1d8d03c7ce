// URL of a server: http://host[:port][/path] or https://host[:port][/path].
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace cc::http {

struct ServerUrl {
  bool use_tls = false;
  std::string host;  // without the brackets of an IPv6 address
  std::string port;
  std::string base_path{};  // below which a proxy serves the nodes: "/config", or ""

  std::string authority() const;  // for the Host header; omits the default port
  std::string origin() const;     // "https://host:8443"
};

// Ignores a slash at the end. See validate_base_path().
Result<ServerUrl> parse_server_url(std::string_view text);

// Accepts "", and segments of letters, digits and "-._~" that each begin with a slash: such a path needs no escapes in
// a URL, a cookie or a page. Refuses one that begins like a path of a node, such as /v1 or /console.
Result<> validate_base_path(std::string_view path);

}  // namespace cc::http
