#include <csignal>

#include <fmt/format.h>

#include "operations/deploy/files/database.h"
#include "operations/deploy/files/datastore_settings.h"
#include "operations/deploy/files/render_util.h"
#include "operations/playground/component_group.h"

namespace cc::playground {
namespace {

// The data directory is created under a temporary name, so that an interrupted setup is repeated.
constexpr std::string_view kPrimaryScript = R"(set -eu
if [ ! -d data ]; then
  rm -rf new
  "$INITDB" -D new -U postgres -E UTF8 --locale=C.UTF-8 --no-sync --data-checksums --auth-host=scram-sha-256 >/dev/null
  # There are no clients yet, and no replica that could confirm a commit.
  "$POSTGRES" --single -D new -c config_file="$PWD/postgresql.conf" -c synchronous_standby_names= postgres <roles.sql >/dev/null
  mv new data
fi
exec "$POSTGRES" -D data -c config_file="$PWD/postgresql.conf" -c hba_file="$PWD/pg_hba.conf"
)";
constexpr std::string_view kReplicaScript = R"(set -eu
if [ ! -d data ]; then
  rm -rf new
  "$BASEBACKUP" -d "$PRIMARY" -D new -X stream -S "$SLOT" -c fast --no-sync
  touch new/standby.signal
  mv new data
fi
exec "$POSTGRES" -D data -c config_file="$PWD/postgresql.conf" -c hba_file="$PWD/pg_hba.conf"
)";

constexpr std::string_view kHbaRules =
    "# By the network of this machine alone, each with a password.\n"
    "hostssl all         all 127.0.0.1/32 scram-sha-256\n"
    "hostssl replication all 127.0.0.1/32 scram-sha-256\n";

// A quoted value for a connection string.
std::string quote_conninfo_value(std::string_view text) {
  return "'" + deploy::escape_with_backslash(text, "'\\") + "'";
}

std::string primary_conninfo(const PlaygroundSpec& spec, const std::string& name) {
  const Path directory = spec.directory / name;
  return fmt::format(
      "host=127.0.0.1 port={} user={} application_name={} passfile={} sslmode=verify-full sslrootcert={}",
      spec.port("postgres1"), deploy::kReplicationRole, name, quote_conninfo_value((directory / "pgpass").string()),
      quote_conninfo_value((directory / "ca.pem").string()));
}

std::string render_postgres_config(const PlaygroundSpec& spec, unsigned number) {
  const std::string name = indexed_name("postgres", number);
  const std::string certificate = (spec.directory / name / "host.pem").string();
  deploy::PostgresOptions server{
      .listen_addresses = "127.0.0.1",
      .port = spec.port(name),
      .tls = deploy::TlsPaths{.certificate = certificate, .key = certificate + ".key"},
      .overrides = {{"unix_socket_directories", ""},         // the path of a socket cannot be long
                    {"dynamic_shared_memory_type", "mmap"},  // in the data directory: a killed process leaves nothing
                    {"fsync", "off"},                        // data survive a killed process anyway
                    {"shared_buffers", "32MB"},
                    {"max_wal_size", "256MB"},
                    {"wal_keep_size", "256MB"},
                    {"max_slot_wal_keep_size", "1GB"},
                    {"wal_receiver_status_interval", "1s"},
                    {"wal_retrieve_retry_interval", "500ms"},
                    {"log_line_prefix", "%m [%p] %q%a "},
                    {"timezone", "UTC"}}};
  if (number == 1) {
    for (unsigned replica = 2; replica <= kDatabaseCount; ++replica)
      server.replicas.push_back(indexed_name("postgres", replica));
  } else {
    server.primary_conninfo = primary_conninfo(spec, name);
    server.primary_slot_name = name;
  }
  return deploy::render_postgres_settings(server);
}

// One statement on each line, as PostgreSQL's single-user mode requires.
std::string render_roles_sql(const PlaygroundSpec& spec) {
  std::string text = fmt::format(
      "CREATE ROLE {0} LOGIN PASSWORD '{1}';\n"
      "CREATE ROLE {2} LOGIN REPLICATION PASSWORD '{3}';\n"
      "CREATE ROLE {4} LOGIN PASSWORD '{1}';\n"
      "GRANT pg_monitor TO {4};\n"
      "CREATE DATABASE {5} OWNER {0};\n",
      kDatabaseRole, spec.secrets.database_password, deploy::kReplicationRole, spec.secrets.replication_password,
      deploy::kPostgresExporterRole, kDatabaseName);
  for (unsigned number = 2; number <= kDatabaseCount; ++number)
    text += fmt::format("SELECT pg_create_physical_replication_slot('{}');\n", indexed_name("postgres", number));
  return text;
}

}  // namespace

ComponentGroup make_database_components(const PlaygroundSpec& spec) {
  ComponentGroup group;
  for (unsigned number = 1; number <= kDatabaseCount; ++number) {
    const std::string name = indexed_name("postgres", number);
    const Path directory = spec.directory / name;
    const auto add = [&](const char* file, std::string content) {
      group.files.push_back({.path = directory / file, .content = std::move(content), .owner = spec.database_user});
    };
    add("postgresql.conf", render_postgres_config(spec, number));
    add_certificate_files(group.files, spec, directory, spec.database_user);
    add("pg_hba.conf", std::string(kHbaRules));
    if (number == 1) {
      add("roles.sql", render_roles_sql(spec));
    } else {
      add("pgpass", fmt::format("*:*:*:*:{}\n", spec.secrets.replication_password));
    }
    Component server{.name = name,
                     .arguments = {"/bin/sh", "-c", std::string(number == 1 ? kPrimaryScript : kReplicaScript)},
                     .environment = {{"INITDB", spec.programs.path("initdb")},
                                     {"POSTGRES", spec.programs.path("postgres")},
                                     {"BASEBACKUP", spec.programs.path("pg_basebackup")},
                                     {"HOME", directory.string()},
                                     {"LC_ALL", "C.UTF-8"}},
                     .working_dir = directory,
                     .port = spec.port(name),
                     .readiness_probe = PidFileProbe{directory / "data/postmaster.pid"},
                     .user = spec.database_user,
                     .stop_signal = SIGINT};  // fast shutdown: does not wait for clients
    if (number > 1) {
      server.depends_on = {"postgres1"};
      server.environment["PRIMARY"] = primary_conninfo(spec, name);
      server.environment["SLOT"] = name;
    }
    group.components.push_back(std::move(server));
  }
  return group;
}

}  // namespace cc::playground
