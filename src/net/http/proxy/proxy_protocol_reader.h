// Reads a PROXY protocol header from a socket without consuming any of the bytes that follow it.
#pragma once

#include <optional>
#include <string>

#include "net/http/proxy/proxy_protocol.h"

namespace cc::http {

class ProxyHeaderReader {
 public:
  // Parses the available bytes without blocking. Returns nullopt if there are none. After nullopt or a partial header,
  // call it again when the socket is readable, unless is_closed(). If `from_trusted_proxy` is false, it only peeks.
  std::optional<ProxyHeader> read(int socket_fd, bool from_trusted_proxy);
  bool is_closed() const { return closed_; }
  // After ParseStatus::none, returns the bytes that were consumed because they looked like the start of a header.
  const std::string& consumed_input() const { return consumed_; }

 private:
  std::string consumed_;
  bool closed_ = false;
};

}  // namespace cc::http
