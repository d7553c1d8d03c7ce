// The connections to the servers of the archive: limited in number and lifetime.
#pragma once

#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "server/archive/connection.h"
#include "server/archive/errors.h"
#include "server/archive/socket_watchdog.h"

namespace cc::archive {

struct PoolOptions {
  std::vector<Endpoint> servers;
  ConnectOptions connect_options;
  std::size_t size = 8;  // for all servers together
  std::chrono::milliseconds max_lifetime{std::chrono::minutes(30)};
};

// Thread-safe.
class ConnectionPool {
 public:
  ConnectionPool(PoolOptions options, const Clock& clock);
  ~ConnectionPool();

  const std::vector<Endpoint>& servers() const { return options_.servers; }

  // Exclusive use of one connection to a server, until the lease ends or the limit is reached, which closes the
  // connection. Waits for a free connection until the limit, then exhausted. Throws the exceptions of connecting.
  // Uncommitted changes are rolled back at the end of the lease.
  class Lease;
  Lease acquire(std::size_t server, const CancellableDeadline& deadline);

  // Runs `body(connection)`, which returns a Result. Exceptions become Errors.
  template <class Body>
  auto with_connection(std::size_t server, const CancellableDeadline& deadline, const Body& body) -> decltype(body(std::declval<Connection&>()));

  struct Stats {
    std::size_t open = 0, in_use = 0;
    std::uint64_t connects = 0;  // since the node started
  };
  Stats stats() const;

 private:
  struct IdleConnection {
    std::size_t server;
    std::unique_ptr<Connection> connection;
  };
  std::unique_ptr<Connection> reserve_slot(std::size_t server, const CancellableDeadline& deadline);
  void release(std::size_t server, std::unique_ptr<Connection> connection);

  PoolOptions options_;
  const Clock& clock_;
  SocketWatchdog watchdog_;
  mutable std::mutex mutex_;
  std::condition_variable_any released_;
  std::vector<IdleConnection> idle_;      // guarded by mutex_
  std::size_t in_use_ = 0;       // guarded by mutex_
  std::uint64_t connects_ = 0;  // guarded by mutex_
};

class ConnectionPool::Lease {
 public:
  Lease(ConnectionPool& owner, std::size_t server, std::unique_ptr<Connection> connection, const CancellableDeadline& deadline);
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  ~Lease();
  Connection& operator*() const { return *connection_; }
  Connection* operator->() const { return connection_.get(); }
  void set_reusable() { reusable_ = true; }  // no open transaction: the connection can be reused

 private:
  ConnectionPool& owner_;
  std::size_t server_;
  std::unique_ptr<Connection> connection_;
  std::optional<SocketWatchdog::Guard> watch_;  // must end before the connection
  bool reusable_ = false;
};

template <class Body>
auto ConnectionPool::with_connection(std::size_t server, const CancellableDeadline& deadline, const Body& body)
    -> decltype(body(std::declval<Connection&>())) {
  const std::string server_name = servers()[server].to_string();
  auto result = catch_exceptions(server_name, [&]() -> decltype(body(std::declval<Connection&>())) {
    Lease lease = acquire(server, deadline);
    auto body_result = body(*lease);
    if (body_result) lease.set_reusable();
    return body_result;
  });
  // libpq would blame the server for the connection that the watchdog has closed.
  if (!result && result.error().code == Code::unavailable && clock_.now() >= deadline.expires_at)
    return fail(errors::DatabaseTimedOut{.server = server_name});
  return result;
}

}  // namespace cc::archive
