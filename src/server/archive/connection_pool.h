// The connections to the servers of the archive: limited in number and lifetime.
#pragma once

#include <memory>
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

// Thread-safe.
class ConnectionPool {
 public:
  ConnectionPool(std::vector<Endpoint> servers, ArchiveOptions options, const Clock& clock);

  const std::vector<Endpoint>& servers() const { return servers_; }

  // Waits for a free connection, and runs `operation(connection)`, which returns a Result. Exceptions become Errors.
  // The connection is closed, and so its transaction rolled back, if the operation fails or the deadline passes.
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
  Result<std::unique_ptr<Connection>> reserve_slot(std::size_t server_index, const CancellableDeadline& deadline);
  void release(std::size_t server_index, std::unique_ptr<Connection> connection);

  const std::vector<Endpoint> servers_;
  const ArchiveOptions options_;
  const Clock& clock_;
  SocketWatchdog watchdog_;
  mutable Mutex mutex_;
  StoppableCondVar released_;
  std::vector<IdleConnection> idle_connections_ GUARDED_BY(mutex_);
  std::size_t in_use_count_ GUARDED_BY(mutex_) = 0;
  std::uint64_t connect_count_ GUARDED_BY(mutex_) = 0;
};

template <class Operation>
auto ConnectionPool::with_connection(std::size_t server_index, const CancellableDeadline& deadline,
                                     const Operation& operation) -> decltype(operation(std::declval<Connection&>())) {
  const std::string server_name = servers()[server_index].to_string();
  TRY(std::unique_ptr<Connection> connection, reserve_slot(server_index, deadline));
  auto result = catch_postgres_errors(server_name, [&] {
    if (!connection) connection = std::make_unique<Connection>(servers_[server_index], options_);
    const SocketWatchdog::Guard watch(watchdog_, connection->socket_fd(), deadline.expires_at, deadline.stop_token);
    return operation(*connection);
  });
  if (!result) connection.reset();
  release(server_index, std::move(connection));
  // libpq would blame the server for the connection that the watchdog has closed.
  if (!result && result.error().code == Code::unavailable && clock_.now() >= deadline.expires_at)
    return fail(errors::DatabaseTimedOut{.server = server_name});
  return result;
}

}  // namespace cc::archive
