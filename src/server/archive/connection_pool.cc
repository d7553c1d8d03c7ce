#include "server/archive/connection_pool.h"

#include <algorithm>
#include <utility>

#include "server/archive/errors.h"

namespace cc::archive {

ConnectionPool::ConnectionPool(PoolOptions options, const Clock& clock) : options_(std::move(options)), clock_(clock), watchdog_(clock) {}

ConnectionPool::~ConnectionPool() = default;

ConnectionPool::Lease ConnectionPool::acquire(std::size_t server, const CancellableDeadline& deadline) {
  std::unique_ptr<Connection> connection = reserve_slot(server, deadline);
  if (!connection) {
    try {
      connection = std::make_unique<Connection>(options_.servers[server], options_.connect_options);
    } catch (...) {
      release(server, nullptr);
      throw;
    }
  }
  return {*this, server, std::move(connection), deadline};
}

// Returns null if a new connection may be opened.
std::unique_ptr<Connection> ConnectionPool::reserve_slot(std::size_t server, const CancellableDeadline& deadline) {
  std::unique_lock lock(mutex_);
  const auto has_capacity = [&] { return in_use_ < options_.size; };
  const bool found = released_.wait_for(lock, deadline.stop_token, deadline.expires_at - clock_.now(), has_capacity);
  if (!found) {
    throw PoolExhaustedError(errors::DatabasePoolExhausted{.size = options_.size});
  }
  ++in_use_;
  const SteadyTime now = clock_.now();
  std::erase_if(idle_, [&](const IdleConnection& idle) {
    return now - idle.connection->opened_at() > options_.max_lifetime || idle.connection->is_closed();
  });
  if (const auto idle = std::ranges::find(idle_, server, &IdleConnection::server); idle != idle_.end()) {
    auto connection = std::move(idle->connection);
    idle_.erase(idle);
    return connection;
  }
  if (in_use_ + idle_.size() > options_.size) idle_.erase(idle_.begin());
  ++connects_;
  return nullptr;
}

void ConnectionPool::release(std::size_t server, std::unique_ptr<Connection> connection) {
  {
    const std::lock_guard lock(mutex_);
    --in_use_;
    if (connection && clock_.now() - connection->opened_at() <= options_.max_lifetime)
      idle_.push_back({.server = server, .connection = std::move(connection)});
  }
  released_.notify_one();
}

ConnectionPool::Stats ConnectionPool::stats() const {
  const std::lock_guard lock(mutex_);
  return {.open = idle_.size() + in_use_, .in_use = in_use_, .connects = connects_};
}

ConnectionPool::Lease::Lease(ConnectionPool& owner, std::size_t server, std::unique_ptr<Connection> connection, const CancellableDeadline& deadline)
    : owner_(owner), server_(server), connection_(std::move(connection)) {
  watch_.emplace(owner.watchdog_, connection_->socket(), deadline.expires_at, deadline.stop_token);
}

ConnectionPool::Lease::~Lease() {
  watch_.reset();
  if (!reusable_) connection_.reset();
  owner_.release(server_, std::move(connection_));
}

}  // namespace cc::archive
