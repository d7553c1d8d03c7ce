#include "operations/deploy/files/database.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/files/datastore_settings.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/render_util.h"
#include "operations/deploy/files/rendered_files.h"
#include "operations/deploy/files/tls_files.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

// Debian's postgresql.conf includes conf.d, which is outside the data directory. So pg_rewind does not change these
// files when it copies the files of the other server.
constexpr std::string_view kPostgresValidator =
    "/usr/lib/postgresql/VERSION/bin/postgres -C port -D / -c config_file={}";

// Without the version, because the settings name it.
constexpr std::string_view kDatabaseCertificate = "/etc/postgresql/config-center";

const std::string* find_setting_override(const DatabaseSpec& database, std::string_view name) {
  const auto found = std::ranges::find_if(database.settings,
                                          [&](const auto& setting) { return equals_ignore_case(setting.first, name); });
  return found == database.settings.end() ? nullptr : &found->second;
}

// Debian enables TLS with a certificate that it generates.
bool uses_tls(const DatabaseSpec& database) {
  const std::string* ssl = find_setting_override(database, "ssl");
  return ssl == nullptr || !std::ranges::any_of(std::vector<std::string_view>{"off", "false", "no", "0"},
                                                [&](auto off) { return equals_ignore_case(off, *ssl); });
}

// Otherwise the operator's own certificate is used, whose CA is unknown here.
bool uses_managed_certificate(const Topology& topology) {
  return topology.security.tls.enabled && uses_tls(*topology.database) &&
         find_setting_override(*topology.database, "ssl_cert_file") == nullptr;
}

std::string render_postgres_config(const Topology& topology, const Host& host) {
  const DatabaseSpec& database = *topology.database;
  PostgresOptions server{.port = database.port, .overrides = database.settings};
  if (uses_managed_certificate(topology)) {
    server.tls = TlsPaths{.certificate = fmt::format("{}.pem", kDatabaseCertificate),
                          .key = fmt::format("{}.key", kDatabaseCertificate)};
  }
  if (host.name == database.primary) {
    server.replicas = database.replicas;
  } else {
    server.primary_conninfo = replication_conninfo(topology, host);
    server.primary_slot_name = replication_slot_name(host.name);
  }
  return generated_file_header("To change settings, use components.database.settings in topology.yaml.") +
         "# Settings in postgresql.auto.conf (ALTER SYSTEM) override this file.\n" + render_postgres_settings(server);
}

struct HbaRule {
  std::string type, database, role, address, method, comment;
};

// The address of a single host in the format of pg_hba.conf.
std::string hba_address(const Host& host) {
  if (!is_ip_address(host.address)) return host.address;
  return host.address + (host.address.contains(':') ? "/128" : "/32");
}

std::vector<HbaRule> hba_rules(const Topology& topology) {
  const DatabaseSpec& database = *topology.database;
  const std::string connection_type = uses_tls(database) ? "hostssl" : "host";
  const auto add_host = [&](std::vector<HbaRule>& out, std::string database_name, std::string_view role,
                            const Host& from) {
    out.push_back(
        {connection_type, std::move(database_name), std::string(role), hba_address(from), "scram-sha-256", from.name});
  };
  std::vector<HbaRule> rules{{"local", "all", "postgres", "", "peer", "the system user postgres on this host"},
                             {"local", "replication", "postgres", "", "peer", "backups"}};
  if (topology.exporters)
    rules.push_back(
        {"local", "postgres", std::string(kPostgresExporterRole), "", "peer", "the exporter for Prometheus"});
  for (const std::string& name : topology.app.hosts)
    add_host(rules, fmt::format("\"{}\"", database.database), fmt::format("\"{}\"", database.username),
             topology.host(name));
  if (database.replicas.empty()) return rules;
  for (const std::string& name : database_hosts(database)) {
    add_host(rules, "replication", kReplicationRole, topology.host(name));
    add_host(rules, "postgres", kPgRewindRole, topology.host(name));
  }
  return rules;
}

std::string render_hba_file(const Topology& topology) {
  std::string text =
      generated_file_header("This file has no settings: it is generated from the hosts of topology.yaml.") +
      "#\n"
      "# Allowed connections: from the nodes, and between the PostgreSQL servers, since each may become "
      "the primary.\n\n";
  for (const HbaRule& rule : hba_rules(topology)) {
    text += fmt::format("{:<7} {:<17} {:<17} {:<20} {:<13}  # {}\n", rule.type, rule.database, rule.role, rule.address,
                        rule.method, rule.comment);
  }
  return text;
}

std::string render_pgpass_file(const Topology& topology, const Secrets& secrets) {
  const DatabaseSpec& database = *topology.database;
  std::string text = generated_file_header("This file has no settings.");
  for (const std::string& name : database_hosts(database)) {
    const std::string server =
        fmt::format("{}:{}", escape_with_backslash(topology.host(name).address, ":\\"), database.port);
    text += fmt::format("{}:replication:{}:{}\n", server, kReplicationRole, secrets.replication_password);
    text += fmt::format("{}:postgres:{}:{}\n", server, kPgRewindRole, secrets.rewind_password);
  }
  return text;
}

std::string make_conninfo(const Topology& topology, const Host& replica, std::string_view role) {
  const DatabaseSpec& database = *topology.database;
  return fmt::format("host={} port={} user={} application_name={} passfile={} sslmode={}{} connect_timeout=5",
                     topology.host(database.primary).address, database.port, role, replica.name, kDatabasePgpassPath,
                     postgres_sslmode(topology),
                     uses_managed_certificate(topology) ? fmt::format(" sslrootcert={}", kInstalledCaFile) : "");
}

}  // namespace

std::string_view postgres_sslmode(const Topology& topology) {
  if (uses_managed_certificate(topology)) return "verify-full";
  return uses_tls(*topology.database) ? "require" : "prefer";
}

std::string replication_conninfo(const Topology& topology, const Host& replica) {
  return make_conninfo(topology, replica, kReplicationRole);
}

std::string pg_rewind_conninfo(const Topology& topology, const Host& replica) {
  return make_conninfo(topology, replica, kPgRewindRole) + " dbname=postgres";
}

std::string database_conninfo(const Topology& topology, const Host& client_host) {
  return fmt::format("{} dbname={}", make_conninfo(topology, client_host, topology.database->username),
                     topology.database->database);
}

std::string database_hba_line(const DatabaseSpec& database, const Host& client_host) {
  return fmt::format(R"({} "{}" "{}" {} scram-sha-256)", uses_tls(database) ? "hostssl" : "host", database.database,
                     database.username, hba_address(client_host));
}

ShellVariables database_shell_variables(const DatabaseSpec& database) {
  return {{"state_dir", std::string(kDeployStateDir)},
          {"database_port", fmt::to_string(database.port)},
          {"database_unit", std::string(kDatabaseUnitName)},
          {"database_data", std::string(kDatabaseDataDir)},
          {"database_bin_dir", "/usr/lib/postgresql/VERSION/bin"},
          {"database_settings", "/etc/postgresql/VERSION/main/postgresql.conf"}};
}

std::string replication_slot_name(std::string_view host_name) {
  std::string slot;
  for (const char c : host_name) {
    const char lowered = to_ascii_lower(c);
    slot += (lowered >= 'a' && lowered <= 'z') || (lowered >= '0' && lowered <= '9') ? lowered : '_';
  }
  return slot;
}

RenderedFiles render_database_files(const Topology& topology, const Secrets& secrets, const Host& host) {
  if (!topology.runs_database(host.name)) return {};
  RenderedFiles files;
  if (uses_managed_certificate(topology))
    files = render_certificate_files(secrets, host, kDatabaseCertificate, "postgres");
  files.push_back({.path = std::string(kDatabaseConfigPath),
                   .content = render_postgres_config(topology, host),
                   .owner = "postgres",
                   .validate_command = std::string(kPostgresValidator)});
  files.push_back(
      {.path = std::string(kDatabaseHbaPath), .content = render_hba_file(topology), .mode = 0640, .owner = "postgres"});
  // Also on the primary, because it may become a replica.
  if (!topology.database->replicas.empty()) {
    files.push_back({.path = std::string(kDatabasePgpassPath),
                     .content = render_pgpass_file(topology, secrets),
                     .mode = 0600,
                     .owner = "postgres",
                     .is_secret = true});
  }
  return files;
}

}  // namespace cc::deploy
