#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace cc {

struct HostAndPort {
  std::string host;  // IPv6 addresses have no brackets here.
  std::uint16_t port = 0;
};

// Parses host:port, or [host]:port for IPv6. Fails with invalid_argument for anything else.
Result<HostAndPort> parse_host_and_port(std::string_view text);
// Formats host:port, or [host]:port for IPv6.
std::string format_host_and_port(std::string_view host, std::uint16_t port);

}  // namespace cc
