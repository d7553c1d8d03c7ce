// Recovery after the loss of a majority: finds the stopped node with the newest entries, and continues with it alone.
#include <fmt/format.h>

#include "store/consensus/group_fixture.h"

namespace cc::consensus {
namespace {

TEST_F(GroupTest, LastNodeContinuesAlone) {
  found(3);
  start_all();
  propose_many(log(wait_for_leader()), 0, 100);
  expect_agreement();
  for (Number id = 1; id <= 3; ++id)
    stop(id);
  const auto end = Log::last_entry_on_disk(nodes[2].options);
  ASSERT_TRUE(end) << end.error().message;
  EXPECT_GE(end->index, 101u);
  EXPECT_GE(end->term, 1u);
  const auto recovered = Log::recover(nodes[2].options);
  ASSERT_TRUE(recovered) << recovered.error().message;
  EXPECT_EQ(*recovered, *end);
  start(2);
  EXPECT_TRUE(eventually([&] { return leader() == 2; }));
  ASSERT_TRUE(ask(log(2), "alone").get());
  ASSERT_TRUE(log(2).flush());
  EXPECT_TRUE(commands(2).contains("command 99"));
}

// The node joined late, and has received no entries since.
TEST_F(GroupTest, NodeWithOnlyASnapshotContinuesAlone) {
  found(1);
  nodes[1].options.snapshot_after_entries = 10;
  nodes[1].options.trailing_entries = 1;
  start(1);
  propose_many(log(wait_for_leader()), 0, 50);
  const std::string address = free_address();
  prepare(2, address).join = true;
  start(2);
  ASSERT_TRUE(change(1, {.kind = Change::Kind::add_observer, .node = 2, .address = address}));
  expect_agreement();
  stop(1);
  stop(2);
  ASSERT_TRUE(Log::recover(nodes[2].options));
  start(2);
  EXPECT_TRUE(eventually([&] { return leader() == 2; }));
  EXPECT_TRUE(ask(log(2), "alone").get());
}

// Acknowledged commands are on a majority of the nodes. A separated leader may have more entries, but has acknowledged
// none of them.
TEST_F(GroupTest, ComparesTheTermOfTheLastEntryBeforeTheLengthOfTheLog) {
  found(3);
  start_all();
  propose_many(log(wait_for_leader()), 0, 10);
  expect_agreement();
  Number alone = 0;
  std::vector<Number> others;
  std::vector<Reply> unacknowledged;
  const auto lead_alone = [&] {
    alone = wait_for_leader();
    others.clear();
    for (Number id = 1; id <= 3; ++id)
      if (id != alone) others.push_back(id);
    const Index before = log(alone).status().last;
    for (const Number id : others)
      stop(id);
    for (int i = 0; i < 40; ++i)
      unacknowledged.push_back(ask(log(alone), "never acknowledged"));
    const auto has_all = [&] { return log(alone).status().last >= before + 40; };
    return eventually([&] { return has_all() || leader() != alone; }) && has_all();
  };
  // A leader without the others soon steps down, on a busy machine before it has all entries.
  while (!lead_alone()) {
    for (const Number id : others)
      start(id);
  }
  stop(alone);
  for (const Number id : others)
    start(id);
  ASSERT_TRUE(ask(log(others[0]), "acknowledged").get());
  expect_agreement();
  for (const Number id : others)
    stop(id);
  const auto shorter = Log::last_entry_on_disk(nodes[others[0]].options);
  const auto longer = Log::last_entry_on_disk(nodes[alone].options);
  ASSERT_TRUE(shorter && longer);
  EXPECT_LT(shorter->index, longer->index);
  EXPECT_GT(*shorter, *longer);
}

TEST_F(GroupTest, EndOfTheLogIsReportedOnlyToItsOwnNode) {
  found(3);
  start_all();
  expect_agreement();
  stop(2);
  Options options = nodes[2].options;
  options.node_id = 1;
  const auto refused = Log::last_entry_on_disk(options);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::conflict);
}

}  // namespace
}  // namespace cc::consensus
