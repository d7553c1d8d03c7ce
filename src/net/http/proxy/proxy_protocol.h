// The PROXY protocol, versions 1 and 2: a proxy sends the client's address before the first byte of the connection.
// Specification: doc/proxy-protocol.txt of HAProxy.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace cc::http {

struct ProxyHeader {
  enum class ParseStatus {
    none,     // The input does not start with a PROXY header.
    partial,  // More bytes are needed.
    complete,
    malformed
  };
  ParseStatus status = ParseStatus::none;
  std::size_t size_bytes = 0;  // Set only for a complete header.
  std::string client_ip;       // Empty if the proxy connected on its own behalf, as for a health check.
};

// `input` holds all bytes received on the connection so far.
ProxyHeader parse_proxy_header(std::string_view input);

// Returns true if an invalid request looks like a PROXY header. Leading empty lines must already have been skipped.
bool is_proxy_protocol_header(std::string_view line);

}  // namespace cc::http
