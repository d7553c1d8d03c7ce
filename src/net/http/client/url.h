// URL of a server: http://host[:port] or https://host[:port], without a path.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace cc::http {

struct ServerUrl {
  bool tls = false;
  std::string host;  // without the brackets of an IPv6 address
  std::string port;

  std::string authority() const;  // for the Host header; omits the default port
};

Result<ServerUrl> parse_server_url(std::string_view text);

}  // namespace cc::http
