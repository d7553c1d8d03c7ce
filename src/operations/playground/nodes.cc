#include <fmt/format.h>

#include "operations/playground/component_group.h"

namespace cc::playground {
namespace {

std::string render_peers(const PlaygroundSpec& spec) {
  std::string out;
  for (unsigned number = 1; number <= spec.layout.node_count; ++number)
    out += fmt::format("    - {}@{}\n", number, spec.endpoint(fmt::format("node{}.raft", number)));
  return out;
}

// Plain HTTP is allowed as well, because everything runs on this machine.
std::string render_tls_settings(const Path& directory) {
  return fmt::format(
      "  tls:\n"
      "    certificate_file: {0}/host.pem\n"
      "    key_file: {0}/host.pem.key\n"
      "    plain_http_from: 127.0.0.1\n",
      directory.string());
}

// Contains the values of secrets, because other users cannot read the directory.
std::string render_node_config(const PlaygroundSpec& spec, unsigned number, const Path& directory) {
  const std::string name = indexed_name("node", number);
  std::string text = fmt::format(
      "data_dir: {directory}\n"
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
      fmt::arg("directory", (directory / "data").string()),
      fmt::arg("tls", spec.layout.full_stack ? "  trusted_proxies: 127.0.0.1\n" + render_tls_settings(directory) : ""),
      fmt::arg("port", spec.port(name)), fmt::arg("number", number), fmt::arg("raft", spec.endpoint(name + ".raft")),
      fmt::arg("raft_secret", spec.secrets.raft_secret), fmt::arg("peers", render_peers(spec)),
      fmt::arg("jwt", spec.secrets.jwt_secret), fmt::arg("encryption", spec.secrets.encryption_key),
      fmt::arg("metrics", spec.port(name + ".metrics")));
  if (!spec.layout.full_stack) return text;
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
      spec.join_endpoints("postgres", kDatabaseCount), kDatabaseRole, kDatabaseName, spec.secrets.database_password,
      (directory / "ca.pem").string(), (directory / "ca.pem").string(), spec.join_endpoints("sentinel", kSentinelCount),
      kRedisPrimaryName, spec.secrets.cache_password, spec.secrets.cache_password);
  return text;
}

}  // namespace

ComponentGroup make_node_components(const PlaygroundSpec& spec) {
  ComponentGroup group;
  for (unsigned number = 1; number <= spec.layout.node_count; ++number) {
    const std::string name = indexed_name("node", number);
    const Path directory = spec.directory / name;
    const Path file = directory / "config.yaml";
    group.files.push_back({.path = file, .content = render_node_config(spec, number, directory)});
    if (spec.layout.full_stack) add_certificate_files(group.files, spec, directory);
    Component node{.name = name,
                   .arguments = {spec.binary_path, "serve", "--config", file.string()},
                   .environment = {{"CONFIG_CENTER_ADMIN_PASSWORD", spec.secrets.admin_password}},
                   .working_dir = directory,
                   .port = spec.port(name),
                   .readiness_probe = HttpProbe{spec.port(name), "/readyz"}};
    // Nodes also work without them. With this order, nodes stop before the servers to which they write.
    if (spec.layout.full_stack) node.depends_on = {"postgres1", "redis1"};
    group.components.push_back(std::move(node));
  }
  return group;
}

}  // namespace cc::playground
