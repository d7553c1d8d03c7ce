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
#include "server/archive/watchdog.h"

namespace cc::archive {

struct PoolOptions {
  std::vector<Server> servers;
  Access access;
  std::size_t size = 8;  // for all servers together
  std::chrono::milliseconds max_lifetime{std::chrono::minutes(30)};
};

// Thread-safe.
class Pool {
 public:
  Pool(PoolOptions options, const Clock& clock);
  ~Pool();

  const std::vector<Server>& servers() const { return options_.servers; }

  // Exclusive use of one connection to a server, until the lease ends or the limit is reached, which closes the
  // connection. Waits for a free connection until the limit, then exhausted. Throws the exceptions of connecting.
  // Uncommitted changes are rolled back at the end of the lease.
  class Lease;
  Lease take(std::size_t server, const Limit& limit);

  // Runs `body(connection)`, which returns a Result. Exceptions become Errors.
  template <class Body>
  auto with(std::size_t server, const Limit& limit, const Body& body) -> decltype(body(std::declval<Connection&>()));

  struct Use {
    std::size_t open = 0, taken = 0;
    std::uint64_t connects = 0;  // since the node started
  };
  Use use() const;

 private:
  struct Idle {
    std::size_t server;
    std::unique_ptr<Connection> connection;
  };
  std::unique_ptr<Connection> find_or_make_room(std::size_t server, const Limit& limit);
  void give_back(std::size_t server, std::unique_ptr<Connection> connection);

  PoolOptions options_;
  const Clock& clock_;
  Watchdog watchdog_;
  mutable std::mutex mutex_;
  std::condition_variable_any given_back_;
  std::vector<Idle> idle_;      // guarded by mutex_
  std::size_t taken_ = 0;       // guarded by mutex_
  std::uint64_t connects_ = 0;  // guarded by mutex_
};

class Pool::Lease {
 public:
  Lease(Pool& owner, std::size_t server, std::unique_ptr<Connection> connection, const Limit& limit);
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  ~Lease();
  Connection& operator*() const { return *connection_; }
  Connection* operator->() const { return connection_.get(); }
  void set_reusable() { reusable_ = true; }  // no open transaction: the connection can be reused

 private:
  Pool& owner_;
  std::size_t server_;
  std::unique_ptr<Connection> connection_;
  std::optional<Watchdog::Watch> watch_;  // must end before the connection
  bool reusable_ = false;
};

template <class Body>
auto Pool::with(std::size_t server, const Limit& limit, const Body& body)
    -> decltype(body(std::declval<Connection&>())) {
  const std::string where = servers()[server].to_string();
  auto result = guarded(where, [&]() -> decltype(body(std::declval<Connection&>())) {
    Lease lease = take(server, limit);
    auto answer = body(*lease);
    if (answer) lease.set_reusable();
    return answer;
  });
  // libpq would blame the server for the connection that the watchdog has closed.
  if (!result && result.error().code == Code::unavailable && clock_.now() >= limit.until)
    return fail(errors::DatabaseTimedOut{.server = where});
  return result;
}

}  // namespace cc::archive
