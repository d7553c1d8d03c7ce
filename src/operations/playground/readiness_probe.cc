#include "operations/playground/readiness_probe.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <array>
#include <string_view>

#include <fmt/format.h>

#include "base/text/text.h"

namespace cc::playground {
namespace {

constexpr timeval kTimeout{.tv_sec = 0, .tv_usec = 500'000};

// A connection to a port of this machine.
class LoopbackConnection {
 public:
  explicit LoopbackConnection(Port port) : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &kTimeout, sizeof kTimeout);
    ::setsockopt(fd_, SOL_SOCKET, SO_SNDTIMEO, &kTimeout, sizeof kTimeout);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(port);
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    open_ = ::connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  }
  ~LoopbackConnection() {
    if (fd_ >= 0) ::close(fd_);
  }
  LoopbackConnection(const LoopbackConnection&) = delete;
  LoopbackConnection& operator=(const LoopbackConnection&) = delete;

  bool is_open() const { return open_; }
  bool send(std::string_view text) const {
    return ::send(fd_, text.data(), text.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(text.size());
  }
  std::string receive() const {
    std::array<char, 64> buffer{};
    const ssize_t count = ::recv(fd_, buffer.data(), buffer.size(), MSG_WAITALL);
    return count > 0 ? std::string(buffer.data(), static_cast<std::size_t>(count)) : "";
  }

 private:
  int fd_;
  bool open_ = false;
};

struct ProbeVisitor {
  pid_t pid;

  bool operator()(const TcpProbe& probe) const { return LoopbackConnection(probe.port).is_open(); }
  bool operator()(const HttpProbe& probe) const {
    const LoopbackConnection connection(probe.port);
    if (!connection.is_open() ||
        !connection.send(fmt::format("GET {} HTTP/1.0\r\nHost: localhost\r\n\r\n", probe.path)))
      return false;
    const std::string response = connection.receive();
    return response.starts_with("HTTP/") && response.substr(0, 13).ends_with(" 200 ");
  }
  bool operator()(const PidFileProbe& probe) const {
    const auto text = read_file(probe.file);
    if (!text) return false;
    const auto lines = split(*text, '\n');
    // The file may be from an earlier process.
    return lines.size() > 7 && trim(lines[0]) == std::to_string(pid) && trim(lines[7]) == "ready";
  }
};

}  // namespace

bool is_ready(const ReadinessProbe& probe, pid_t pid) {
  return std::visit(ProbeVisitor{pid}, probe);
}

}  // namespace cc::playground
