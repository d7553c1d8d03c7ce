#include "store/consensus/state_hash_checker.h"

#include <map>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::consensus {
namespace {

class StateHashCheckerTest : public testing::Test {
 protected:
  // Members 1, 2, …, each with this hash at entry 1.
  void start(const std::vector<std::uint64_t>& hashes) {
    for (const std::uint64_t hash : hashes) {
      const MemberId id = members_.items.size() + 1;
      members_.items.push_back({.member_id = id, .node_id = NodeId(static_cast<int>(id))});
      nodes_[id].reset({.index = 1, .hash = hash});
    }
  }
  void apply(MemberId id, Index from, Index to, std::uint64_t hash) {
    for (Index index = from; index <= to; ++index)
      nodes_[id].record_applied({.index = index, .hash = hash + index});
  }
  void exchange_reports() {
    for (auto& [from, sender] : nodes_) {
      const StateHashReport report = sender.compare_with_peers(members_, from).report;
      for (auto& [to, receiver] : nodes_) {
        if (to != from) receiver.on_report(from, report);
      }
    }
  }
  std::vector<MemberId> outvoted() {
    for (int round = 0; round < 3; ++round)
      exchange_reports();
    std::vector<MemberId> found;
    for (auto& [id, node] : nodes_) {
      if (node.compare_with_peers(members_, id).diverged_index != 0) found.push_back(id);
    }
    return found;
  }
  std::size_t differing_from(MemberId id) {
    return nodes_[id].compare_with_peers(members_, id).diverged_members.size();
  }

  MemberList members_;
  std::map<MemberId, StateHashChecker> nodes_;
};

TEST_F(StateHashCheckerTest, AreEqualAtDifferentEntries) {
  start({7, 7, 7});
  apply(1, 2, 30, 0);
  apply(2, 2, 20, 0);
  EXPECT_THAT(outvoted(), testing::IsEmpty());
  EXPECT_EQ(differing_from(1), 0u);
}

TEST_F(StateHashCheckerTest, OutvoteANodeThatIsAhead) {
  start({7, 7, 7});
  apply(1, 2, 30, 1000);
  apply(2, 2, 20, 0);
  apply(3, 2, 10, 0);
  EXPECT_THAT(outvoted(), testing::ElementsAre(1u));
}

TEST_F(StateHashCheckerTest, OutvoteANodeThatIsAlwaysFarBehind) {
  constexpr Index kFar = 2 * StateHashChecker::kMaxRetainedHashes;
  start({7, 7, 7});
  for (const MemberId id : {1u, 2u})
    apply(id, 2, kFar, 0);
  exchange_reports();
  apply(3, 2, 10, 1000);
  EXPECT_THAT(outvoted(), testing::IsEmpty());
  for (const MemberId id : {1u, 2u})
    apply(id, kFar + 1, 2 * kFar, 0);
  exchange_reports();
  apply(3, 11, kFar, 1000);
  EXPECT_THAT(outvoted(), testing::ElementsAre(3u));
}

TEST_F(StateHashCheckerTest, OutvoteNoNodeIfAllDiffer) {
  start({7, 8, 9});
  EXPECT_THAT(outvoted(), testing::IsEmpty());
  EXPECT_EQ(differing_from(1), 2u);
}

TEST_F(StateHashCheckerTest, OutvoteNoNodeOfTwoEqualHalves) {
  start({7, 7, 8, 8});
  EXPECT_THAT(outvoted(), testing::IsEmpty());
}

TEST_F(StateHashCheckerTest, CountOnlyVotersForTheMajority) {
  start({7, 8, 8});
  members_.items[1].type = members_.items[2].type = MemberType::observer;
  EXPECT_THAT(outvoted(), testing::ElementsAre(2u, 3u));
}

TEST_F(StateHashCheckerTest, AgreeAgainAfterTheStateWasFetched) {
  start({7, 7, 8});
  EXPECT_THAT(outvoted(), testing::ElementsAre(3u));
  EXPECT_EQ(differing_from(1), 1u);
  nodes_[3].reset({.index = 1, .hash = 7});
  EXPECT_THAT(outvoted(), testing::IsEmpty());
  EXPECT_EQ(differing_from(1), 0u);
}

}  // namespace
}  // namespace cc::consensus
