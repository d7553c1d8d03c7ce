#include "server/archive/primary.h"

#include "server/archive/errors.h"

namespace cc::archive {

Access access_of(const Options& options) {
  return {.username = options.username,
          .password = options.password,
          .database = options.database,
          .sslmode = options.sslmode,
          .root_certificate = options.root_certificate};
}

Result<Primary> Primary::find(const Options& options, const Clock& clock, const Limit& limit) {
  TRY(const auto servers, parse_servers(options.hosts, options.port));
  Primary out;
  out.watchdog_ = std::make_unique<Watchdog>(clock);
  Access access = access_of(options);
  access.connect_timeout = 10;  // a backup runs at idle priority, and may need longer
  std::vector<Error> errors;
  for (const Server& server : servers) {
    const auto is_one = guarded(server.to_string(), [&]() -> Result<> {
      out.server_ = server;
      out.connection_ = std::make_unique<Connection>(server, access);
      return out.with(limit, [&](Connection& connection) -> Result<> {
        connection.begin_long();
        const bool replica = connection.run("SELECT pg_is_in_recovery()")[0][0].as<bool>();
        connection.commit();
        if (!replica) return {};
        return fail(errors::DatabaseIsReplica{.server = server.to_string()});
      });
    });
    if (is_one) return out;
    if (servers.size() == 1) return fail(is_one.error());
    errors.push_back(is_one.error());
  }
  return fail(no_primary(errors));
}

}  // namespace cc::archive
