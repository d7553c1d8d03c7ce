#include "server/archive/connection_pool.h"

#include <algorithm>
#include <utility>

#include "base/mutex.h"
#include "server/archive/errors.h"

namespace cc::archive {

ConnectionPool::ConnectionPool(std::vector<Endpoint> servers, ArchiveOptions options, const Clock& clock)
    : servers_(std::move(servers)), options_(std::move(options)), clock_(clock), watchdog_(clock) {}

// Returns null if a new connection may be opened.
Result<std::unique_ptr<Connection>> ConnectionPool::reserve_slot(std::size_t server_index,
                                                                 const CancellableDeadline& deadline) {
  MutexLock lock(mutex_);
  const auto has_capacity = [&]() REQUIRES(mutex_) { return in_use_count_ < options_.pool_size; };
  const bool found = released_.wait_for(lock, deadline.stop_token, deadline.expires_at - clock_.now(), has_capacity);
  if (!found) return fail(errors::DatabasePoolExhausted{.size = options_.pool_size});
  ++in_use_count_;
  const SteadyTime now = clock_.now();
  std::erase_if(idle_connections_, [&](const IdleConnection& idle) {
    return now - idle.connection->opened_at() > options_.max_connection_lifetime || idle.connection->is_closed();
  });
  if (const auto idle = std::ranges::find(idle_connections_, server_index, &IdleConnection::server_index);
      idle != idle_connections_.end()) {
    auto connection = std::move(idle->connection);
    idle_connections_.erase(idle);
    return connection;
  }
  if (in_use_count_ + idle_connections_.size() > options_.pool_size) idle_connections_.erase(idle_connections_.begin());
  ++connect_count_;
  return nullptr;
}

void ConnectionPool::release(std::size_t server_index, std::unique_ptr<Connection> connection) {
  {
    const MutexLock lock(mutex_);
    --in_use_count_;
    if (connection && clock_.now() - connection->opened_at() <= options_.max_connection_lifetime)
      idle_connections_.push_back({.server_index = server_index, .connection = std::move(connection)});
  }
  released_.notify_one();
}

ConnectionPool::Stats ConnectionPool::stats() const {
  const MutexLock lock(mutex_);
  return {.open_connections = idle_connections_.size() + in_use_count_,
          .connections_in_use = in_use_count_,
          .connect_count = connect_count_};
}

}  // namespace cc::archive
