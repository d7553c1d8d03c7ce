#include "store/consensus/early_election_timer.h"

#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::consensus {
namespace {

using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr SteadyTime kBegin{std::chrono::hours(1)};

MemberList make_members(std::initializer_list<MemberId> voters, std::initializer_list<MemberId> observers = {}) {
  MemberList members;
  for (const MemberId id : voters)
    members.items.push_back({.member_id = id, .type = MemberType::voter});
  for (const MemberId id : observers)
    members.items.push_back({.member_id = id, .type = MemberType::observer});
  return members;
}

EarlyElectionTimer election(const MemberList& members, MemberId self, MemberId leader) {
  Options options;
  options.election_timeout = milliseconds(1000);
  options.heartbeat_interval = milliseconds(100);
  return {members, self, leader, options, kBegin};
}

// Times in milliseconds after the leader has ended, checked every 50 ms.
std::vector<int> stands_at(EarlyElectionTimer election, bool candidate = false) {
  std::vector<int> all;
  for (int at = 0; at < 1500; at += 50)
    if (election.should_campaign(kBegin + milliseconds(at), candidate)) all.push_back(at);
  return all;
}

TEST(EarlyElection, LetsTheRemainingVotersTakeTurns) {
  const MemberList members = make_members({7, 3, 5});
  EXPECT_THAT(stands_at(election(members, 3, 5)), ElementsAre(0, 50, 200, 250, 400, 450, 600, 650, 800, 850));
  EXPECT_THAT(stands_at(election(members, 7, 5)), ElementsAre(100, 150, 300, 350, 500, 550, 700, 750, 900, 950));
}

TEST(EarlyElection, KeepsACandidateWaitingForVotesInItsTurn) {
  EXPECT_THAT(stands_at(election(make_members({3, 5, 7}), 3, 5), true), ElementsAre(0, 200, 400, 600, 800));
}

TEST(EarlyElection, NeverStartsOnANodeWithoutAVote) {
  const MemberList members = make_members({3, 5, 7}, {1});
  EXPECT_THAT(stands_at(election(members, 1, 5)), IsEmpty());
  EXPECT_THAT(stands_at(election(members, 3, 5)).front(), 0) << "and does not replace another node";
}

TEST(EarlyElection, EndsAfterAnElectionTimeout) {
  const EarlyElectionTimer early = election(make_members({3, 5, 7}), 3, 5);
  EXPECT_FALSE(early.is_expired(kBegin + milliseconds(999)));
  EXPECT_TRUE(early.is_expired(kBegin + milliseconds(1000)));
}

}  // namespace
}  // namespace cc::consensus
