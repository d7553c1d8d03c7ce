// Recovery after the loss of a majority: finds the stopped node with the latest entries, and continues with it alone.
#include <fmt/format.h>

#include "store/consensus/cluster_fixture.h"

namespace cc::consensus {
namespace {

TEST_F(ClusterTest, LastNodeContinuesAlone) {
  configure_cluster(3);
  start_all();
  propose_many(log(wait_for_leader()), 0, 100);
  expect_replicas_converge();
  for (NodeNumber id = 1; id <= 3; ++id)
    stop(id);
  const auto end = Log::read_last_entry_id(nodes[2].options);
  ASSERT_TRUE(end) << end.error().message;
  EXPECT_GE(end->index, 101u);
  EXPECT_GE(end->term, 1u);
  const auto recovered = Log::force_new_cluster(nodes[2].options);
  ASSERT_TRUE(recovered) << recovered.error().message;
  EXPECT_EQ(*recovered, *end);
  start(2);
  EXPECT_TRUE(eventually([&] { return leader() == 2; }));
  ASSERT_TRUE(propose_async(log(2), "alone").get());
  ASSERT_TRUE(log(2).flush());
  EXPECT_TRUE(command_counts(2).contains("command 99"));
}

// The node joined late, and has received no entries since.
TEST_F(ClusterTest, NodeWithOnlyASnapshotContinuesAlone) {
  configure_cluster(1);
  nodes[1].options.snapshot_threshold_entries = 10;
  nodes[1].options.trailing_entries = 1;
  start(1);
  propose_many(log(wait_for_leader()), 0, 50);
  const std::string address = reserve_loopback_endpoint();
  configure_node(2, address).join_existing = true;
  start(2);
  ASSERT_TRUE(change_membership(1, {.kind = MembershipChange::Kind::add_observer, .node_id = 2, .address = address}));
  expect_replicas_converge();
  stop(1);
  stop(2);
  ASSERT_TRUE(Log::force_new_cluster(nodes[2].options));
  start(2);
  EXPECT_TRUE(eventually([&] { return leader() == 2; }));
  EXPECT_TRUE(propose_async(log(2), "alone").get());
}

// Acknowledged commands are on a majority of the nodes. A separated leader may have more entries, but has acknowledged
// none of them.
TEST_F(ClusterTest, ComparesTheTermOfTheLastEntryBeforeTheLengthOfTheLog) {
  configure_cluster(3);
  start_all();
  propose_many(log(wait_for_leader()), 0, 10);
  expect_replicas_converge();
  NodeNumber alone = 0;
  std::vector<NodeNumber> others;
  std::vector<ResponseFuture> unacknowledged;
  const auto lead_alone = [&] {
    alone = wait_for_leader();
    others.clear();
    for (NodeNumber id = 1; id <= 3; ++id)
      if (id != alone) others.push_back(id);
    const Index before = log(alone).status().last_index;
    for (const NodeNumber id : others)
      stop(id);
    for (int i = 0; i < 40; ++i)
      unacknowledged.push_back(propose_async(log(alone), "never acknowledged"));
    const auto has_all = [&] { return log(alone).status().last_index >= before + 40; };
    return eventually([&] { return has_all() || leader() != alone; }) && has_all();
  };
  // A leader without the others soon steps down, on a busy machine before it has all entries.
  while (!lead_alone()) {
    for (const NodeNumber id : others)
      start(id);
  }
  stop(alone);
  for (const NodeNumber id : others)
    start(id);
  ASSERT_TRUE(propose_async(log(others[0]), "acknowledged").get());
  expect_replicas_converge();
  for (const NodeNumber id : others)
    stop(id);
  const auto shorter = Log::read_last_entry_id(nodes[others[0]].options);
  const auto longer = Log::read_last_entry_id(nodes[alone].options);
  ASSERT_TRUE(shorter && longer);
  EXPECT_LT(shorter->index, longer->index);
  EXPECT_GT(*shorter, *longer);
}

TEST_F(ClusterTest, EndOfTheLogIsReportedOnlyToItsOwnNode) {
  configure_cluster(3);
  start_all();
  expect_replicas_converge();
  stop(2);
  Options options = nodes[2].options;
  options.node_id = 1;
  const auto rejected = Log::read_last_entry_id(options);
  ASSERT_FALSE(rejected);
  EXPECT_EQ(rejected.error().code, Code::conflict);
}

}  // namespace
}  // namespace cc::consensus
