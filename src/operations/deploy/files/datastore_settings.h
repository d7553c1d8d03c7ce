// The settings of PostgreSQL, Redis and Sentinel. Hosts, containers and the playground all use these; they differ only
// in addresses and paths. Each function returns lines for the configuration file of the program.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// Whether a primary accepts writes only while it has a replica. With one replica it must not: the loss of either server
// would stop all writes. The nodes repeat the writes that a failover loses.
constexpr bool requires_replica_for_writes(std::size_t replica_count) {
  return replica_count >= 2;
}

struct TlsPaths {
  std::string certificate, key, ca;
};

struct PostgresOptions {
  std::string listen_addresses = "*";
  Port port = 5432;
  std::optional<TlsPaths> tls;
  std::vector<std::string> replicas;                // on a primary: the application_name of each replica
  std::string primary_conninfo, primary_slot_name;  // on a replica
  std::map<std::string, std::string> overrides;     // replace settings of the same name, or are added
};
std::string render_postgres_settings(const PostgresOptions& options);

// For Redis and Sentinel. Clients need a password, but no certificate.
std::string render_redis_port_settings(Port port, const std::optional<TlsPaths>& tls);

std::string render_redis_password_settings(std::string_view password);

struct DatastoreSetting {
  std::string_view name;
  std::string value;
  std::string_view comment;  // Written to the file. If empty, the previous setting's comment applies.
};
// Settings that are the same on the primary and the replicas, and that a running server accepts by CONFIG SET.
std::vector<DatastoreSetting> redis_data_settings(const CacheSpec& cache);
std::string render_redis_settings(const std::vector<DatastoreSetting>& settings);

struct SentinelOptions {
  std::string address;  // The Sentinel's own address.
  Port port = 26379;
  std::string primary_address;  // address of the initial primary
  Port primary_port = 6379;
  std::string password;
};
std::string render_sentinel_settings(const CacheSpec& cache, const SentinelOptions& options);

}  // namespace cc::deploy
