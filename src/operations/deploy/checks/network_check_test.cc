#include "operations/deploy/checks/network_check.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/port_fixture.h"
#include "base/test_errors.h"
#include "operations/deploy/hosts/errors.h"
#include "operations/deploy/hosts/fake_host.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/errors.h"

namespace cc::deploy {
namespace {

using testing::HasSubstr;

CheckResult find(const std::vector<CheckResult>& findings, const MessageArg& check) {
  const auto at = std::ranges::find(findings, english_message(check),
                                    [](const CheckResult& entry) { return to_english(entry.check_name); });
  return at == findings.end() ? CheckResult{.host = {}, .check_name = "nothing was told"} : *at;
}

class NetworkCheck : public testing::Test {
 protected:
  NetworkCheck() {
    topology.app.port = reserve_free_port();
    topology.app.settings["protocols.nacos_grpc_port"] = std::to_string(reserve_free_port());
    topology.app.raft_port = reserve_free_port();
    topology.app.metrics_port = reserve_free_port();
  }

  Topology topology = parse_topology(R"(name: shop
hosts: {a: {address: 127.0.0.1}, b: {address: 127.0.0.2}, c: {address: 127.0.0.3}}
components: {app: {hosts: [a, b, c]}}
)",
                                     "topology.yaml")
                          .value();
  SystemClock clock;
};

TEST_F(NetworkCheck, ListsTheRequiredConnections) {
  topology.prometheus.emplace().host = "b";
  const auto ways = required_connections(topology);
  const auto has = [&](const char* from, const char* to, Port port) {
    return std::ranges::any_of(ways, [&](const RequiredConnection& way) {
      return way.source_host == from && way.target_host == to && way.port == port;
    });
  };
  EXPECT_TRUE(has("a", "b", topology.app.raft_port));
  EXPECT_TRUE(has("b", "a", topology.app.metrics_port));
  EXPECT_FALSE(has("a", "b", topology.app.metrics_port)) << "Prometheus alone asks for them";
}

TEST_F(NetworkCheck, RequiresThePortsOfAllClients) {
  topology.app = {.hosts = {"a"}};
  topology.load_balancer.emplace().hosts = {"b"};
  std::vector<std::string> ways;
  for (const RequiredConnection& way : required_connections(topology))
    ways.push_back(way.source_host + " to " + way.target_host + ":" + std::to_string(way.port));
  EXPECT_THAT(ways,
              testing::UnorderedElementsAre("b to a:8848", "b to a:9848", "a to b:443", "a to b:80", "a to b:1443"));
}

TEST_F(NetworkCheck, MeasuresBetweenAllHostsAndStopsItsProcesses) {
  topology.requirements.hardware.network.bandwidth_mbps = 1;
  const HostFacts facts{.has_root_access = true};
  const NetworkMeasurements network =
      measure_network({.topology = topology,
                       .connect = [](const Host&) { return std::make_unique<FakeHost>("/", true); },
                       .clock = clock},
                      {{"a", facts}, {"b", facts}, {"c", facts}});
  for (const Host& host : topology.hosts) {
    const auto findings = check_network(topology, host, network);
    for (const Host& other : topology.hosts) {
      if (other.name == host.name) continue;
      EXPECT_EQ(find(findings, errors::CheckPortsOfHost{.host = other.name}).verdict, Verdict::pass);
      const CheckResult bandwidth = find(findings, errors::CheckBandwidthToHost{.host = other.name});
      EXPECT_EQ(bandwidth.verdict, Verdict::pass) << to_english(bandwidth.message);
      EXPECT_THAT(to_english(bandwidth.message), HasSubstr("Mbps"));
    }
  }
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(topology.app.port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  EXPECT_NE(::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0)
      << "a process is still listening";
  ::close(fd);
}

TEST_F(NetworkCheck, ReportsUnreachableAndSlowConnections) {
  topology.requirements.hardware.network.bandwidth_mbps = 1000;
  NetworkMeasurements network{.tested_hosts = {"a", "b", "c"}};
  network.reachable_ports = {{"a", "b", topology.app.port}};
  network.bandwidth_mbps = {{{"a", "b"}, 94}};
  const auto findings = check_network(topology, topology.hosts[0], network);
  const CheckResult ports = find(findings, errors::CheckPortsOfHost{.host = "b"});
  EXPECT_EQ(ports.verdict, Verdict::fail);
  EXPECT_THAT(to_english(ports.message), HasReason("found_port_of", {{"owner", errors::PortOfRaft{}}}));
  EXPECT_EQ(find(findings, errors::CheckBandwidthToHost{.host = "b"}).verdict, Verdict::fail);
  EXPECT_EQ(to_english(find(findings, errors::CheckBandwidthToHost{.host = "b"}).message),
            english_message(errors::FoundAndRequired{.found = "94 Mbps", .required = "1000"}));
  EXPECT_EQ(find(findings, errors::CheckBandwidth{}).verdict, Verdict::not_tested);
  EXPECT_THAT(to_english(find(findings, errors::CheckBandwidth{}).message),
              HasReason("found_bandwidth_not_measured", {{"hosts", "c"}}));
}

TEST_F(NetworkCheck, IgnoresHostsThatCannotBeChecked) {
  const auto findings = check_network(topology, topology.hosts[0], NetworkMeasurements{.tested_hosts = {"a", "c"}});
  EXPECT_EQ(find(findings, errors::CheckPortsOfHost{.host = "b"}).verdict, Verdict::not_tested);
  EXPECT_EQ(find(findings, errors::CheckPortsOfHost{.host = "c"}).verdict, Verdict::fail);
}

}  // namespace
}  // namespace cc::deploy
