// Ports for tests that must know a port before something listens on it, or that listen on it twice.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>
#include <random>
#include <string>

#include <fmt/format.h>

namespace cc {

// Returns a free port below the ephemeral range, reserved until the process exits. The reservation is a deliberately
// leaked abstract Unix socket, which other test processes and tests/harness/ports.py respect.
inline std::uint16_t reserve_free_port() {
  const auto bind_to = [](int socket, const auto& address) {
    return ::bind(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  };
  std::random_device random;
  for (;;) {
    const auto port = static_cast<std::uint16_t>(15000 + random() % 16000);
    sockaddr_un name{.sun_family = AF_UNIX, .sun_path = {}};
    fmt::format("config-center test, port {}", port).copy(name.sun_path + 1, sizeof name.sun_path - 1);
    const sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {}, .sin_zero = {}};
    const int lock = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int probe = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (lock < 0 || probe < 0) std::abort();  // out of descriptors
    const bool free = bind_to(lock, name) && bind_to(probe, address);
    ::close(probe);
    if (free) return port;
    ::close(lock);
  }
}

// Returns "127.0.0.1:<port>" with a port from reserve_free_port().
inline std::string reserve_loopback_endpoint() {
  return fmt::format("127.0.0.1:{}", reserve_free_port());
}

}  // namespace cc
