// A connection to the archive's primary, for callers without a pool. Only for src/server/archive.
#pragma once

#include <memory>
#include <utility>

#include "base/result.h"
#include "server/archive/archive.h"
#include "server/archive/connection.h"
#include "server/archive/watchdog.h"

namespace cc::archive {

Access access_of(const Options& options);

class Primary {
 public:
  // unavailable if no server is a primary, with the errors of all servers.
  static Result<Primary> find(const Options& options, const Clock& clock, const Limit& limit);

  const Server& server() const { return server_; }

  // Runs `body(connection)`, which returns a Result; at the limit the connection is closed. Exceptions become Errors.
  template <class Body>
  auto with(const Limit& limit, const Body& body) const -> decltype(body(std::declval<Connection&>())) {
    return guarded(server_.to_string(), [&] {
      const Watchdog::Watch watch(*watchdog_, connection_->socket(), limit.until, limit.cancelled);
      return body(*connection_);
    });
  }

 private:
  Server server_;
  std::unique_ptr<Watchdog> watchdog_;
  std::unique_ptr<Connection> connection_;
};

}  // namespace cc::archive
