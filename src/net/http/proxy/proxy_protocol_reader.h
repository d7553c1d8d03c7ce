// Reads exactly the PROXY header from a socket.
#pragma once

#include <optional>
#include <string>

#include "net/http/proxy/proxy_protocol.h"

namespace cc::http {

class ProxyHeaderReader {
 public:
  // Parses the available bytes, without waiting. Absent: no bytes, or is_closed(). When absent or partial, call it
  // again when the socket is readable. Unless `from_trusted_proxy`, the header stays in the socket.
  std::optional<ProxyHeader> read(int socket_fd, bool from_trusted_proxy);
  bool is_closed() const { return closed_; }
  // For Kind::none: bytes already read from the socket, because they looked like the start of a header.
  const std::string& consumed_input() const { return consumed_; }

 private:
  std::string consumed_;
  bool closed_ = false;
};

}  // namespace cc::http
