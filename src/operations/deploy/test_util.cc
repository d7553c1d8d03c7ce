#include "operations/deploy/test_util.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/system/file.h"
#include "base/test_source_path.h"
#include "operations/deploy/steps/step.h"

namespace cc::deploy {
Topology make_full_topology() {
  Topology topology{.name = "config-center"};
  for (const auto& [name, address] :
       {std::pair("lb1", "10.0.0.11"), std::pair("lb2", "10.0.0.12"), std::pair("app1", "10.0.0.21"),
        std::pair("app2", "10.0.0.22"), std::pair("app3", "10.0.0.23"), std::pair("db1", "10.0.0.31"),
        std::pair("db2", "10.0.0.32"), std::pair("db3", "10.0.0.33"), std::pair("cache1", "10.0.0.41"),
        std::pair("cache2", "10.0.0.42"), std::pair("monitor1", "10.0.0.51")})
    topology.hosts.push_back({.name = name, .address = address});
  topology.load_balancer =
      LoadBalancerSpec{.hosts = {"lb1", "lb2"}, .virtual_address = "10.0.0.10/24", .interface = "eth0"};
  topology.app = {.hosts = {"app1", "app2", "app3"}};
  topology.database = DatabaseSpec{.primary = "db1", .replicas = {"db2", "db3"}};
  topology.cache =
      CacheSpec{.primary = "cache1", .replicas = {"cache2"}, .sentinels = {"cache1", "cache2", "monitor1"}};
  topology.prometheus = PrometheusSpec{.host = "monitor1"};
  topology.alertmanager = AlertmanagerSpec{.host = "monitor1"};
  topology.exporters = ExportersSpec{};
  return topology;
}

Secrets make_test_secrets() {
  Secrets secrets{.raft_secret = "raftSecretOfTestsRaftSecretOfTests42",
                  .jwt_secret = "jwtSecretOfTestsJwtSecretOfTests4242",
                  .encryption_key = "encryptionKeyOfTestsEncryptionKey42",
                  .database_password = "databasePasswordOfTests",
                  .replication_password = "replicationPasswordOfTests",
                  .rewind_password = "rewindPasswordOfTests",
                  .cache_password = "cachePasswordOfTests",
                  .vrrp_password = "vrrpPass",
                  .haproxy_stats_password = "statisticsPasswordOfTests",
                  .grafana_admin_password = "grafanaPasswordOfTests",
                  .admin_password = "administratorPasswordOfTests",
                  .monitoring_password = "monitoringPasswordOfTests"};
  secrets.certificates.ca_certificate = "(the certificate of the authority)\n";
  for (const Host& host : make_full_topology().hosts) {
    secrets.certificates.by_host[host.name] = {.certificate_pem = fmt::format("(the certificate of {})\n", host.name),
                                               .key_pem = fmt::format("(keyOfTests of {})\n", host.name)};
  }
  return secrets;
}

RenderedFile get_file(const RenderedFiles& files, std::string_view path) {
  const auto found = std::ranges::find(files, path, &RenderedFile::path);
  if (found != files.end()) return *found;
  ADD_FAILURE() << "there is no " << path;
  return {};
}

bool has_file(const RenderedFiles& files, std::string_view path) {
  return std::ranges::find(files, path, &RenderedFile::path) != files.end();
}

std::string replace_state_dir(std::string script, const Path& directory) {
  const std::string replacement = directory.string();
  for (auto pos = script.find(kDeployStateDir); pos != std::string::npos;
       pos = script.find(kDeployStateDir, pos + replacement.size()))
    script.replace(pos, kDeployStateDir.size(), replacement);
  return script;
}

void expect_golden(std::string_view name, const std::string& content) {
  const Path golden = source_path("tests/artifacts/golden") / name;
  if (std::getenv("WRITE_GOLDEN_FILES") != nullptr) {
    ASSERT_TRUE(make_directories(golden.parent_path()));
    ASSERT_TRUE(write_file(golden, content));
    return;
  }
  EXPECT_EQ(read_file(golden).value_or("(there is no such file)"), content)
      << golden << ": if the new content is correct, run this test with WRITE_GOLDEN_FILES=1, and check git diff";
}

void expect_golden(std::string_view component, const Host& host, const RenderedFiles& files) {
  std::string list;
  for (const RenderedFile& file : files) {
    expect_golden(host.name + file.path, file.content);
    list += fmt::format("{:04o} {}{}{} {}{}{}\n", file.mode, file.owner, file.is_secret ? " secret" : "",
                        file.create_only ? " once" : "", file.path, file.validate_command.empty() ? "" : "  # ",
                        file.validate_command);
  }
  expect_golden(fmt::format("{}/{}.files", host.name, component), list);
}

}  // namespace cc::deploy
