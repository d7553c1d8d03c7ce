// The PROXY protocol, versions 1 and 2: a proxy sends the client's address before the first byte of the connection.
// Specification: doc/proxy-protocol.txt of HAProxy.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace cc::http {

struct ProxyHeader {
  enum class ParseStatus {
    none,     // not a PROXY header
    partial,  // more bytes are needed
    complete,
    malformed
  };
  ParseStatus status = ParseStatus::none;
  std::size_t size_bytes = 0;  // size of a complete header in bytes
  std::string client_ip;       // address of the client; empty: a connection of the proxy itself, such as a health check
};

// `input`: all bytes of the connection so far.
ProxyHeader parse_proxy_header(std::string_view input);

// Whether an invalid request is a PROXY header. `line`: begins after the skipped empty lines.
bool is_proxy_header(std::string_view line);

}  // namespace cc::http
