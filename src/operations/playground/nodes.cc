#include <fmt/format.h>

#include "operations/playground/component_group.h"

namespace cc::playground {
namespace {

std::string peers(const Site& site) {
  std::string all;
  for (unsigned number = 1; number <= site.layout.nodes; ++number)
    all += fmt::format("    - {}@{}\n", number, site.address(fmt::format("node{}.raft", number)));
  return all;
}

// Plain HTTP is allowed as well, because everything runs on this machine.
std::string tls_settings(const Path& folder) {
  return fmt::format(
      "  tls:\n"
      "    certificate_file: {0}/host.pem\n"
      "    key_file: {0}/host.pem.key\n"
      "    plain_http_from: 127.0.0.1\n",
      folder.string());
}

// Contains the values of secrets, because other users cannot read the folder.
std::string settings(const Site& site, unsigned number, const Path& folder) {
  const std::string name = numbered("node", number);
  std::string text = fmt::format(
      "data_dir: {folder}\n"
      "server:\n"
      "  port: {port}\n"
      "  drain: 0s\n"  // all nodes stop together, so clients cannot switch
      "{tls}"
      "raft:\n"
      "  node_id: {number}\n"
      "  address: {raft}\n"
      "  secret: {raft_secret}\n"
      "  peers:\n{peers}"
      "security:\n"
      "  jwt_secret: {jwt}\n"
      "  encryption_key: {encryption}\n"
      "backup:\n"
      "  schedule: {{enabled: false}}\n"
      "monitoring:\n"
      "  prometheus_port: {metrics}\n",
      fmt::arg("folder", (folder / "data").string()),
      fmt::arg("tls", site.layout.full ? "  trusted_proxies: 127.0.0.1\n" + tls_settings(folder) : ""),
      fmt::arg("port", site.port(name)), fmt::arg("number", number), fmt::arg("raft", site.address(name + ".raft")),
      fmt::arg("raft_secret", site.secrets.raft), fmt::arg("peers", peers(site)), fmt::arg("jwt", site.secrets.jwt),
      fmt::arg("encryption", site.secrets.encryption), fmt::arg("metrics", site.port(name + ".metrics")));
  if (!site.layout.full) return text;
  text += fmt::format(
      "database:\n"
      "  host: {}\n"
      "  username: {}\n"
      "  database: {}\n"
      "  password: {}\n"
      "  sslmode: verify-full\n"
      "  root_certificate: {}\n"
      "cache:\n"
      "  tls: {{enabled: true, ca_file: {}}}\n"
      "  sentinels: {}\n"
      "  sentinel_primary: {}\n"
      "  password: {}\n"
      "  sentinel_password: {}\n",
      site.addresses("postgres", kDatabases, ','), kDatabaseRole, kDatabase, site.secrets.database,
      (folder / "ca.pem").string(), (folder / "ca.pem").string(), site.addresses("sentinel", kSentinels, ','),
      kPrimaryName, site.secrets.cache, site.secrets.cache);
  return text;
}

}  // namespace

ComponentGroup nodes(const Site& site) {
  ComponentGroup part;
  for (unsigned number = 1; number <= site.layout.nodes; ++number) {
    const std::string name = numbered("node", number);
    const Path folder = site.folder / name;
    const Path file = folder / "config.yaml";
    part.files.push_back({.path = file, .content = settings(site, number, folder)});
    if (site.layout.full) add_certificate(part.files, site, folder);
    Component node{.name = name,
                   .arguments = {site.binary, "serve", "--config", file.string()},
                   .environment = {{"CONFIG_CENTER_ADMIN_PASSWORD", site.secrets.admin}},
                   .folder = folder,
                   .port = site.port(name),
                   .readiness = HttpReady{site.port(name), "/readyz"}};
    // Nodes also work without them. With this order, nodes stop before the servers to which they write.
    if (site.layout.full) node.needs = {"postgres1", "redis1"};
    part.components.push_back(std::move(node));
  }
  return part;
}

}  // namespace cc::playground
