#include "http_load/load_connections.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <system_error>
#include <unistd.h>

#include <array>
#include <cerrno>

#include <fmt/format.h>
#include <netdb.h>

#include "cli/credential_store.h"
#include "cli/deferred_signals.h"
#include "cli/session.h"
#include "cli/terminal.h"

namespace cc::bench {
namespace {

constexpr std::size_t kSpareFiles = 64;

}  // namespace

Result<> raise_file_limit(std::size_t connection_count) {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  const rlim_t required = connection_count + kSpareFiles;
  if (limit.rlim_cur >= required) return {};
  if (limit.rlim_max < required) {
    return fail(
        Code::exhausted,
        fmt::format(
            "{} connections need as many open files, but this process is limited to {}; to raise it: ulimit -Hn {}",
            connection_count, limit.rlim_max, required));
  }
  limit.rlim_cur = required;
  ::setrlimit(RLIMIT_NOFILE, &limit);
  return {};
}

Result<Endpoint> Endpoint::from_url(std::string_view url) {
  auto normal = cli::normalize_server_url(url);
  if (!normal) return cli::usage_error(std::move(normal).error());
  if (normal->starts_with("https")) {
    return cli::usage_error(
        "benchmarks support only plain HTTP, because they would measure their own TLS; use an http:// URL");
  }
  Endpoint endpoint;
  endpoint.host = normal->substr(std::string_view("http://").size());
  endpoint.host = endpoint.host.substr(0, endpoint.host.find('/'));
  std::string name = endpoint.host, port = "80";
  const std::size_t colon = name.rfind(':');
  if (colon != std::string::npos && name.find(']', colon) == std::string::npos) {
    port = name.substr(colon + 1);
    name.resize(colon);
  }
  if (name.starts_with('[') && name.ends_with(']')) name = name.substr(1, name.size() - 2);
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(name.c_str(), port.c_str(), &hints, &found); error != 0) {
    return fail(Code::unavailable, fmt::format("{}: {}", endpoint.host, ::gai_strerror(error)));
  }
  std::copy_n(reinterpret_cast<const char*>(found->ai_addr), found->ai_addrlen,
              reinterpret_cast<char*>(&endpoint.address));
  endpoint.length = found->ai_addrlen;
  ::freeaddrinfo(found);
  return endpoint;
}

Result<std::unique_ptr<LoadConnections>> LoadConnections::open(const Endpoint& endpoint, std::size_t connections) {
  std::unique_ptr<LoadConnections> pool(new LoadConnections(endpoint, ::epoll_create1(EPOLL_CLOEXEC)));
  pool->connections_.resize(connections);
  cli::ProgressBar progress("connecting", connections);
  for (std::size_t i = 0; i < connections; ++i) {
    if (cli::DeferredSignals::pending_signal() != 0) return fail(Code::unavailable, "interrupted");
    TRYV(pool->connect(i));
    progress.advance();
  }
  return pool;
}

LoadConnections::~LoadConnections() {
  for (std::size_t i = 0; i < connections_.size(); ++i)
    close(i);
  ::close(epoll_);
}

Result<> LoadConnections::connect(std::size_t index) {
  const int fd = ::socket(endpoint_.address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const auto failed = [&] {
    const int error = errno;
    if (fd >= 0) ::close(fd);
    const std::string advice =
        error == ECONNREFUSED    ? "; start a server with: config-center serve, or choose another with --server"
        : error == EADDRNOTAVAIL ? "; this machine has no free ports for this server: use fewer connections"
                                 : "";
    return fail(Code::unavailable, fmt::format("connection {} to {}: {}", index + 1, endpoint_.host,
                                               std::system_category().message(error)) +
                                       advice);
  };
  if (fd < 0) return failed();
  if (::connect(fd, reinterpret_cast<const sockaddr*>(&endpoint_.address), endpoint_.length) != 0) return failed();
  const int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  ::fcntl(fd, F_SETFL, ::fcntl(fd, F_GETFL) | O_NONBLOCK);
  epoll_event event{.events = EPOLLIN, .data = {.u64 = index}};
  if (::epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event) != 0) return failed();
  connections_[index] = Connection{.fd = fd, .reader = {}, .out = {}};
  return {};
}

void LoadConnections::close(std::size_t index) {
  if (connections_[index].fd >= 0) ::close(connections_[index].fd);
  connections_[index].fd = -1;
}

void LoadConnections::send(std::size_t index, std::string_view bytes) {
  Connection& connection = connections_[index];
  if (connection.out.empty()) {
    const ssize_t sent = ::send(connection.fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent > 0) bytes.remove_prefix(static_cast<std::size_t>(sent));
    if (bytes.empty()) return;
    // An error is reported again when the socket is polled.
  }
  connection.out += bytes;
  if (connection.write_pending) return;
  connection.write_pending = true;
  epoll_event event{.events = EPOLLIN | EPOLLOUT, .data = {.u64 = index}};
  ::epoll_ctl(epoll_, EPOLL_CTL_MOD, connection.fd, &event);
}

bool LoadConnections::flush(std::size_t index) {
  Connection& connection = connections_[index];
  while (!connection.out.empty()) {
    const ssize_t sent = ::send(connection.fd, connection.out.data(), connection.out.size(), MSG_NOSIGNAL);
    if (sent < 0) return errno == EAGAIN || errno == EINTR;
    connection.out.erase(0, static_cast<std::size_t>(sent));
  }
  connection.write_pending = false;
  epoll_event event{.events = EPOLLIN, .data = {.u64 = index}};
  ::epoll_ctl(epoll_, EPOLL_CTL_MOD, connection.fd, &event);
  return true;
}

bool LoadConnections::receive(std::size_t index, const ReplyCallback& on_reply) {
  const ssize_t count = ::recv(connections_[index].fd, buffer_.data(), buffer_.size(), 0);
  if (count < 0) return errno == EAGAIN || errno == EINTR;
  if (count == 0) return false;
  return connections_[index].reader.feed({buffer_.data(), static_cast<std::size_t>(count)},
                                         [&](unsigned status) { on_reply(index, status); });
}

Result<> LoadConnections::poll(std::chrono::milliseconds timeout, const ReplyCallback& on_reply,
                               const DisconnectCallback& on_lost) {
  std::array<epoll_event, 256> events;
  const int count = ::epoll_wait(epoll_, events.data(), events.size(), static_cast<int>(timeout.count()));
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events.at(static_cast<std::size_t>(i));
    const std::size_t index = event.data.u64;
    bool alive = true;
    if ((event.events & EPOLLOUT) != 0) alive = flush(index);
    if (alive && (event.events & (EPOLLIN | EPOLLERR | EPOLLHUP)) != 0) alive = receive(index, on_reply);
    if (alive) continue;
    close(index);
    TRYV(connect(index));
    on_lost(index);
  }
  return {};
}

}  // namespace cc::bench
