#include "operations/deploy/files/datastore_settings.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/replace_all.h"
#include "base/text/text.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/render_util.h"

namespace cc::deploy {
namespace {

std::string render_setting_comment(const DatastoreSetting& setting) {
  if (setting.comment.empty()) return "";
  std::string text = "\n";
  for (const std::string_view line : split(setting.comment, '\n'))
    text += fmt::format("# {}\n", line);
  return text;
}

std::vector<DatastoreSetting> postgres_defaults(const PostgresOptions& options) {
  std::vector<DatastoreSetting> settings{
      {"listen_addresses", options.listen_addresses, "pg_hba.conf contains the access rules."},
      {"port", fmt::to_string(options.port), ""},
      {"wal_level", "replica",
       "Replication. Same on all hosts, since each may become the primary. Change max_* settings on the replicas\n"
       "first."},
      {"max_wal_senders", "10", ""},
      {"max_replication_slots", "10", ""},
      {"hot_standby", "on", "Replicas answer queries."},
      {"wal_log_hints", "on", "pg_rewind needs this to make an old primary a replica."},
      {"max_slot_wal_keep_size", "8GB",
       "The primary keeps WAL for a disconnected replica up to this size, so that the disk does not fill up. Beyond "
       "it, the\n"
       "replica must be copied again."},
      {"wal_keep_size", "512MB", "For a replica that follows a new primary before its slot exists there."},
  };
  if (options.tls) {
    settings.push_back(
        {"ssl", "on", "Network connections require TLS; the nodes and replicas verify the certificate."});
    settings.push_back({"ssl_cert_file", options.tls->certificate, ""});
    settings.push_back({"ssl_key_file", options.tls->key, ""});
    settings.push_back({"ssl_min_protocol_version", "TLSv1.2", ""});
  }
  if (requires_replica_for_writes(options.replicas.size())) {
    settings.push_back({"synchronous_standby_names",
                        fmt::format("ANY 1 (\"{}\")", fmt::join(options.replicas, "\", \"")),
                        "A commit waits until a replica has it, so that no commit is lost with the primary. While no "
                        "replica streams, commits\n"
                        "and the archive wait; nodes do not."});
  }
  if (!options.primary_conninfo.empty()) {
    settings.push_back({"primary_conninfo", options.primary_conninfo,
                        "The primary of this host. Only used while standby.signal exists in the data folder."});
    settings.push_back({"primary_slot_name", options.primary_slot_name, ""});
  }
  return settings;
}

// A quoted value for postgresql.conf.
std::string quote_postgres_setting(std::string_view value) {
  const std::string escaped = replace_all(escape_with_backslash(value, "\\"), "\n", "\\n");
  return "'" + replace_all(escaped, "'", "''") + "'";
}

// A path as one argument of a Redis setting.
std::string quote_redis_path(std::string_view path) {
  if (path.find_first_of(" \t\"'\\") == std::string_view::npos) return std::string(path);
  return '"' + escape_with_backslash(path, "\"\\") + '"';
}

}  // namespace

std::string render_postgres_settings(const PostgresOptions& options) {
  std::string text;
  for (const DatastoreSetting& setting : postgres_defaults(options)) {
    const auto is_override = [&](const auto& other) { return equals_ignore_case(other.first, setting.name); };
    if (std::ranges::any_of(options.overrides, is_override)) continue;
    text += fmt::format("{}{} = {}\n", render_setting_comment(setting), setting.name,
                        quote_postgres_setting(setting.value));
  }
  if (!options.overrides.empty()) text += "\n# Settings of this installation:\n";
  for (const auto& [name, value] : options.overrides)
    text += fmt::format("{} = {}\n", name, quote_postgres_setting(value));
  return text;
}

std::string render_redis_port_settings(Port port, const std::optional<TlsPaths>& tls) {
  if (!tls) return fmt::format("port {}\n", port);
  return fmt::format(
      "port 0\n"
      "tls-port {}\n"
      "tls-cert-file {}\n"
      "tls-key-file {}\n"
      "tls-ca-cert-file {}\n"
      "tls-auth-clients no\n"
      "tls-replication yes\n",
      port, quote_redis_path(tls->certificate), quote_redis_path(tls->key), quote_redis_path(tls->ca));
}

std::string render_redis_password_settings(std::string_view password) {
  return render_redis_settings(
      {{"requirepass", std::string(password), "The password for clients, and for connections between the servers."},
       {"masterauth", std::string(password), ""}});
}

std::vector<DatastoreSetting> redis_data_settings(const CacheSpec& cache) {
  const bool required = requires_replica_for_writes(cache.replicas.size());
  return {
      {"maxmemory", cache.max_memory,
       "When the memory is full, writes fail and no keys are evicted, so that the copy stays complete."},
      {"maxmemory-policy", "noeviction", ""},
      {"appendonly", "yes", "Data survive a restart, except for the last second."},
      {"appendfsync", "everysec", ""},
      {"min-replicas-to-write", required ? "1" : "0",
       required ? "An old primary refuses writes that would be lost when it becomes a replica. Writes also fail while "
                  "no replica is\n"
                  "connected; the nodes write the missing data afterwards."
                : "The last server must accept writes. The nodes repeat the writes that a failover loses."},
      {"min-replicas-max-lag", "10", ""},
  };
}

std::string render_redis_settings(const std::vector<DatastoreSetting>& settings) {
  std::string text;
  for (const DatastoreSetting& setting : settings)
    text += fmt::format("{}{} {}\n", render_setting_comment(setting), setting.name, setting.value);
  return text;
}

std::string render_sentinel_settings(const CacheSpec& cache, const SentinelOptions& options) {
  // Redis disables host names by default, because a slow DNS resolver blocks a Sentinel.
  const bool use_hostnames = !is_ip_address(options.primary_address) || !is_ip_address(options.address);
  return fmt::format(
      "\n# The password of the Sentinels, for clients and for each other.\n"
      "requirepass {password}\n"
      "sentinel sentinel-pass {password}\n"
      "\n# The address for the other Sentinels.\n"
      "sentinel resolve-hostnames {names}\n"
      "sentinel announce-hostnames {names}\n"
      "sentinel announce-ip {address}\n"
      "sentinel announce-port {port}\n"
      "\n# {quorum} of {count} Sentinels must agree that the primary has failed.\n"
      "sentinel monitor {name} {primary} {primary_port} {quorum}\n"
      "sentinel auth-pass {name} {password}\n"
      "sentinel down-after-milliseconds {name} 5000\n"
      "sentinel failover-timeout {name} 60000\n"
      "sentinel parallel-syncs {name} 1\n"
      "\n# Clients cannot configure scripts.\n"
      "sentinel deny-scripts-reconfig yes\n",
      fmt::arg("password", options.password), fmt::arg("names", use_hostnames ? "yes" : "no"),
      fmt::arg("address", options.address), fmt::arg("port", options.port),
      fmt::arg("quorum", cache.sentinels.size() / 2 + 1), fmt::arg("count", cache.sentinels.size()),
      fmt::arg("name", cache.primary_name), fmt::arg("primary", options.primary_address),
      fmt::arg("primary_port", options.primary_port));
}

}  // namespace cc::deploy
