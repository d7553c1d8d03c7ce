#include "net/http/connection_manager.h"

#include <poll.h>

#include <algorithm>
#include <atomic>
#include <exception>
#include <new>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/system/system_error.hpp>

#include "base/crypto/crypto.h"
#include "net/http/logger.h"
#include "net/http/message/response_head.h"

namespace cc::http {
namespace {

constexpr std::size_t kMaxProbeConnections = 64;
constexpr std::size_t kMaxEvictionBatch = 64;
constexpr std::size_t kEvictionDivisor = 16;  // closes 1/16 of the connections from one address

// Reserved connections of all servers in this process, since each needs a file descriptor.
std::atomic<std::size_t> g_probe_connections{0};

// One client usually has a whole /64 of IPv6 addresses.
std::string client_network(const std::string& address) {
  boost::system::error_code error;
  const auto v6 = asio::ip::make_address_v6(address, error);
  if (error) return address;
  const auto bytes = v6.to_bytes();
  return {bytes.begin(), bytes.begin() + 8};
}

// A quarter of the shortest time limit, between 10 and 500 ms.
std::chrono::milliseconds sweep_interval(const ServerLimits& limits) {
  const auto min_timeout =
      std::min({limits.header_timeout, limits.body_timeout, limits.write_timeout, limits.idle_timeout});
  return std::clamp<std::chrono::milliseconds>(min_timeout / 4, std::chrono::milliseconds(10),
                                               std::chrono::milliseconds(500));
}

void log_exception(const std::exception_ptr& exception) {
  try {
    std::rethrow_exception(exception);
  } catch (const boost::system::system_error& e) {
    if (e.code() != asio::error::operation_aborted) kLog.error("a connection failed", {{"reason", e.what()}});
  } catch (const std::exception& e) {
    kLog.error("a connection failed", {{"reason", e.what()}});
  }
}

}  // namespace

ConnectionManager::ConnectionManager(asio::io_context& context, Server::Options options, const Router& router,
                                     ResourceUsage& usage, const Clock& clock)
    : context_(context),
      options_(std::move(options)),
      router_(&router),
      usage_(usage),
      clock_(clock),
      sweep_interval_(sweep_interval(options_.limits)),
      drain_timer_(context, SteadyTime::max()),
      request_id_prefix_(random_id().substr(18)) {
  update_date_header();
}

ConnectionManager::~ConnectionManager() = default;

void ConnectionManager::add(Socket socket, std::string remote_address) {
  if (stopping_) return;
  const bool full = usage_.connection_count.fetch_add(1, std::memory_order_relaxed) >= usage_.max_connections;
  const bool health_probe_only = full && !try_evict_connection(false);
  if (health_probe_only) {
    usage_.connection_count.fetch_sub(1, std::memory_order_relaxed);
    const auto max = std::clamp<std::size_t>(usage_.max_connections / kEvictionDivisor, 4, kMaxProbeConnections);
    // If this thread has no reserved connection to close, the new one is accepted anyway.
    if (g_probe_connections >= max) try_evict_connection(true);
    if (g_probe_connections >= 4 * kMaxProbeConnections) return;
    ++g_probe_connections;
  }
  const auto connection =
      connections_.emplace(connections_.end(), *this, std::move(socket), std::move(remote_address), health_probe_only);
  serve(connection, connection->run());
}

// The list owns the coroutine; stop() cancels it and waits.
void ConnectionManager::serve(std::list<Connection>::iterator connection, Task<> task) {
  asio::co_spawn(context_, std::move(task), CompletionHandler{*this, connection});
}

// A connection is removed only by the manager that accepted it, whose stop() therefore waits for it.
void ConnectionManager::on_connection_done(std::list<Connection>::iterator connection) {
  // Its descriptor may be closed, and in use again.
  const auto watched = static_cast<std::size_t>(std::exchange(connection->watched_fd, -1));
  if (watched < watched_by_fd_.size() && watched_by_fd_[watched] == &*connection) watched_by_fd_[watched] = nullptr;
  if (&connection->owning_manager() != this) return hand_off(connection, connection->owning_manager());
  if (!connection->has_offloaded_request()) return remove(connection);
  ++offloaded_count_;
  hand_off(connection, *background_managers_[select_background_lane(connection->handler_cost())]);
}

// Moves the node of the list, so the connection keeps its address.
void ConnectionManager::hand_off(std::list<Connection>::iterator connection, ConnectionManager& target) {
  std::list<Connection> node;
  node.splice(node.end(), connections_, connection);
  if (is_empty()) drain_timer_.cancel();
  if (&connection->owning_manager() != this && options_.on_background_request_end) options_.on_background_request_end();
  connection->move_to(target, target.context_);
  asio::post(target.context_, [&target, node = std::move(node)]() mutable { target.adopt(std::move(node)); });
}

void ConnectionManager::adopt(std::list<Connection> list_node) {
  const auto connection = list_node.begin();
  connections_.splice(connections_.end(), list_node);
  if (&connection->owning_manager() != this) {
    if (options_.on_background_request_begin) options_.on_background_request_begin();
    // After stop(), nothing would enforce timeouts here, so the owner handles the request itself.
    if (stopping_) return hand_off(connection, connection->owning_manager());
  } else {
    --offloaded_count_;
    if (aborted_ || connection->is_aborted()) return remove(connection);
  }
  serve(connection, connection->resume_after_move());
}

Task<> ConnectionManager::compress_response(const Request& request, Response& response) {
  if (response.body_release() != nullptr && options().compress_release_response)
    return options().compress_release_response(request, response);
  constexpr std::size_t kMaxInlineBytes = 16u << 10;  // about 0.1 ms
  if (!can_offload_requests() || response.body().size() <= kMaxInlineBytes) {
    http::compress_body(response, request.preferred_encoding);
    return []() -> Task<> { co_return; }();
  }
  return run_on_executor(background_managers_[BackgroundLane::read]->context_.get_executor(), [&] {
    try {
      http::compress_body(response, request.preferred_encoding);
    } catch (const std::bad_alloc&) {
      return;  // it is sent as it is
    }
  });
}

// Closes connections that are idle or nearly so, from the address with most of them; false when there are none. Closes
// several at once, since finding them needs a scan of all connections.
bool ConnectionManager::try_evict_connection(bool health_probe_only) {
  std::unordered_map<std::string, std::vector<Connection*>> by_network;
  for (Connection& connection : connections_) {
    if (connection.is_health_probe_only() == health_probe_only &&
        connection.eviction_cost() != Connection::kNeverEvictPriority)
      by_network[client_network(connection.remote_address())].push_back(&connection);
  }
  if (by_network.empty()) return false;
  auto& candidates =
      std::ranges::max_element(by_network, {}, [](const auto& entry) { return entry.second.size(); })->second;
  const auto order = [](const Connection* connection) {
    return std::pair(connection->eviction_cost(), connection->deadline());
  };
  const std::size_t count = std::clamp<std::size_t>(candidates.size() / kEvictionDivisor, 1, kMaxEvictionBatch);
  std::ranges::partial_sort(candidates, candidates.begin() + static_cast<std::ptrdiff_t>(count), {}, order);
  for (std::size_t i = 0; i < count; ++i)
    candidates[i]->evict();
  return true;
}

bool ConnectionManager::is_health_probe_path(std::string_view path) const {
  return std::ranges::find(options_.health_probe_paths, path) != options_.health_probe_paths.end();
}

void ConnectionManager::CompletionHandler::operator()(const std::exception_ptr& exception) const {
  if (exception) {
    log_exception(exception);
    connection->mark_aborted();
  }
  manager.on_connection_done(connection);
}

void ConnectionManager::remove(std::list<Connection>::iterator connection) {
  if (connection->is_health_probe_only()) {
    --g_probe_connections;
  } else {
    usage_.connection_count.fetch_sub(1, std::memory_order_relaxed);
  }
  connections_.erase(connection);
  if (is_empty()) drain_timer_.cancel();
}

std::string ConnectionManager::next_request_id() {
  constexpr std::string_view kDigits = "0123456789abcdefghjkmnpqrstvwxyz";
  std::string id = request_id_prefix_;  // fits the small-string buffer
  std::uint64_t rest = request_id_counter_++;
  for (int i = 0; i < 7; ++i, rest >>= 5)
    id += kDigits[rest & 31];
  return id;
}

void ConnectionManager::log_untrusted_proxy(std::string_view address) {
  if (!untrusted_proxy_log_limiter_.should_log(now())) return;
  kLog.warn("a connection with a PROXY protocol header was rejected: its address is not in server.trusted_proxies",
            {{"address", address}});
}

void ConnectionManager::log_ignored_client_address(std::string_view proxy_address) {
  if (!ignored_address_log_limiter_.should_log(now())) return;
  kLog.warn(
      "a proxy names its clients, but is not in server.trusted_proxies; so they all have its address for gray "
      "releases, "
      "limits and the audit log",
      {{"address", proxy_address}});
}

void ConnectionManager::update_date_header() {
  date_header_ = format_http_date(std::chrono::floor<std::chrono::seconds>(clock_.wall_time()));
}

Task<> ConnectionManager::run_timeout_sweeps() {
  asio::steady_timer timer(context_);
  for (;;) {
    timer.expires_after(sweep_interval_);
    boost::system::error_code error;
    co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, error));
    if (error) co_return;
    update_date_header();
    const SteadyTime now = clock_.now();
    for (auto it = connections_.begin(); it != connections_.end();)
      (it++)->check_deadline(now);
    abort_disconnected_clients();
  }
}

void ConnectionManager::watch_for_disconnect(Connection& connection) {
  const int descriptor = connection.fd();
  if (descriptor < 0 || connection.watched_fd >= 0) return;
  const auto index = static_cast<std::size_t>(descriptor);
  if (index >= watched_by_fd_.size()) watched_by_fd_.resize(index + 1);
  watched_by_fd_[index] = &connection;
  connection.watched_fd = descriptor;
  disconnect_watcher_.watch(descriptor);
}

Task<> ConnectionManager::run_disconnect_watcher() {
  return disconnect_watcher_.run([this](int descriptor) {
    Connection* const connection = watched_by_fd_[static_cast<std::size_t>(descriptor)];
    if (connection == nullptr || !connection->is_long_polling()) return;
    pollfd socket{.fd = connection->fd(), .events = POLLRDHUP, .revents = 0};
    if (::poll(&socket, 1, 0) > 0) connection->abort();
  });
}

void ConnectionManager::abort_disconnected_clients() {
  std::array<pollfd, 256> sockets;
  std::array<Connection*, 256> waiting;
  for (auto it = connections_.begin(); it != connections_.end();) {
    nfds_t count = 0;
    for (; it != connections_.end() && count < sockets.size(); ++it) {
      if (!it->detect_long_running_handler()) continue;
      sockets[count] = {.fd = it->fd(), .events = POLLRDHUP, .revents = 0};
      waiting[count++] = &*it;
    }
    if (count == 0 || ::poll(sockets.data(), count, 0) <= 0) continue;
    for (nfds_t i = 0; i < count; ++i) {
      if (sockets[i].revents != 0) waiting[i]->abort();
    }
  }
}

Task<> ConnectionManager::wait_until_empty(SteadyTime deadline) {
  for (SteadyTime now = clock_.now(); !is_empty() && now < deadline; now = clock_.now()) {
    drain_timer_.expires_after(deadline - now);
    boost::system::error_code ignored;
    co_await drain_timer_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  }
}

Task<> ConnectionManager::stop(SteadyTime deadline) {
  stopping_ = true;
  for (auto it = connections_.begin(); it != connections_.end();)
    (it++)->close_when_idle();
  co_await wait_until_empty(deadline);
  aborted_ = true;
  for (auto it = connections_.begin(); it != connections_.end();)
    (it++)->abort();
  co_await wait_until_empty(SteadyTime::max());
}

}  // namespace cc::http
