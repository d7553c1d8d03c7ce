#include "operations/deploy/files/cache.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/files/listen_address.h"
#include "operations/deploy/files/server_settings.h"
#include "operations/deploy/files/tls_files.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/systemd_services.h"

namespace cc::deploy {
namespace {

constexpr std::string_view kServerFile = "/etc/redis/redis.conf";
constexpr std::string_view kSentinelFile = "/etc/redis/sentinel.conf";

// The host address and the loopback interface, for users on the host. A host name can have another address there
// (listen_address.h).
std::string bind(const Host& host) {
  if (!is_ip_address(host.address)) return "* -::*";
  if (host.address == "127.0.0.1" || host.address == "::1") return host.address;
  return fmt::format("127.0.0.1 -::1 {}", host.address);
}

// Redis and Sentinel have separate certificate files: each is restarted only when its own certificate is renewed.
constexpr std::string_view kServerCertificate = "/etc/redis/tls/redis",
                           kSentinelCertificate = "/etc/redis/tls/sentinel";

std::string port_lines(bool tls, Port port, std::string_view certificate) {
  if (!tls) return redis_port_settings(port, std::nullopt);
  return redis_port_settings(port, TlsPaths{.certificate = fmt::format("{}.pem", certificate),
                                            .key = fmt::format("{}.key", certificate),
                                            .ca = std::string(kInstalledCaFile)});
}

std::string places(const Host& host, std::string_view port, std::string_view log) {
  return fmt::format(
      "bind {}\n"
      "{}"
      "protected-mode yes\n"
      "dir /var/lib/redis\n"
      "logfile /var/log/redis/{}.log\n",
      bind(host), port, log);
}

std::string server_file(const Topology& topology, const Secrets& secrets, const Host& host) {
  const Cache& cache = *topology.cache;
  const bool replica = host.name != cache.primary;
  std::string text = fmt::format("# Redis on {}, for {}'s edge copy.\n", host.name, topology.name);
  text += cache.sentinels.empty()
              ? "# Written by config-center deploy: change the topology, not this file.\n\n"
              : "# Created once by config-center deploy. Redis rewrites this file when the Sentinels change its role:\n"
                "# change settings with CONFIG SET and CONFIG REWRITE.\n\n";
  text += places(host, port_lines(speaks_tls(topology, cache), cache.port, kServerCertificate), "redis-server");
  text += redis_password_settings(secrets.cache) + redis_text(redis_data_settings(cache));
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

std::string sentinel_file(const Topology& topology, const Secrets& secrets, const Host& host) {
  const Cache& cache = *topology.cache;
  std::string text = fmt::format(
      "# Sentinel on {}, for {}'s edge copy. If the primary fails, the Sentinels promote a replica.\n"
      "# Created once by config-center deploy. Sentinel rewrites this file: change settings with SENTINEL SET.\n\n",
      host.name, topology.name);
  text += places(host, port_lines(speaks_tls(topology, cache), cache.sentinel_port, kSentinelCertificate),
                 "redis-sentinel");
  return text + sentinel_settings(cache, {.address = host.address,
                                          .port = cache.sentinel_port,
                                          .primary = topology.host(cache.primary).address,
                                          .primary_port = cache.port,
                                          .password = secrets.cache});
}

// A size with a unit of Redis: 1k is 1000 bytes, 1kb is 1024.
std::uint64_t bytes_of(std::string_view size) {
  const std::size_t digits = std::min(size.find_first_not_of("0123456789"), size.size());
  std::uint64_t bytes = parse_uint(size.substr(0, digits), "max_memory").value_or(0);
  const std::string_view unit = size.substr(digits);
  const std::size_t power = unit.empty() ? std::string_view::npos : std::string_view("bkmg").find(lower(unit.front()));
  for (std::size_t i = 0; power != std::string_view::npos && i < power; ++i)
    bytes *= unit.size() > 1 ? 1024 : 1000;
  return bytes;
}

Step tls_step(const Topology& topology, const Run& run, const std::string& host, std::string_view unit,
              std::string_view file, std::string_view lines) {
  const bool tls = speaks_tls(topology, *topology.cache);
  const ShellVariables variables{{"unit", std::string(unit)},   {"file", std::string(file)},  {"tls", yes_or_no(tls)},
                                 {"lines", std::string(lines)}, {"kept", std::string(kKept)}, {"run", run.kept()}};
  return {.host = host,
          .name = tls ? Phrase(errors::StepWithTls{.file = file}) : Phrase(errors::StepWithoutTls{.file = file}),
          .check = host_script("cache", "check_cache_tls", variables),
          .action = host_script("cache", "change_cache_tls", variables),
          .undo = host_script("cache", "restore_cache_tls", variables),
          .again = host_script("cache", "start_cache_as_before", variables)};
}

}  // namespace

bool speaks_tls(const Topology& topology, const Cache& cache) {
  return topology.security.tls.enabled && cache.tls;
}

ShellVariables redis_variables(const Topology& topology, const Secrets& secrets, Port port) {
  return {{"redis_password", secrets.cache},
          {"redis_port", std::to_string(port)},
          {"redis_ca", std::string(speaks_tls(topology, *topology.cache) ? kInstalledCaFile : "")}};
}

Stage cache_tls_stage(const Topology& topology, const Run& run) {
  const Cache& cache = *topology.cache;
  const bool tls = speaks_tls(topology, cache);
  Stage stage{.name = "TLS settings of the cache"};
  if (cache.sentinels.empty()) return stage;
  for (const std::string& host : hosts_of(cache))
    stage.steps.push_back(
        tls_step(topology, run, host, kCacheUnit, kServerFile, port_lines(tls, cache.port, kServerCertificate)));
  for (const std::string& host : cache.sentinels)
    stage.steps.push_back(tls_step(topology, run, host, kSentinelUnit, kSentinelFile,
                                   port_lines(tls, cache.sentinel_port, kSentinelCertificate)));
  return stage;
}

ShellVariables cache_role_variables(const Topology& topology, const Secrets& secrets, const Host& host) {
  const Cache& cache = *topology.cache;
  const auto addresses_of = [&](const std::vector<std::string>& names) {
    std::string addresses;
    for (const std::string& name : names)
      addresses += " " + topology.host(name).address;
    return addresses;
  };
  return redis_variables(topology, secrets, cache.port) +
         ShellVariables{{"kept", std::string(kKept)},
                        {"own_address", host.address},
                        {"servers", addresses_of(hosts_of(cache))},
                        {"sentinels", addresses_of(cache.sentinels)},
                        {"sentinel_port", std::to_string(cache.sentinel_port)},
                        {"primary_name", cache.primary_name}};
}

Stage cache_first_roles_stage(const Topology& topology, const Secrets& secrets) {
  Stage stage{.name = "roles in the cache"};
  if (topology.cache->sentinels.empty()) return stage;
  const auto add = [&](const std::string& host, std::string_view unit, std::string_view file) {
    const ShellVariables variables = cache_role_variables(topology, secrets, topology.host(host)) +
                                     ShellVariables{{"unit", std::string(unit)}, {"file", std::string(file)}};
    stage.steps.push_back({.host = host,
                           .name = errors::StepCurrentPrimary{.file = file},
                           .check = host_script("cache_roles", "check_first_role", variables),
                           .action = host_script("cache_roles", "set_first_role", variables),
                           .undo = ""});
  };
  for (const std::string& host : hosts_of(*topology.cache))
    add(host, kCacheUnit, kServerFile);
  for (const std::string& host : topology.cache->sentinels)
    add(host, kSentinelUnit, kSentinelFile);
  return stage;
}

Stage cache_priority_stage(const Topology& topology, const Secrets& secrets) {
  Stage stage{.name = "priorities in the cache"};
  if (topology.cache->sentinels.empty()) return stage;
  for (const std::string& host : hosts_of(*topology.cache)) {
    const ShellVariables variables =
        cache_role_variables(topology, secrets, topology.host(host)) +
        ShellVariables{{"unit", std::string(kCacheUnit)}, {"file", std::string(kServerFile)}};
    stage.steps.push_back({.host = host,
                           .name = errors::StepCachePriority{},
                           .check = host_script("cache_roles", "check_priority", variables),
                           .action = host_script("cache_roles", "set_priority", variables),
                           .undo = ""});
  }
  return stage;
}

Stage cache_limits_stage(const Topology& topology, const Secrets& secrets, const Run& run) {
  const Cache& cache = *topology.cache;
  Stage stage{.name = "limits of the cache"};
  if (cache.sentinels.empty()) return stage;
  const ShellVariables variables = redis_variables(topology, secrets, cache.port) +
                                   ShellVariables{{"unit", std::string(kCacheUnit)},
                                                  {"file", std::string(kServerFile)},
                                                  {"limit", std::to_string(bytes_of(cache.max_memory))},
                                                  {"replicas", requires_a_replica(cache.replicas.size()) ? "1" : "0"},
                                                  {"run", run.kept()}};
  for (const std::string& host : hosts_of(cache)) {
    stage.steps.push_back({.host = host,
                           .name = errors::StepCacheMemory{},
                           .check = host_script("cache", "check_memory_limit", variables),
                           .action = host_script("cache", "raise_memory_limit", variables),
                           .undo = host_script("cache", "restore_memory_limit", variables)});
    stage.steps.push_back({.host = host,
                           .name = errors::StepCacheReplicas{},
                           .check = host_script("cache", "check_required_replicas", variables),
                           .action = host_script("cache", "change_required_replicas", variables),
                           .undo = host_script("cache", "restore_required_replicas", variables)});
  }
  return stage;
}

std::vector<std::string> hosts_of(const Cache& cache) {
  std::vector<std::string> hosts{cache.primary};
  hosts.insert(hosts.end(), cache.replicas.begin(), cache.replicas.end());
  return hosts;
}

RenderedFiles cache_files(const Topology& topology, const Secrets& secrets, const Host& host) {
  if (!topology.cache) return {};
  const Cache& cache = *topology.cache;
  RenderedFiles files;
  const auto add_certificate = [&](std::string_view path) {
    if (!speaks_tls(topology, cache)) return;
    for (RenderedFile& file : certificate_files(secrets, host, path, "redis"))
      files.push_back(std::move(file));
  };
  // Redis writes these files itself, so it must own them and their folder.
  if (is_among(host.name, hosts_of(cache))) {
    add_certificate(kServerCertificate);
    files.push_back({.path = std::string(kServerFile),
                     .content = server_file(topology, secrets, host),
                     .mode = 0640,
                     .owner = "redis",
                     .secret = true,
                     .once = !cache.sentinels.empty()});
    files.push_back(start_with_network("redis-server"));
  }
  if (is_among(host.name, cache.sentinels)) {
    add_certificate(kSentinelCertificate);
    files.push_back({.path = std::string(kSentinelFile),
                     .content = sentinel_file(topology, secrets, host),
                     .mode = 0640,
                     .owner = "redis",
                     .secret = true,
                     .once = true});
    files.push_back(start_with_network("redis-sentinel"));
  }
  return files;
}

}  // namespace cc::deploy
