#include "net/http/proxy/proxy_protocol_reader.h"

#include <sys/socket.h>

#include <array>
#include <cerrno>

namespace cc::http {

std::optional<ProxyHeader> ProxyHeaderReader::read(int socket_fd, bool from_trusted_proxy) {
  std::array<char, 4096> buffer;
  const ssize_t bytes_read = ::recv(socket_fd, buffer.data(), buffer.size(), MSG_PEEK | MSG_DONTWAIT);
  if (bytes_read <= 0) {
    closed_ = bytes_read == 0 || (errno != EAGAIN && errno != EINTR);
    return std::nullopt;
  }
  const std::size_t before = consumed_.size();
  consumed_.append(buffer.data(), static_cast<std::size_t>(bytes_read));
  ProxyHeader header = parse_proxy_header(consumed_);
  const std::size_t end = !from_trusted_proxy                                   ? before
                          : header.status == ProxyHeader::ParseStatus::complete ? header.size_bytes
                          : header.status == ProxyHeader::ParseStatus::partial  ? consumed_.size()
                                                                                : before;
  consumed_.resize(end);
  const std::size_t to_consume = end - before;
  closed_ =
      to_consume > 0 && ::recv(socket_fd, buffer.data(), to_consume, MSG_DONTWAIT) != static_cast<ssize_t>(to_consume);
  return header;
}

}  // namespace cc::http
