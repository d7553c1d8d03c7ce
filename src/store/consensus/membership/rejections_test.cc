// Tests when a node stops because other nodes reject it, and when it does not.
#include "store/consensus/membership/rejections.h"

#include <gtest/gtest.h>

#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

const Peer kSelf{.id = 1, .address = "a:1"}, kSecond{.id = 2, .address = "b:1"}, kThird{.id = 3, .address = "c:1"};
const Error kConflict{Code::conflict, "another group"};

class RejectionsTest : public testing::Test {
 protected:
  void refuse_twice(const Peer& by, const Error& why = kConflict) {
    refusals.refused(by, why);
    refusals.refused(by, why);
  }
  Rejections refusals;
};

TEST_F(RejectionsTest, NeedAMajorityOfThreeNodes) {
  refusals.set_peers({kSelf, kSecond, kThird}, 1);
  EXPECT_FALSE(refusals.majority_rejects(false));
  refuse_twice(kSecond);
  EXPECT_FALSE(refusals.majority_rejects(false)) << "the second may be the one that is wrong";
  refuse_twice(kThird);
  EXPECT_TRUE(refusals.majority_rejects(false));
}

TEST_F(RejectionsTest, MustRepeatBecauseTheFirstMayConcernAnEarlierProcess) {
  refusals.set_peers({kSelf, kSecond, kThird}, 1);
  refusals.refused(kSecond, kConflict);
  refusals.refused(kThird, kConflict);
  EXPECT_FALSE(refusals.majority_rejects(false));
  refusals.heard(2);
  refusals.refused(kSecond, kConflict);
  refusals.refused(kThird, kConflict);
  EXPECT_FALSE(refusals.majority_rejects(false)) << "the second has spoken with this node since";
}

TEST_F(RejectionsTest, NeedAMajorityOfTwoNodes) {
  refusals.set_peers({kSelf, kSecond}, 1);
  refuse_twice(kSecond);
  EXPECT_FALSE(refusals.majority_rejects(false)) << "either of the two may be the one that is wrong";
  EXPECT_TRUE(refusals.majority_rejects(true)) << "there is nothing to lose here";
}

TEST_F(RejectionsTest, IgnoreUnknownNodes) {
  refusals.set_peers({kSelf, kSecond, kThird}, 1);
  refuse_twice({.id = 2, .address = "elsewhere:1"});
  refuse_twice({.id = 3, .address = "elsewhere:2"});
  refuse_twice({.id = 4, .address = "d:1"});
  EXPECT_FALSE(refusals.majority_rejects(true));
}

TEST_F(RejectionsTest, OfTheLeaderCountAsAMajority) {
  refusals.set_peers({kSelf, kSecond, kThird}, 1);
  const Error replaced{Code::not_found, "another data folder took the place of this one"};
  refusals.refused(kSecond, replaced);
  refusals.heard(2);
  EXPECT_FALSE(refusals.majority_rejects(false));
  refusals.refused(kThird, replaced);
  EXPECT_TRUE(refusals.majority_rejects(false)) << "the next one that leads says the same";
}

TEST_F(RejectionsTest, DoNotCountAnotherNodeAtAnAddress) {
  refusals.set_peers({kSelf, kSecond, kThird}, 1);
  for (int attempt = 0; attempt < 3; ++attempt)
    refusals.refused(kSecond, errors::OtherNodeAtAddress{.address = kSecond.address, .found = "3", .expected = "2"});
  EXPECT_FALSE(refusals.majority_rejects(true));
}

TEST_F(RejectionsTest, CountOnlyConflicts) {
  refusals.set_peers({kSelf, kSecond, kThird}, 1);
  for (const Code code : {Code::permission_denied, Code::invalid_argument, Code::unavailable}) {
    refuse_twice(kSecond, {code, "no"});
    refuse_twice(kThird, {code, "no"});
  }
  EXPECT_FALSE(refusals.majority_rejects(true));
}

TEST_F(RejectionsTest, DoNotConcernASingleNode) {
  refusals.set_peers({kSelf}, 1);
  refuse_twice(kSelf);
  EXPECT_FALSE(refusals.majority_rejects(true));
  EXPECT_FALSE(refusals.majority_rejects(false));
}

}  // namespace
}  // namespace cc::consensus
