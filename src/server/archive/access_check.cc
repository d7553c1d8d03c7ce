#include "server/archive/access_check.h"

#include "server/archive/errors.h"
#include "server/archive/primary_connection.h"
#include "server/archive/schema.h"

namespace cc::archive {
namespace {

constexpr std::string_view kPrivileges = R"sql(
SELECT current_setting('transaction_read_only')::boolean, n.oid IS NOT NULL,
       COALESCE(has_schema_privilege(n.oid, 'CREATE') AND has_schema_privilege(n.oid, 'USAGE'),
                has_database_privilege(current_database(), 'CREATE')),
       quote_ident(current_database()), quote_ident(current_user)
FROM (SELECT) AS one LEFT JOIN pg_namespace n ON n.nspname = 'config_center')sql";

Result<> check_privileges(Connection& connection, const std::string& server) {
  const pqxx::result found = connection.execute(std::string(kPrivileges));
  const auto row = found[0];
  const bool read_only = row[0].as<bool>(), has_schema = row[1].as<bool>(), can_create = row[2].as<bool>();
  if (read_only) {
    return fail(errors::DatabaseReadOnly{.server = server});
  }
  if (!can_create) {
    const std::string privilege =
        has_schema ? "USAGE, CREATE ON SCHEMA config_center" : "CREATE ON DATABASE " + row[3].as<std::string>();
    return fail(
        errors::DatabaseCreateDenied{.server = server, .privilege = privilege, .user = row[4].as<std::string>()});
  }
  TRYV(read_schema_version(connection));
  return {};
}

}  // namespace

Result<std::string> check_primary_access(const ArchiveOptions& options, const Clock& clock) {
  const CancellableDeadline limit{.expires_at = clock.now() + std::chrono::seconds(45), .stop_token = {}};
  TRY(const PrimaryConnection primary, PrimaryConnection::connect(options, clock, limit));
  std::string server = primary.server().to_string();
  TRYV(primary.with_connection(limit, [&](Connection& connection) { return check_privileges(connection, server); }));
  return server;
}

}  // namespace cc::archive
