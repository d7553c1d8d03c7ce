#include <fmt/format.h>

#include "operations/deploy/files/server_settings.h"
#include "operations/playground/component_group.h"

namespace cc::playground {
namespace {

deploy::Cache cache_of_playground() {
  deploy::Cache cache{.primary = "redis1", .primary_name = std::string(kPrimaryName), .max_memory = "64mb"};
  for (unsigned number = 2; number <= kCaches; ++number)
    cache.replicas.push_back(numbered("redis", number));
  for (unsigned number = 1; number <= kSentinels; ++number)
    cache.sentinels.push_back(numbered("sentinel", number));
  return cache;
}

std::string places(const Site& site, const std::string& name) {
  const std::string folder = (site.folder / name).string();
  const deploy::TlsPaths tls{
      .certificate = folder + "/host.pem", .key = folder + "/host.pem.key", .ca = folder + "/ca.pem"};
  return fmt::format("bind 127.0.0.1\n{}dir \"{}\"\n", deploy::redis_port_settings(site.port(name), tls), folder);
}

std::string server_settings(const Site& site, unsigned number) {
  const std::string name = numbered("redis", number);
  std::string text = places(site, name) + "save \"\"\nrepl-diskless-sync-delay 0\n";
  text += deploy::redis_password_settings(site.secrets.cache);
  text += deploy::redis_text(deploy::redis_data_settings(cache_of_playground()));
  text += fmt::format("replica-announce-ip 127.0.0.1\nreplica-announce-port {}\n", site.port(name));
  if (number > 1) text += fmt::format("replicaof 127.0.0.1 {}\n", site.port("redis1"));
  return text;
}

std::string sentinel_settings(const Site& site, const std::string& name) {
  return places(site, name) + deploy::sentinel_settings(cache_of_playground(), {.address = "127.0.0.1",
                                                                                .port = site.port(name),
                                                                                .primary = "127.0.0.1",
                                                                                .primary_port = site.port("redis1"),
                                                                                .password = site.secrets.cache});
}

}  // namespace

ComponentGroup caches(const Site& site) {
  ComponentGroup part;
  const auto add = [&](const std::string& name, const char* file, std::string content) -> Component& {
    const Path folder = site.folder / name;
    add_certificate(part.files, site, folder);
    // Redis rewrites this file itself after a failover.
    part.files.push_back({.path = folder / file, .content = std::move(content), .once = true});
    part.components.push_back({.name = name,
                               .arguments = {site.programs.path("redis-server"), (folder / file).string()},
                               .folder = folder,
                               .port = site.port(name),
                               .readiness = TcpReady{site.port(name)}});
    return part.components.back();
  };
  for (unsigned number = 1; number <= kCaches; ++number) {
    Component& server = add(numbered("redis", number), "redis-tls.conf", server_settings(site, number));
    if (number > 1) server.needs = {"redis1"};
  }
  for (unsigned number = 1; number <= kSentinels; ++number) {
    const std::string name = numbered("sentinel", number);
    Component& sentinel = add(name, "sentinel-tls.conf", sentinel_settings(site, name));
    sentinel.arguments.emplace_back("--sentinel");
    sentinel.needs = {"redis1", "redis2"};
  }
  return part;
}

}  // namespace cc::playground
