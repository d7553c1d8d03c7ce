#include <csignal>

#include <fmt/format.h>

#include "operations/deploy/files/database.h"
#include "operations/deploy/files/server_settings.h"
#include "operations/playground/component_group.h"

namespace cc::playground {
namespace {

// The data folder is created under a temporary name, so that an interrupted setup is repeated.
constexpr std::string_view kPrimary = R"(set -eu
if [ ! -d data ]; then
  rm -rf new
  "$INITDB" -D new -U postgres -E UTF8 --locale=C.UTF-8 --no-sync --data-checksums --auth-host=scram-sha-256 >/dev/null
  # There are no clients yet, and no replica that could confirm a commit.
  "$POSTGRES" --single -D new -c config_file="$PWD/postgresql.conf" -c synchronous_standby_names= postgres <roles.sql >/dev/null
  mv new data
fi
exec "$POSTGRES" -D data -c config_file="$PWD/postgresql.conf" -c hba_file="$PWD/pg_hba.conf"
)";
constexpr std::string_view kReplica = R"(set -eu
if [ ! -d data ]; then
  rm -rf new
  "$BASEBACKUP" -d "$PRIMARY" -D new -X stream -S "$SLOT" -c fast --no-sync
  touch new/standby.signal
  mv new data
fi
exec "$POSTGRES" -D data -c config_file="$PWD/postgresql.conf" -c hba_file="$PWD/pg_hba.conf"
)";

constexpr std::string_view kAccess =
    "# By the network of this machine alone, each with a password.\n"
    "hostssl all         all 127.0.0.1/32 scram-sha-256\n"
    "hostssl replication all 127.0.0.1/32 scram-sha-256\n";

// A quoted value for a connection string.
std::string in_quotes(std::string_view text) {
  std::string all = "'";
  for (const char c : text) {
    if (c == '\'' || c == '\\') all += '\\';
    all += c;
  }
  return all + "'";
}

std::string connection_to_primary(const Site& site, const std::string& name) {
  const Path folder = site.folder / name;
  return fmt::format(
      "host=127.0.0.1 port={} user={} application_name={} passfile={} sslmode=verify-full sslrootcert={}",
      site.port("postgres1"), deploy::kReplicationRole, name, in_quotes((folder / "pgpass").string()),
      in_quotes((folder / "ca.pem").string()));
}

std::string settings(const Site& site, unsigned number) {
  const std::string name = numbered("postgres", number);
  const std::string certificate = (site.folder / name / "host.pem").string();
  deploy::PostgresServer server{
      .listen_addresses = "127.0.0.1",
      .port = site.port(name),
      .tls = deploy::TlsPaths{.certificate = certificate, .key = certificate + ".key"},
      .overrides = {{"unix_socket_directories", ""},         // the path of a socket cannot be long
                    {"dynamic_shared_memory_type", "mmap"},  // in the data folder: a killed process leaves nothing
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
    for (unsigned replica = 2; replica <= kDatabases; ++replica)
      server.replicas.push_back(numbered("postgres", replica));
  } else {
    server.primary_conninfo = connection_to_primary(site, name);
    server.primary_slot_name = name;
  }
  return deploy::postgres_settings(server);
}

// One statement on each line, as PostgreSQL's single-user mode requires.
std::string roles(const Site& site) {
  std::string text = fmt::format(
      "CREATE ROLE {0} LOGIN PASSWORD '{1}';\n"
      "CREATE ROLE {2} LOGIN REPLICATION PASSWORD '{3}';\n"
      "CREATE ROLE {4} LOGIN PASSWORD '{1}';\n"
      "GRANT pg_monitor TO {4};\n"
      "CREATE DATABASE {5} OWNER {0};\n",
      kDatabaseRole, site.secrets.database, deploy::kReplicationRole, site.secrets.replication, deploy::kExporterRole,
      kDatabase);
  for (unsigned number = 2; number <= kDatabases; ++number)
    text += fmt::format("SELECT pg_create_physical_replication_slot('{}');\n", numbered("postgres", number));
  return text;
}

}  // namespace

ComponentGroup databases(const Site& site) {
  ComponentGroup part;
  for (unsigned number = 1; number <= kDatabases; ++number) {
    const std::string name = numbered("postgres", number);
    const Path folder = site.folder / name;
    const auto add = [&](const char* file, std::string content) {
      part.files.push_back({.path = folder / file, .content = std::move(content), .owner = site.database_user});
    };
    add("postgresql.conf", settings(site, number));
    add_certificate(part.files, site, folder, site.database_user);
    add("pg_hba.conf", std::string(kAccess));
    if (number == 1) {
      add("roles.sql", roles(site));
    } else {
      add("pgpass", fmt::format("*:*:*:*:{}\n", site.secrets.replication));
    }
    Component server{.name = name,
                     .arguments = {"/bin/sh", "-c", std::string(number == 1 ? kPrimary : kReplica)},
                     .environment = {{"INITDB", site.programs.path("initdb")},
                                     {"POSTGRES", site.programs.path("postgres")},
                                     {"BASEBACKUP", site.programs.path("pg_basebackup")},
                                     {"HOME", folder.string()},
                                     {"LC_ALL", "C.UTF-8"}},
                     .folder = folder,
                     .port = site.port(name),
                     .readiness = PidFileReady{folder / "data/postmaster.pid"},
                     .user = site.database_user,
                     .stop_signal = SIGINT};  // fast shutdown: does not wait for clients
    if (number > 1) {
      server.needs = {"postgres1"};
      server.environment["PRIMARY"] = connection_to_primary(site, name);
      server.environment["SLOT"] = name;
    }
    part.components.push_back(std::move(server));
  }
  return part;
}

}  // namespace cc::playground
