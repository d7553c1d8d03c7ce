#include "operations/playground/component_group.h"

#include <algorithm>
#include <set>

#include <gtest/gtest.h>

namespace cc::playground {
namespace {

PlaygroundSpec make_spec(bool full) {
  PlaygroundSpec spec{
      .directory = "/play", .layout = {.node_count = 3, .full_stack = full}, .binary_path = "/usr/bin/config-center"};
  Port next = 20'000;
  for (const std::string& name : port_names(3, full))
    spec.layout.ports[name] = next++;
  for (const char* name : {"haproxy", "initdb", "postgres", "pg_basebackup", "redis-server", "prometheus",
                           "prometheus-alertmanager", "prometheus-redis-exporter", "grafana-server"})
    spec.programs.paths_by_name[name] = std::string("/usr/bin/") + name;
  return spec;
}

TEST(ComponentGroup, RunsNodesWithoutOtherComponents) {
  const ComponentGroup group = make_all_components(make_spec(false));
  ASSERT_EQ(group.components.size(), 3U);
  EXPECT_TRUE(std::ranges::all_of(group.components, [](const Component& entry) { return entry.depends_on.empty(); }));
  EXPECT_EQ(group.components[1].port, 20'003);
  EXPECT_FALSE(group.files[0].content.contains("database"));
}

TEST(ComponentGroup, StartsTheRequiredComponentsOnUniquePorts) {
  const ComponentGroup group = make_all_components(make_spec(true));
  std::set<std::string> names;
  std::set<Port> ports;
  for (const Component& entry : group.components) {
    EXPECT_TRUE(names.insert(entry.name).second) << entry.name;
    EXPECT_TRUE(ports.insert(entry.port).second) << entry.name;
  }
  for (const Component& entry : group.components) {
    for (const std::string& need : entry.depends_on)
      EXPECT_TRUE(names.contains(need)) << entry.name << " needs " << need;
  }
  EXPECT_TRUE(names.contains("redis2-exporter") && names.contains("grafana"));
  EXPECT_FALSE(names.contains("machine-exporter"));
}

TEST(Layout, AssignsConsecutivePortsFromTheBase) {
  EXPECT_EQ(port_names(1, false), (std::vector<std::string>{"node1", "node1.raft", "node1.metrics"}));
  EXPECT_EQ(port_names(3, true).front(), "haproxy1");
  EXPECT_FALSE(allocate_ports(port_names(9, true), Port{65'530}).has_value());
  const auto free = allocate_ports(port_names(9, true), std::nullopt);
  ASSERT_TRUE(free);
  EXPECT_EQ(free->size(), port_names(9, true).size());
}

}  // namespace
}  // namespace cc::playground
