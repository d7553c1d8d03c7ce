#include "store/consensus/membership/peer_trust.h"

#include <gtest/gtest.h>

namespace cc::consensus {
namespace {

struct PeerTrustTest : testing::Test {
  Options options;
  PeerTrust trust{options, 10};
  const MemberList members{{{.member_id = 10, .node_id = 1},
                            {.member_id = 20, .node_id = 2},
                            {.member_id = 30, .type = MemberType::joining, .node_id = 3},
                            {.member_id = 40, .type = MemberType::observer, .node_id = 4}}};
};

TEST_F(PeerTrustTest, TrustsVotersAndJoiningMembersOnly) {
  options.initial_peers = {{.id = 1}, {.id = 4}, {.id = 5}};
  EXPECT_TRUE(trust.is_trusted_voter(2, members, 7));
  EXPECT_TRUE(trust.is_trusted_voter(3, members, 7));
  EXPECT_FALSE(trust.is_trusted_voter(4, members, 7));
  EXPECT_FALSE(trust.is_trusted_voter(5, members, 7)) << "a removed node";
}

TEST_F(PeerTrustTest, TakesANewerListOfAVoter) {
  trust.on_voter_list(4, {.membership_log_index = 8, .nodes = {4}});
  trust.on_voter_list(2, {.membership_log_index = 6, .nodes = {4}});
  EXPECT_FALSE(trust.is_trusted_voter(4, members, 7));
  trust.on_voter_list(2, {.membership_log_index = 8, .nodes = {4}});
  EXPECT_TRUE(trust.is_trusted_voter(4, members, 7));
  EXPECT_FALSE(trust.is_trusted_voter(4, members, 9));
}

TEST_F(PeerTrustTest, NeverTrustsTheCertificateOfAnObserver) {
  trust.set_observer_only(3, true);
  trust.on_voter_list(2, {.membership_log_index = 8, .nodes = {2, 3}});
  trust.on_voter_list(3, {.membership_log_index = 8, .nodes = {4}});
  EXPECT_FALSE(trust.is_trusted_voter(3, members, 7)) << "it was promoted before it connected";
  EXPECT_FALSE(trust.is_trusted_voter(4, members, 7)) << "it cannot vouch for another observer";
  trust.set_observer_only(3, false);
  EXPECT_TRUE(trust.is_trusted_voter(3, members, 7));
}

TEST_F(PeerTrustTest, NewNodeTrustsItsPeersAndTheVotersThatTheyName) {
  EXPECT_TRUE(trust.is_trusted_voter(4, {}, 0)) << "without raft.peers";
  options.initial_peers = {{.id = 1}, {.id = 2}};
  trust.on_voter_list(2, {.membership_log_index = 8, .nodes = {2, 3}});
  EXPECT_TRUE(trust.is_trusted_voter(2, {}, 0));
  EXPECT_TRUE(trust.is_trusted_voter(3, {}, 0));
  EXPECT_FALSE(trust.is_trusted_voter(4, {}, 0));
}

}  // namespace
}  // namespace cc::consensus
