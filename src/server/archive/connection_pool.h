// The connections to the servers of the archive: limited in number and lifetime.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/result.h"
#include "server/archive/connection.h"
#include "server/archive/errors.h"
#include "server/archive/socket_watchdog.h"

namespace cc::archive {

struct PoolOptions {
  std::vector<Endpoint> servers;
  ConnectOptions connect_options;
  std::size_t max_connections = 8;  // for all servers together
  std::chrono::milliseconds max_connection_lifetime{std::chrono::minutes(30)};
};

// Thread-safe.
class ConnectionPool {
 public:
  ConnectionPool(PoolOptions options, const Clock& clock);
  ~ConnectionPool();

  const std::vector<Endpoint>& servers() const { return options_.servers; }

  // A Lease gives exclusive use of one connection, which is closed if the deadline passes. Uncommitted changes are
  // rolled back when the lease ends. acquire() blocks until a connection is free. It throws PoolExhaustedError at the
  // deadline, and propagates exceptions from connecting.
  class Lease;
  Lease acquire(std::size_t server_index, const CancellableDeadline& deadline);

  // Runs `operation(connection)`, which returns a Result. Exceptions become Errors.
  template <class Operation>
  auto with_connection(std::size_t server_index, const CancellableDeadline& deadline, const Operation& operation)
      -> decltype(operation(std::declval<Connection&>()));

  struct Stats {
    std::size_t open_connections = 0, connections_in_use = 0;
    std::uint64_t connect_count = 0;  // since the node started
  };
  Stats stats() const;

 private:
  struct IdleConnection {
    std::size_t server_index;
    std::unique_ptr<Connection> connection;
  };
  std::unique_ptr<Connection> reserve_slot(std::size_t server_index, const CancellableDeadline& deadline);
  void release(std::size_t server_index, std::unique_ptr<Connection> connection);

  PoolOptions options_;
  const Clock& clock_;
  SocketWatchdog watchdog_;
  mutable Mutex mutex_;
  StoppableCondVar released_;
  std::vector<IdleConnection> idle_connections_ GUARDED_BY(mutex_);
  std::size_t in_use_count_ GUARDED_BY(mutex_) = 0;
  std::uint64_t connect_count_ GUARDED_BY(mutex_) = 0;
};

class ConnectionPool::Lease {
 public:
  Lease(ConnectionPool& pool, std::size_t server_index, std::unique_ptr<Connection> connection,
        const CancellableDeadline& deadline);
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  ~Lease();
  Connection& operator*() const { return *connection_; }
  Connection* operator->() const { return connection_.get(); }
  void mark_reusable() { reusable_ = true; }  // no open transaction: the connection can be reused

 private:
  ConnectionPool& pool_;
  std::size_t server_index_;
  std::unique_ptr<Connection> connection_;
  std::optional<SocketWatchdog::Guard> watchdog_guard_;  // must end before the connection
  bool reusable_ = false;
};

template <class Operation>
auto ConnectionPool::with_connection(std::size_t server_index, const CancellableDeadline& deadline,
                                     const Operation& operation) -> decltype(operation(std::declval<Connection&>())) {
  const std::string server_name = servers()[server_index].to_string();
  auto result = catch_postgres_errors(server_name, [&]() -> decltype(operation(std::declval<Connection&>())) {
    Lease lease = acquire(server_index, deadline);
    auto operation_result = operation(*lease);
    if (operation_result) lease.mark_reusable();
    return operation_result;
  });
  // libpq would blame the server for the connection that the watchdog has closed.
  if (!result && result.error().code == Code::unavailable && clock_.now() >= deadline.expires_at)
    return fail(errors::DatabaseTimedOut{.server = server_name});
  return result;
}

}  // namespace cc::archive
