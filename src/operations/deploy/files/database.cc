#include "operations/deploy/files/database.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/files/file_text.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/rendered_files.h"
#include "operations/deploy/files/server_settings.h"
#include "operations/deploy/files/tls_files.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

// Debian's postgresql.conf includes conf.d, which is outside the data folder. So pg_rewind does not change these files
// when it copies the files of the other server.
constexpr std::string_view kValidator = "/usr/lib/postgresql/VERSION/bin/postgres -C port -D / -c config_file={}";

// Without the version, because the settings name it.
constexpr std::string_view kDatabaseCertificate = "/etc/postgresql/config-center";

const std::string* own_setting(const Database& database, std::string_view name) {
  const auto found =
      std::ranges::find_if(database.settings, [&](const auto& own) { return equal_ignoring_case(own.first, name); });
  return found == database.settings.end() ? nullptr : &found->second;
}

// Debian enables TLS with a certificate that it generates.
bool speaks_tls(const Database& database) {
  const std::string* ssl = own_setting(database, "ssl");
  return ssl == nullptr || !std::ranges::any_of(std::vector<std::string_view>{"off", "false", "no", "0"},
                                                [&](auto off) { return equal_ignoring_case(off, *ssl); });
}

// Otherwise the operator's own certificate is used, whose CA is unknown here.
bool has_our_certificate(const Topology& topology) {
  return topology.security.tls.enabled && speaks_tls(*topology.database) &&
         own_setting(*topology.database, "ssl_cert_file") == nullptr;
}

std::string settings_file(const Topology& topology, const Host& host) {
  const Database& database = *topology.database;
  PostgresServer server{.port = database.port, .overrides = database.settings};
  if (has_our_certificate(topology)) {
    server.tls = TlsPaths{.certificate = fmt::format("{}.pem", kDatabaseCertificate),
                          .key = fmt::format("{}.key", kDatabaseCertificate)};
  }
  if (host.name == database.primary) {
    server.replicas = database.replicas;
  } else {
    server.primary_conninfo = connection_to_primary(topology, host);
    server.primary_slot_name = replication_slot(host.name);
  }
  return header_comment("To change settings, use components.database.settings in topology.yaml.") +
         "# Settings in postgresql.auto.conf (ALTER SYSTEM) override this file.\n" + postgres_settings(server);
}

struct Access {
  std::string type, database, role, address, method, comment;
};

// The address of a single host in the format of pg_hba.conf.
std::string only(const Host& host) {
  if (!is_ip_address(host.address)) return host.address;
  return host.address + (host.address.contains(':') ? "/128" : "/32");
}

std::vector<Access> accesses(const Topology& topology) {
  const Database& database = *topology.database;
  const std::string by_network = speaks_tls(database) ? "hostssl" : "host";
  const auto add_host = [&](std::vector<Access>& to, std::string what, std::string_view role, const Host& from) {
    to.push_back({by_network, std::move(what), std::string(role), only(from), "scram-sha-256", from.name});
  };
  std::vector<Access> all{{"local", "all", "postgres", "", "peer", "the system user postgres on this host"},
                          {"local", "replication", "postgres", "", "peer", "backups"}};
  if (topology.exporters)
    all.push_back({"local", "postgres", std::string(kExporterRole), "", "peer", "the exporter for Prometheus"});
  for (const std::string& name : topology.app.hosts)
    add_host(all, fmt::format("\"{}\"", database.database), fmt::format("\"{}\"", database.username),
             topology.host(name));
  if (database.replicas.empty()) return all;
  for (const std::string& name : hosts_of(database)) {
    add_host(all, "replication", kReplicationRole, topology.host(name));
    add_host(all, "postgres", kRewindRole, topology.host(name));
  }
  return all;
}

std::string access_file(const Topology& topology) {
  std::string text = header_comment("This file has no settings: it is generated from the hosts of topology.yaml.") +
                     "#\n"
                     "# Allowed connections: from the nodes, and between the PostgreSQL servers, since each may become "
                     "the primary.\n\n";
  for (const Access& access : accesses(topology)) {
    text += fmt::format("{:<7} {:<17} {:<17} {:<20} {:<13}  # {}\n", access.type, access.database, access.role,
                        access.address, access.method, access.comment);
  }
  return text;
}

// Escapes colons and backslashes in a field of the password file.
std::string escaped(std::string_view field) {
  std::string text;
  for (const char c : field) {
    if (c == ':' || c == '\\') text += '\\';
    text += c;
  }
  return text;
}

std::string password_file(const Topology& topology, const Secrets& secrets) {
  const Database& database = *topology.database;
  std::string text = header_comment("This file has no settings.");
  for (const std::string& name : hosts_of(database)) {
    const std::string server = fmt::format("{}:{}", escaped(topology.host(name).address), database.port);
    text += fmt::format("{}:replication:{}:{}\n", server, kReplicationRole, secrets.replication);
    text += fmt::format("{}:postgres:{}:{}\n", server, kRewindRole, secrets.rewind);
  }
  return text;
}

std::string connection_as(const Topology& topology, const Host& replica, std::string_view role) {
  const Database& database = *topology.database;
  return fmt::format("host={} port={} user={} application_name={} passfile={} sslmode={}{} connect_timeout=5",
                     topology.host(database.primary).address, database.port, role, replica.name, kDatabasePasswords,
                     sslmode_of(topology),
                     has_our_certificate(topology) ? fmt::format(" sslrootcert={}", kInstalledCaFile) : "");
}

}  // namespace

std::string_view sslmode_of(const Topology& topology) {
  if (has_our_certificate(topology)) return "verify-full";
  return speaks_tls(*topology.database) ? "require" : "prefer";
}

std::string connection_to_primary(const Topology& topology, const Host& replica) {
  return connection_as(topology, replica, kReplicationRole);
}

std::string connection_to_rewind(const Topology& topology, const Host& replica) {
  return connection_as(topology, replica, kRewindRole) + " dbname=postgres";
}

std::string connection_to_database(const Topology& topology, const Host& reader) {
  return fmt::format("{} dbname={}", connection_as(topology, reader, topology.database->username),
                     topology.database->database);
}

std::string access_to_database(const Database& database, const Host& reader) {
  return fmt::format(R"({} "{}" "{}" {} scram-sha-256)", speaks_tls(database) ? "hostssl" : "host", database.database,
                     database.username, only(reader));
}

std::string quoted_setting(std::string_view value) {
  std::string text = "'";
  for (const char c : value) {
    if (c == '\n') {
      text += "\\n";
      continue;
    }
    if (c == '\'' || c == '\\') text += c;
    text += c;
  }
  return text + "'";
}

std::vector<std::string> hosts_of(const Database& database) {
  std::vector<std::string> hosts{database.primary};
  hosts.insert(hosts.end(), database.replicas.begin(), database.replicas.end());
  return hosts;
}

ShellVariables database_variables(const Database& database) {
  return {{"kept", std::string(kKept)},
          {"database_port", fmt::to_string(database.port)},
          {"database_unit", std::string(kDatabaseUnit)},
          {"database_data", std::string(kDatabaseData)},
          {"database_programs", "/usr/lib/postgresql/VERSION/bin"},
          {"database_settings", "/etc/postgresql/VERSION/main/postgresql.conf"}};
}

std::string replication_slot(std::string_view host_name) {
  std::string slot;
  for (const char c : host_name) {
    const char small = lower(c);
    slot += (small >= 'a' && small <= 'z') || (small >= '0' && small <= '9') ? small : '_';
  }
  return slot;
}

RenderedFiles database_files(const Topology& topology, const Secrets& secrets, const Host& host) {
  if (!topology.database) return {};
  if (!is_among(host.name, hosts_of(*topology.database))) return {};
  RenderedFiles files;
  if (has_our_certificate(topology)) files = certificate_files(secrets, host, kDatabaseCertificate, "postgres");
  files.push_back({.path = std::string(kDatabaseSettings),
                   .content = settings_file(topology, host),
                   .owner = "postgres",
                   .validator = std::string(kValidator)});
  files.push_back(
      {.path = std::string(kDatabaseAccess), .content = access_file(topology), .mode = 0640, .owner = "postgres"});
  // Also on the primary, because it may become a replica.
  if (!topology.database->replicas.empty()) {
    files.push_back({.path = std::string(kDatabasePasswords),
                     .content = password_file(topology, secrets),
                     .mode = 0600,
                     .owner = "postgres",
                     .secret = true});
  }
  return files;
}

}  // namespace cc::deploy
