// A connection to the archive's primary, for callers without a pool. Only for src/server/archive.
#pragma once

#include <memory>
#include <utility>

#include "base/result.h"
#include "server/archive/archive.h"
#include "server/archive/connection.h"
#include "server/archive/socket_watchdog.h"

namespace cc::archive {

class PrimaryConnection {
 public:
  // Fails with unavailable, listing each server's error, if none is a primary.
  static Result<PrimaryConnection> connect(const ArchiveOptions& options, const Clock& clock,
                                           const CancellableDeadline& deadline);

  const Endpoint& server() const { return server_; }

  // Runs `operation(connection)`, which returns a Result, and converts exceptions to Errors. The connection is closed
  // if the deadline passes.
  template <class Operation>
  auto with_connection(const CancellableDeadline& deadline, const Operation& operation) const
      -> decltype(operation(std::declval<Connection&>())) {
    return catch_postgres_errors(server_.to_string(), [&] {
      const SocketWatchdog::Guard watch(*watchdog_, connection_->socket_fd(), deadline.expires_at, deadline.stop_token);
      return operation(*connection_);
    });
  }

 private:
  Endpoint server_;
  std::unique_ptr<SocketWatchdog> watchdog_;
  std::unique_ptr<Connection> connection_;
};

}  // namespace cc::archive
