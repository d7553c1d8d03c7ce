#include "net/grpc/connection_manager.h"

#include <algorithm>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/asio/redirect_error.hpp>
#include <fmt/format.h>

#include "net/grpc/logger.h"

namespace cc::grpc {
namespace {

constexpr std::chrono::milliseconds kEvictionBackoff{100};
constexpr std::size_t kMaxEvictionBatch = 64;
constexpr std::size_t kEvictionDivisor = 16;  // closes 1/16 of the connections from one address
// active streams are closed only when one address has more than 8 times as many connections as another
constexpr std::size_t kImbalanceFactor = 8;
constexpr std::int32_t kCreditPerSecond = 2'000;
constexpr std::string_view kHttp1Message =
    "This port speaks gRPC (HTTP/2), for clients of Nacos 2 and later. The console and the HTTP API are on the port "
    "that "
    "server.port names.\n";

// One client usually has a whole /64 of IPv6 addresses.
std::string client_network(const std::string& address) {
  boost::system::error_code error;
  const auto v6 = asio::ip::make_address_v6(address, error);
  if (error) return address;
  const auto bytes = v6.to_bytes();
  return {bytes.begin(), bytes.begin() + 8};
}

std::chrono::milliseconds sweep_interval(const ServerLimits& limits) {
  const auto min_timeout = std::min({limits.receive_timeout, limits.write_timeout, limits.idle_timeout});
  return std::clamp<std::chrono::milliseconds>(min_timeout / 4, std::chrono::milliseconds(10),
                                               std::chrono::milliseconds(500));
}

std::string make_http1_response() {
  return fmt::format(
      "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: {}\r\n"
      "Connection: close\r\n\r\n{}",
      kHttp1Message.size(), kHttp1Message);
}

}  // namespace

ConnectionManager::ConnectionManager(asio::io_context& context, Server::Options options, http::ResourceUsage& usage,
                                     const Clock& clock)
    : context_(context),
      options_(std::move(options)),
      usage_(usage),
      clock_(clock),
      sweep_interval_(sweep_interval(options_.limits)),
      drain_timer_(context, SteadyTime::max()),
      http2_options_{.max_streams = options_.limits.max_streams, .http1_rejection_response = make_http1_response()} {}

ConnectionManager::~ConnectionManager() = default;

// 1/8 of the connection limit is reserved for the other servers of the process.
void ConnectionManager::add(http::Socket socket, std::string remote_address) {
  if (stopping_) return;
  const std::uint64_t max = usage_.max_connections - usage_.max_connections / 8;
  if (usage_.connection_count.fetch_add(1, std::memory_order_relaxed) >= max && !try_evict_connection(remote_address)) {
    usage_.connection_count.fetch_sub(1, std::memory_order_relaxed);
    return;
  }
  const auto connection = connections_.emplace(connections_.end(), *this, std::move(socket), std::move(remote_address));
  connection->list_position = connection;
  connection->start();
}

// Closes connections from the address with most of them. Clients with an open stream reconnect immediately, and would
// displace others: theirs are closed only when the address has many times more connections than that of the new client.
bool ConnectionManager::try_evict_connection(const std::string& new_client_address) {
  if (clock_.now() < next_eviction_at_) return false;
  std::unordered_map<std::string, std::vector<Connection*>> by_network;
  for (Connection& connection : connections_)
    by_network[client_network(connection.remote_address())].push_back(&connection);
  const std::size_t new_client_count = by_network[client_network(new_client_address)].size();
  auto& candidates =
      std::ranges::max_element(by_network, {}, [](const auto& entry) { return entry.second.size(); })->second;
  const bool too_many = candidates.size() > kImbalanceFactor * (new_client_count + 1);
  const std::size_t count = std::clamp<std::size_t>(candidates.size() / kEvictionDivisor, 1, kMaxEvictionBatch);
  std::erase_if(candidates, [&](const Connection* connection) {
    return connection->has_active_calls() || (connection->has_bidi_stream() && !too_many);
  });
  std::ranges::sort(candidates, {}, [](const Connection* connection) {
    return std::pair(connection->has_bidi_stream(), connection->last_activity_at());
  });
  candidates.resize(std::min(candidates.size(), count));
  for (Connection* connection : candidates)
    connection->abort();
  if (candidates.empty()) next_eviction_at_ = clock_.now() + kEvictionBackoff;
  return !candidates.empty();
}

void ConnectionManager::remove(Connection& connection) {
  usage_.connection_count.fetch_sub(1, std::memory_order_relaxed);
  connections_.erase(connection.list_position);
  if (connections_.empty()) drain_timer_.cancel();
}

void ConnectionManager::log_untrusted_proxy(std::string_view address) {
  if (!untrusted_proxy_log_limiter_.should_log(now())) return;
  kLog.warn("a connection with a PROXY protocol header was rejected: its address is not in server.trusted_proxies",
            {{"address", address}});
}

void ConnectionManager::log_l7_proxy_detected(std::string_view address, std::string_view evidence) {
  if (!l7_proxy_log_limiter_.should_log(now())) return;
  kLog.warn("a proxy seems to forward single gRPC calls; it must forward this port as TCP. See config-center doctor",
            {{"address", address}, {"evidence", evidence}});
}

Task<> ConnectionManager::run_timeout_sweeps() {
  asio::steady_timer timer(context_);
  for (SteadyTime last = clock_.now();;) {
    timer.expires_after(sweep_interval_);
    boost::system::error_code error;
    co_await timer.async_wait(asio::redirect_error(asio::use_awaitable, error));
    if (error) co_return;
    const SteadyTime now = clock_.now();
    const auto elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(
        std::min<SteadyTime::duration>(now - std::exchange(last, now), std::chrono::seconds(10)));
    const auto credit = static_cast<std::int32_t>(elapsed.count() * kCreditPerSecond / 1000);
    for (auto it = connections_.begin(); it != connections_.end();)
      (it++)->check_timeouts(now, credit);
  }
}

Task<> ConnectionManager::wait_until_empty(SteadyTime deadline) {
  for (SteadyTime now = clock_.now(); !connections_.empty() && now < deadline; now = clock_.now()) {
    drain_timer_.expires_after(deadline - now);
    boost::system::error_code ignored;
    co_await drain_timer_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
  }
}

Task<> ConnectionManager::stop(SteadyTime deadline) {
  stopping_ = true;
  for (auto it = connections_.begin(); it != connections_.end();)
    (it++)->drain();
  co_await wait_until_empty(deadline);
  for (auto it = connections_.begin(); it != connections_.end();)
    (it++)->abort();
  co_await wait_until_empty(SteadyTime::max());
}

}  // namespace cc::grpc
