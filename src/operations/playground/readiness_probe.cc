#include "operations/playground/readiness_probe.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>

#include <string>

#include <fmt/format.h>

#include "base/system/unique_fd.h"
#include "base/text/text.h"

namespace cc::playground {
namespace {

constexpr timeval kTimeout{.tv_sec = 0, .tv_usec = 500'000};

// Returns no socket if the port of this machine does not accept the connection.
UniqueFd connect_to_loopback(Port port) {
  UniqueFd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &kTimeout, sizeof kTimeout);
  ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &kTimeout, sizeof kTimeout);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return UniqueFd();
  return socket;
}

struct ProbeVisitor {
  pid_t pid;

  bool operator()(const TcpProbe& probe) const { return connect_to_loopback(probe.port).get() >= 0; }
  bool operator()(const HttpProbe& probe) const {
    const UniqueFd socket = connect_to_loopback(probe.port);
    const std::string request = fmt::format("GET {} HTTP/1.0\r\nHost: localhost\r\n\r\n", probe.path);
    if (socket.get() < 0 || ::send(socket.get(), request.data(), request.size(), MSG_NOSIGNAL) != std::ssize(request))
      return false;
    std::string response(64, '\0');
    return ::recv(socket.get(), response.data(), response.size(), MSG_WAITALL) > 0 && response.starts_with("HTTP/") &&
           response.substr(0, 13).ends_with(" 200 ");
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
