#include "operations/deploy/files/cache.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/files/datastore_settings.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/tls_files.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

constexpr std::string_view kRedisConfigPath = "/etc/redis/redis.conf";
constexpr std::string_view kSentinelConfigPath = "/etc/redis/sentinel.conf";

// The host address and the loopback interface, for users on the host. A host name can have another address there
// (listen_address.h).
std::string redis_bind_addresses(const Host& host) {
  if (!is_ip_address(host.address)) return "* -::*";
  if (host.address == "127.0.0.1" || host.address == "::1") return host.address;
  return fmt::format("127.0.0.1 -::1 {}", host.address);
}

// Redis and Sentinel have separate certificate files: each is restarted only when its own certificate is renewed.
constexpr std::string_view kServerCertificate = "/etc/redis/tls/redis",
                           kSentinelCertificate = "/etc/redis/tls/sentinel";

std::string render_port_lines(bool tls, Port port, std::string_view certificate) {
  if (!tls) return render_redis_port_settings(port, std::nullopt);
  return render_redis_port_settings(port, TlsPaths{.certificate = fmt::format("{}.pem", certificate),
                                                   .key = fmt::format("{}.key", certificate),
                                                   .ca = std::string(kInstalledCaFile)});
}

std::string render_redis_base_settings(const Host& host, std::string_view port, std::string_view log) {
  return fmt::format(
      "bind {}\n"
      "{}"
      "protected-mode yes\n"
      "dir /var/lib/redis\n"
      "logfile /var/log/redis/{}.log\n",
      redis_bind_addresses(host), port, log);
}

std::string render_redis_config(const Topology& topology, const Secrets& secrets, const Host& host) {
  const CacheSpec& cache = *topology.cache;
  const bool replica = host.name != cache.primary;
  std::string text = fmt::format("# Redis on {}, for {}'s edge copy.\n", host.name, topology.name);
  text += cache.sentinels.empty()
              ? "# Written by config-center deploy: change the topology, not this file.\n\n"
              : "# Created once by config-center deploy. Redis rewrites this file when the Sentinels change its role:\n"
                "# change settings with CONFIG SET and CONFIG REWRITE.\n\n";
  text += render_redis_base_settings(host, render_port_lines(uses_tls(topology, cache), cache.port, kServerCertificate),
                                     "redis-server");
  text += render_redis_password_settings(secrets.cache_password) + render_redis_settings(redis_data_settings(cache));
  if (cache.replicas.empty()) return text;
  text += fmt::format(
      "\n# The address for other servers and the Sentinels.\n"
      "replica-announce-ip {}\n"
      "replica-announce-port {}\n",
      host.address, cache.port);
  if (replica) {
    text += fmt::format("\n# {} is the initial primary.\nreplicaof {} {}\n", cache.primary,
                        topology.host(cache.primary).address, cache.port);
  }
  return text;
}

std::string render_sentinel_config(const Topology& topology, const Secrets& secrets, const Host& host) {
  const CacheSpec& cache = *topology.cache;
  std::string text = fmt::format(
      "# Sentinel on {}, for {}'s edge copy. If the primary fails, the Sentinels promote a replica.\n"
      "# Created once by config-center deploy. Sentinel rewrites this file: change settings with SENTINEL SET.\n\n",
      host.name, topology.name);
  text += render_redis_base_settings(
      host, render_port_lines(uses_tls(topology, cache), cache.sentinel_port, kSentinelCertificate), "redis-sentinel");
  return text + render_sentinel_settings(cache, {.address = host.address,
                                                 .port = cache.sentinel_port,
                                                 .primary_address = topology.host(cache.primary).address,
                                                 .primary_port = cache.port,
                                                 .password = secrets.cache_password});
}

// A size with a unit of Redis: 1k is 1000 bytes, 1kb is 1024.
std::uint64_t parse_redis_size(std::string_view size) {
  const std::size_t digits = std::min(size.find_first_not_of("0123456789"), size.size());
  std::uint64_t bytes = parse_uint(size.substr(0, digits), "max_memory").value_or(0);
  const std::string_view unit = size.substr(digits);
  const std::size_t power =
      unit.empty() ? std::string_view::npos : std::string_view("bkmg").find(to_ascii_lower(unit.front()));
  for (std::size_t i = 0; power != std::string_view::npos && i < power; ++i)
    bytes *= unit.size() > 1 ? 1024 : 1000;
  return bytes;
}

Step cache_tls_step(const Topology& topology, const DeploymentRun& run, const std::string& host, std::string_view unit,
                    std::string_view file, std::string_view lines) {
  const bool tls = uses_tls(topology, *topology.cache);
  const ShellVariables variables{{"unit", std::string(unit)},
                                 {"file", std::string(file)},
                                 {"tls", to_yes_no(tls)},
                                 {"lines", std::string(lines)},
                                 {"state_dir", std::string(kDeployStateDir)},
                                 {"run_dir", run.state_dir()}};
  return {.host = host,
          .name = tls ? LocalizedMessage(errors::StepWithTls{.file = file})
                      : LocalizedMessage(errors::StepWithoutTls{.file = file}),
          .check_script = make_host_script("cache", "check_cache_tls", variables),
          .apply_script = make_host_script("cache", "change_cache_tls", variables),
          .undo_script = make_host_script("cache", "restore_cache_tls", variables),
          .post_undo_script = make_host_script("cache", "start_cache_after_undo", variables)};
}

}  // namespace

bool uses_tls(const Topology& topology, const CacheSpec& cache) {
  return topology.security.tls.enabled && cache.tls;
}

ShellVariables redis_shell_variables(const Topology& topology, const Secrets& secrets, Port port) {
  return {{"redis_password", secrets.cache_password},
          {"redis_port", std::to_string(port)},
          {"redis_ca", std::string(uses_tls(topology, *topology.cache) ? kInstalledCaFile : "")}};
}

Stage make_cache_tls_stage(const Topology& topology, const DeploymentRun& run) {
  const CacheSpec& cache = *topology.cache;
  const bool tls = uses_tls(topology, cache);
  Stage stage{.name = "TLS settings of the cache"};
  if (cache.sentinels.empty()) return stage;
  for (const std::string& host : cache_hosts(cache))
    stage.steps.push_back(cache_tls_step(topology, run, host, kCacheUnitName, kRedisConfigPath,
                                         render_port_lines(tls, cache.port, kServerCertificate)));
  for (const std::string& host : cache.sentinels)
    stage.steps.push_back(cache_tls_step(topology, run, host, kSentinelUnitName, kSentinelConfigPath,
                                         render_port_lines(tls, cache.sentinel_port, kSentinelCertificate)));
  return stage;
}

ShellVariables cache_role_shell_variables(const Topology& topology, const Secrets& secrets, const Host& host) {
  const CacheSpec& cache = *topology.cache;
  const auto join_addresses = [&](const std::vector<std::string>& names) {
    std::string addresses;
    for (const std::string& name : names)
      addresses += " " + topology.host(name).address;
    return addresses;
  };
  return redis_shell_variables(topology, secrets, cache.port) +
         ShellVariables{{"state_dir", std::string(kDeployStateDir)},
                        {"local_address", host.address},
                        {"servers", join_addresses(cache_hosts(cache))},
                        {"sentinels", join_addresses(cache.sentinels)},
                        {"sentinel_port", std::to_string(cache.sentinel_port)},
                        {"primary_name", cache.primary_name}};
}

Stage make_cache_initial_roles_stage(const Topology& topology, const Secrets& secrets) {
  Stage stage{.name = "roles in the cache"};
  if (topology.cache->sentinels.empty()) return stage;
  const auto add = [&](const std::string& host, std::string_view unit, std::string_view file) {
    const ShellVariables variables = cache_role_shell_variables(topology, secrets, topology.host(host)) +
                                     ShellVariables{{"unit", std::string(unit)}, {"file", std::string(file)}};
    stage.steps.push_back({.host = host,
                           .name = errors::StepCurrentPrimary{.file = file},
                           .check_script = make_host_script("cache_roles", "check_initial_role", variables),
                           .apply_script = make_host_script("cache_roles", "set_initial_role", variables)});
  };
  for (const std::string& host : cache_hosts(*topology.cache))
    add(host, kCacheUnitName, kRedisConfigPath);
  for (const std::string& host : topology.cache->sentinels)
    add(host, kSentinelUnitName, kSentinelConfigPath);
  return stage;
}

Stage make_cache_replica_priority_stage(const Topology& topology, const Secrets& secrets) {
  Stage stage{.name = "priorities in the cache"};
  if (topology.cache->sentinels.empty()) return stage;
  for (const std::string& host : cache_hosts(*topology.cache)) {
    const ShellVariables variables =
        cache_role_shell_variables(topology, secrets, topology.host(host)) +
        ShellVariables{{"unit", std::string(kCacheUnitName)}, {"file", std::string(kRedisConfigPath)}};
    stage.steps.push_back({.host = host,
                           .name = errors::StepCachePriority{},
                           .check_script = make_host_script("cache_roles", "check_priority", variables),
                           .apply_script = make_host_script("cache_roles", "set_priority", variables)});
  }
  return stage;
}

Stage make_cache_limits_stage(const Topology& topology, const Secrets& secrets, const DeploymentRun& run) {
  const CacheSpec& cache = *topology.cache;
  Stage stage{.name = "limits of the cache"};
  if (cache.sentinels.empty()) return stage;
  const ShellVariables variables =
      redis_shell_variables(topology, secrets, cache.port) +
      ShellVariables{{"unit", std::string(kCacheUnitName)},
                     {"file", std::string(kRedisConfigPath)},
                     {"limit", std::to_string(parse_redis_size(cache.max_memory))},
                     {"replicas", requires_replica_for_writes(cache.replicas.size()) ? "1" : "0"},
                     {"run_dir", run.state_dir()}};
  for (const std::string& host : cache_hosts(cache)) {
    stage.steps.push_back({.host = host,
                           .name = errors::StepCacheMemory{},
                           .check_script = make_host_script("cache", "check_memory_limit", variables),
                           .apply_script = make_host_script("cache", "raise_memory_limit", variables),
                           .undo_script = make_host_script("cache", "restore_memory_limit", variables)});
    stage.steps.push_back({.host = host,
                           .name = errors::StepCacheReplicas{},
                           .check_script = make_host_script("cache", "check_required_replicas", variables),
                           .apply_script = make_host_script("cache", "change_required_replicas", variables),
                           .undo_script = make_host_script("cache", "restore_required_replicas", variables)});
  }
  return stage;
}

RenderedFiles render_cache_files(const Topology& topology, const Secrets& secrets, const Host& host) {
  if (!topology.cache) return {};
  const CacheSpec& cache = *topology.cache;
  RenderedFiles files;
  const auto add_certificate = [&](std::string_view path) {
    if (!uses_tls(topology, cache)) return;
    for (RenderedFile& file : render_certificate_files(secrets, host, path, "redis"))
      files.push_back(std::move(file));
  };
  // Redis writes these files itself, so it must own them and their directory.
  if (topology.runs_cache(host.name)) {
    add_certificate(kServerCertificate);
    files.push_back({.path = std::string(kRedisConfigPath),
                     .content = render_redis_config(topology, secrets, host),
                     .mode = 0640,
                     .owner = "redis",
                     .is_secret = true,
                     .create_only = !cache.sentinels.empty()});
    files.push_back(render_network_online_drop_in("redis-server"));
  }
  if (topology.runs_sentinel(host.name)) {
    add_certificate(kSentinelCertificate);
    files.push_back({.path = std::string(kSentinelConfigPath),
                     .content = render_sentinel_config(topology, secrets, host),
                     .mode = 0640,
                     .owner = "redis",
                     .is_secret = true,
                     .create_only = true});
    files.push_back(render_network_online_drop_in("redis-sentinel"));
  }
  return files;
}

}  // namespace cc::deploy
