#include <fmt/format.h>

#include "operations/deploy/files/datastore_settings.h"
#include "operations/playground/component_group.h"

namespace cc::playground {
namespace {

deploy::CacheSpec playground_cache_spec() {
  deploy::CacheSpec cache{.primary = "redis1", .primary_name = std::string(kRedisPrimaryName), .max_memory = "64mb"};
  for (unsigned number = 2; number <= kCacheCount; ++number)
    cache.replicas.push_back(indexed_name("redis", number));
  for (unsigned number = 1; number <= kSentinelCount; ++number)
    cache.sentinels.push_back(indexed_name("sentinel", number));
  return cache;
}

std::string render_redis_base(const PlaygroundSpec& spec, const std::string& name) {
  const std::string directory = (spec.directory / name).string();
  const deploy::TlsPaths tls{
      .certificate = directory + "/host.pem", .key = directory + "/host.pem.key", .ca = directory + "/ca.pem"};
  return fmt::format("bind 127.0.0.1\n{}dir \"{}\"\n", deploy::render_redis_port_settings(spec.port(name), tls),
                     directory);
}

std::string render_redis_config(const PlaygroundSpec& spec, unsigned number) {
  const std::string name = indexed_name("redis", number);
  std::string text = render_redis_base(spec, name) + "save \"\"\nrepl-diskless-sync-delay 0\n";
  text += deploy::render_redis_password_settings(spec.secrets.cache_password);
  text += deploy::render_redis_settings(deploy::redis_data_settings(playground_cache_spec()));
  text += fmt::format("replica-announce-ip 127.0.0.1\nreplica-announce-port {}\n", spec.port(name));
  if (number > 1) text += fmt::format("replicaof 127.0.0.1 {}\n", spec.port("redis1"));
  return text;
}

std::string render_sentinel_config(const PlaygroundSpec& spec, const std::string& name) {
  return render_redis_base(spec, name) +
         deploy::render_sentinel_settings(playground_cache_spec(), {.address = "127.0.0.1",
                                                                    .port = spec.port(name),
                                                                    .primary_address = "127.0.0.1",
                                                                    .primary_port = spec.port("redis1"),
                                                                    .password = spec.secrets.cache_password});
}

}  // namespace

ComponentGroup make_cache_components(const PlaygroundSpec& spec) {
  ComponentGroup group;
  const auto add = [&](const std::string& name, const char* file, std::string content) -> Component& {
    const Path directory = spec.directory / name;
    add_certificate_files(group.files, spec, directory);
    // Redis rewrites this file itself after a failover.
    group.files.push_back({.path = directory / file, .content = std::move(content), .create_only = true});
    group.components.push_back({.name = name,
                                .arguments = {spec.programs.path("redis-server"), (directory / file).string()},
                                .working_dir = directory,
                                .port = spec.port(name),
                                .readiness_probe = TcpProbe{spec.port(name)}});
    return group.components.back();
  };
  for (unsigned number = 1; number <= kCacheCount; ++number) {
    Component& server = add(indexed_name("redis", number), "redis-tls.conf", render_redis_config(spec, number));
    if (number > 1) server.depends_on = {"redis1"};
  }
  for (unsigned number = 1; number <= kSentinelCount; ++number) {
    const std::string name = indexed_name("sentinel", number);
    Component& sentinel = add(name, "sentinel-tls.conf", render_sentinel_config(spec, name));
    sentinel.arguments.emplace_back("--sentinel");
    sentinel.depends_on = {"redis1", "redis2"};
  }
  return group;
}

}  // namespace cc::playground
