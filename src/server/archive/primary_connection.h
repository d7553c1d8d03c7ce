// A connection to the archive's primary, for callers without a pool. Only for src/server/archive.
#pragma once

#include <memory>
#include <utility>

#include "base/result.h"
#include "server/archive/archive.h"
#include "server/archive/connection.h"
#include "server/archive/socket_watchdog.h"

namespace cc::archive {

ConnectOptions make_connect_options(const Options& options);

class PrimaryConnection {
 public:
  // unavailable if no server is a primary, with the errors of all servers.
  static Result<PrimaryConnection> connect(const Options& options, const Clock& clock, const CancellableDeadline& deadline);

  const Endpoint& server() const { return server_; }

  // Runs `body(connection)`, which returns a Result; at the limit the connection is closed. Exceptions become Errors.
  template <class Body>
  auto with_connection(const CancellableDeadline& deadline, const Body& body) const -> decltype(body(std::declval<Connection&>())) {
    return catch_exceptions(server_.to_string(), [&] {
      const SocketWatchdog::Guard watch(*watchdog_, connection_->socket(), deadline.expires_at, deadline.stop_token);
      return body(*connection_);
    });
  }

 private:
  Endpoint server_;
  std::unique_ptr<SocketWatchdog> watchdog_;
  std::unique_ptr<Connection> connection_;
};

}  // namespace cc::archive
