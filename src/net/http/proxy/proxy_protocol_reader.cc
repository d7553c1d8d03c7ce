#include "net/http/proxy/proxy_protocol_reader.h"

#include <sys/socket.h>

#include <array>
#include <cerrno>

namespace cc::http {

std::optional<ProxyHeader> ProxyHeaderReader::read(int socket, bool trusted) {
  std::array<char, 4096> buffer;
  const ssize_t got = ::recv(socket, buffer.data(), buffer.size(), MSG_PEEK | MSG_DONTWAIT);
  if (got <= 0) {
    closed_ = got == 0 || (errno != EAGAIN && errno != EINTR);
    return std::nullopt;
  }
  const std::size_t before = taken_.size();
  taken_.append(buffer.data(), static_cast<std::size_t>(got));
  ProxyHeader header = parse_proxy_header(taken_);
  const std::size_t end = !trusted                                    ? before
                          : header.kind == ProxyHeader::Kind::whole   ? header.size
                          : header.kind == ProxyHeader::Kind::partial ? taken_.size()
                                                                      : before;
  taken_.resize(end);
  const std::size_t more = end - before;
  closed_ = more > 0 && ::recv(socket, buffer.data(), more, MSG_DONTWAIT) != static_cast<ssize_t>(more);
  return header;
}

}  // namespace cc::http
