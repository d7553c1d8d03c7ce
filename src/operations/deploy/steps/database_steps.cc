#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "operations/deploy/files/database.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

std::string identifier(std::string_view name) {
  return fmt::format("\"{}\"", name);
}

// Secrets consist of letters and digits, so they need no escaping.
std::string make_role(std::string_view role, std::string_view options) {
  return fmt::format(
      "DO $$ BEGIN CREATE ROLE {0}; EXCEPTION WHEN duplicate_object THEN NULL; END $$;\nALTER ROLE {0} {1};\n",
      identifier(role), options);
}

std::string statements(const Topology& topology, const Secrets& secrets) {
  const Database& database = *topology.database;
  std::string sql = make_role(database.username, fmt::format("LOGIN PASSWORD '{}'", secrets.database));
  if (topology.exporters)
    sql += make_role(kExporterRole, "LOGIN") + fmt::format("GRANT pg_monitor TO {};\n", kExporterRole);
  if (!database.replicas.empty()) {
    sql += make_role(kReplicationRole, fmt::format("LOGIN REPLICATION PASSWORD '{}'", secrets.replication));
    sql += make_role(kRewindRole, fmt::format("LOGIN PASSWORD '{}'", secrets.rewind));
    for (const char* function : {"pg_ls_dir(text, boolean, boolean)", "pg_stat_file(text, boolean)",
                                 "pg_read_binary_file(text)", "pg_read_binary_file(text, bigint, bigint, boolean)"})
      sql += fmt::format("GRANT EXECUTE ON FUNCTION {} TO {};\n", function, kRewindRole);
  }
  for (const std::string& replica : database.replicas) {
    const std::string slot = replication_slot(replica);
    sql += fmt::format(
        "SELECT pg_create_physical_replication_slot('{0}') WHERE NOT EXISTS (SELECT 1 FROM pg_replication_slots WHERE "
        "slot_name = '{0}');\n",
        slot);
  }
  // An unused slot would keep the WAL permanently.
  for (const Host& host : topology.hosts) {
    if (!is_among(host.name, database.replicas))
      sql += fmt::format(
          "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active AND slot_name = "
          "'{}';\n",
          replication_slot(host.name));
  }
  // CREATE DATABASE cannot run in a transaction, so it runs only if the database does not exist.
  sql += fmt::format(
      "SELECT 'CREATE DATABASE \"{0}\" OWNER \"{1}\"' WHERE NOT EXISTS (SELECT 1 FROM pg_database WHERE datname = "
      "'{0}') \\gexec\n",
      database.database, database.username);
  return sql;
}

}  // namespace

Step roles_step(const Topology& topology, const Secrets& secrets) {
  const std::string sql = statements(topology, secrets);
  const ShellVariables variables = database_variables(*topology.database) +
                                   ShellVariables{{"checksum", sha256_hex(sql)}, {"host", topology.database->primary}};
  return {.host = topology.database->primary,
          .name = errors::StepDatabaseRoles{},
          .check = host_script("database", "check_roles", variables),
          .action = host_script("database", "create_roles", variables + ShellVariables{{"statements", sql}}),
          .undo = ""};
}

Step copy_step(const Topology& topology, const Host& replica) {
  const ShellVariables variables =
      database_variables(*topology.database) + ShellVariables{{"replication", connection_to_primary(topology, replica)},
                                                              {"rewinding", connection_to_rewind(topology, replica)},
                                                              {"slot", replication_slot(replica.name)}};
  return {.host = replica.name,
          .name = errors::StepDatabaseCopy{},
          .check = host_script("database", "check_copy", variables),
          .action = host_script("database", "copy_primary", variables),
          .undo = "",
          .timeout = std::chrono::hours(6)};
}

}  // namespace cc::deploy
