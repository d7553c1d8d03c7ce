#include "operations/deploy/topology/node_ids.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "operations/deploy/test_util.h"

namespace cc::deploy {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;

class NodeIdsTest : public testing::Test {
 protected:
  void nodes_are(std::vector<std::string> hosts) {
    topology.app.hosts = std::move(hosts);
    numbers.assign_ids(topology.app, topology);
  }
  Topology topology = make_full_topology();
  NodeIdRegistry numbers;
};

TEST_F(NodeIdsTest, NumberInitialNodesInTheirOrder) {
  nodes_are({"app1", "app2", "app3"});
  EXPECT_THAT(topology.app.node_ids, ElementsAre(Pair("app1", 1), Pair("app2", 2), Pair("app3", 3)));
  EXPECT_THAT(topology.app.joined_hosts, IsEmpty());
  EXPECT_EQ(topology.app.initial_members.at(2), "10.0.0.22:7848");
}

TEST_F(NodeIdsTest, GiveLaterNodesANewNumberToJoinWith) {
  nodes_are({"app1", "app2", "app3"});
  nodes_are({"db1", "app1", "app2", "app3", "db2"});
  EXPECT_EQ(topology.app.node_ids.at("app1"), 1u);
  EXPECT_EQ(topology.app.node_ids.at("db1"), 4u);
  EXPECT_THAT(topology.app.joined_hosts, ElementsAre("db1", "db2"));
  EXPECT_EQ(topology.app.initial_members.size(), 3u);
}

TEST_F(NodeIdsTest, AreNeverReused) {
  nodes_are({"app1", "app2", "app3"});
  nodes_are({"app1"});
  EXPECT_THAT(topology.app.removed_nodes, ElementsAre(Pair("app2", 2), Pair("app3", 3)));
  EXPECT_EQ(topology.app.initial_members.size(), 3u) << "the settings of who stays do not change";
  nodes_are({"app1", "app2", "db1"});
  EXPECT_EQ(topology.app.node_ids.at("app2"), 4u) << "what the old one had promised is forgotten";
  EXPECT_EQ(topology.app.node_ids.at("db1"), 5u);
}

TEST_F(NodeIdsTest, AreKept) {
  const TempDirectory directory;
  const Path file = directory.path() / "deployments/x/nodes.json";
  nodes_are({"app1", "app2", "app3"});
  nodes_are({"app1", "app3", "db1"});
  ASSERT_TRUE(numbers.save(file));
  numbers = NodeIdRegistry::load(file).value();
  nodes_are({"app1", "app3", "db1"});
  EXPECT_EQ(topology.app.node_ids.at("db1"), 4u);
  EXPECT_THAT(topology.app.joined_hosts, ElementsAre("db1"));
  ASSERT_TRUE(write_file(file, "[]"));
  EXPECT_THAT(NodeIdRegistry::load(file).error().message, HasSubstr("nodes.json"));
}

}  // namespace
}  // namespace cc::deploy
