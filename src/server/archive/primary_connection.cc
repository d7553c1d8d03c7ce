#include "server/archive/primary_connection.h"

#include "server/archive/errors.h"

namespace cc::archive {

Result<PrimaryConnection> PrimaryConnection::connect(const ArchiveOptions& options, const Clock& clock,
                                                     const CancellableDeadline& deadline) {
  TRY(const auto servers, parse_endpoints(options.hosts, options.port));
  PrimaryConnection out;
  out.watchdog_ = std::make_unique<SocketWatchdog>(clock);
  constexpr std::chrono::seconds kConnectTimeout{10};  // a backup runs at idle priority, and may need longer
  std::vector<Error> errors;
  for (const Endpoint& server : servers) {
    const auto is_primary = catch_postgres_errors(server.to_string(), [&]() -> Result<> {
      out.server_ = server;
      out.connection_ = std::make_unique<Connection>(server, options, kConnectTimeout);
      return out.with_connection(deadline, [&](Connection& connection) -> Result<> {
        connection.begin_without_timeout();
        const bool replica = connection.execute("SELECT pg_is_in_recovery()")[0][0].as<bool>();
        connection.commit();
        if (!replica) return {};
        return fail(errors::DatabaseIsReplica{.server = server.to_string()});
      });
    });
    if (is_primary) return out;
    if (servers.size() == 1) return fail(is_primary.error());
    errors.push_back(is_primary.error());
  }
  return fail(no_primary_error(errors));
}

}  // namespace cc::archive
