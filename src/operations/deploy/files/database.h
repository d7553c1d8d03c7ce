// What other parts of a deployment need to know about PostgreSQL: names and paths of Debian's packages.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "operations/deploy/files/secrets.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// Each release of Debian has its own version of PostgreSQL. wrap_as_root() replaces VERSION by that of the host.
inline constexpr std::string_view kDatabaseUnitName = "postgresql@VERSION-main.service";
inline constexpr std::string_view kDatabaseDataDir = "/var/lib/postgresql/VERSION/main";
inline constexpr std::string_view kDatabaseConfigPath = "/etc/postgresql/VERSION/main/conf.d/config-center.conf";
inline constexpr std::string_view kDatabaseHbaPath = "/etc/postgresql/VERSION/main/pg_hba.conf";
inline constexpr std::string_view kDatabasePgpassPath = "/var/lib/postgresql/config-center.pgpass";

// PostgreSQL's roles for replication and monitoring. The nodes use DatabaseSpec::username. They must be created with
// synchronous_commit = local, because no replica exists yet that could confirm the commit.
inline constexpr std::string_view kReplicationRole = "replicator";  // LOGIN REPLICATION
inline constexpr std::string_view kPgRewindRole = "rewind";         // LOGIN, EXECUTE on the functions for pg_rewind
// LOGIN, member of pg_monitor; connects to the socket.
inline constexpr std::string_view kPostgresExporterRole = "prometheus";

// The replication slot on the primary. It keeps the WAL until the host has received it.
std::string replication_slot_name(std::string_view host_name);

// The TLS mode of clients, for libpq: verify-full, unless the topology gives PostgreSQL another certificate or none.
std::string_view postgres_sslmode(const Topology& topology);

// The connection string of a replica to the primary, for libpq.
std::string replication_conninfo(const Topology& topology, const Host& replica);

// Like replication_conninfo(), but for pg_rewind.
std::string pg_rewind_conninfo(const Topology& topology, const Host& replica);

// The connection string with which another host reads the database on the primary as the nodes' user, and the line of
// pg_hba.conf that allows it.
std::string database_conninfo(const Topology& topology, const Host& client_host);
std::string database_hba_line(const DatabaseSpec& database, const Host& client_host);

// The variables that scripts/postgresql.sh needs, and $state_dir.
ShellVariables database_shell_variables(const DatabaseSpec& database);

// Creates the roles, the database, and a replication slot for each replica, on the running primary.
Step make_database_roles_step(const Topology& topology, const Secrets& secrets);
// Copies the data of a replica from the primary. On an old primary it runs pg_rewind. Refuses to replace the data of
// another installation.
Step make_replica_clone_step(const Topology& topology, const Host& replica);

}  // namespace cc::deploy
