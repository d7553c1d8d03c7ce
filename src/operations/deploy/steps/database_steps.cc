#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

std::string quote_sql_identifier(std::string_view name) {
  return fmt::format("\"{}\"", name);
}

// Secrets consist of letters and digits, so they need no escaping.
std::string create_role_sql(std::string_view role, std::string_view options) {
  return fmt::format(
      "DO $$ BEGIN CREATE ROLE {0}; EXCEPTION WHEN duplicate_object THEN NULL; END $$;\nALTER ROLE {0} {1};\n",
      quote_sql_identifier(role), options);
}

std::string database_setup_sql(const Topology& topology, const Secrets& secrets) {
  const DatabaseSpec& database = *topology.database;
  std::string sql = create_role_sql(database.username, fmt::format("LOGIN PASSWORD '{}'", secrets.database_password));
  if (topology.exporters)
    sql += create_role_sql(kPostgresExporterRole, "LOGIN") +
           fmt::format("GRANT pg_monitor TO {};\n", kPostgresExporterRole);
  if (!database.replicas.empty()) {
    sql +=
        create_role_sql(kReplicationRole, fmt::format("LOGIN REPLICATION PASSWORD '{}'", secrets.replication_password));
    sql += create_role_sql(kPgRewindRole, fmt::format("LOGIN PASSWORD '{}'", secrets.rewind_password));
    for (const char* function : {"pg_ls_dir(text, boolean, boolean)", "pg_stat_file(text, boolean)",
                                 "pg_read_binary_file(text)", "pg_read_binary_file(text, bigint, bigint, boolean)"})
      sql += fmt::format("GRANT EXECUTE ON FUNCTION {} TO {};\n", function, kPgRewindRole);
  }
  for (const std::string& replica : database.replicas) {
    const std::string slot = replication_slot_name(replica);
    sql += fmt::format(
        "SELECT pg_create_physical_replication_slot('{0}') WHERE NOT EXISTS (SELECT 1 FROM pg_replication_slots WHERE "
        "slot_name = '{0}');\n",
        slot);
  }
  // An unused slot would keep the WAL permanently.
  for (const Host& host : topology.hosts) {
    if (!is_host_listed(host.name, database.replicas))
      sql += fmt::format(
          "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active AND slot_name = "
          "'{}';\n",
          replication_slot_name(host.name));
  }
  // CREATE DATABASE cannot run in a transaction, so it runs only if the database does not exist.
  sql += fmt::format(
      "SELECT 'CREATE DATABASE \"{0}\" OWNER \"{1}\"' WHERE NOT EXISTS (SELECT 1 FROM pg_database WHERE datname = "
      "'{0}') \\gexec\n",
      database.database, database.username);
  return sql;
}

}  // namespace

Step make_database_roles_step(const Topology& topology, const Secrets& secrets) {
  const std::string sql = database_setup_sql(topology, secrets);
  const ShellVariables variables = database_shell_variables(*topology.database) +
                                   ShellVariables{{"checksum", sha256_hex(sql)}, {"host", topology.database->primary}};
  return {
      .host = topology.database->primary,
      .name = errors::StepDatabaseRoles{},
      .check_script = make_host_script("database", "check_roles", variables),
      .apply_script = make_host_script("database", "create_roles", variables + ShellVariables{{"statements", sql}})};
}

Step make_replica_clone_step(const Topology& topology, const Host& replica) {
  const ShellVariables variables = database_shell_variables(*topology.database) +
                                   ShellVariables{{"replication_conninfo", replication_conninfo(topology, replica)},
                                                  {"rewind_conninfo", pg_rewind_conninfo(topology, replica)},
                                                  {"slot", replication_slot_name(replica.name)}};
  return {.host = replica.name,
          .name = errors::StepDatabaseCopy{},
          .check_script = make_host_script("database", "check_replica", variables),
          .apply_script = make_host_script("database", "clone_primary", variables),
          .timeout = std::chrono::hours(6)};
}

}  // namespace cc::deploy
