// Tests when a node stops because other nodes reject it, and when it does not.
#include "store/consensus/membership/rejection_tracker.h"

#include <gtest/gtest.h>

#include "store/consensus/transport/errors.h"

namespace cc::consensus {
namespace {

const Peer kSelf{.id = 1, .address = "a:1"}, kSecond{.id = 2, .address = "b:1"}, kThird{.id = 3, .address = "c:1"};
const Error kConflict{Code::conflict, "another group"};

class RejectionTrackerTest : public testing::Test {
 protected:
  void reject_twice(const Peer& peer, const Error& error = kConflict) {
    refusals.record_rejection(peer, error);
    refusals.record_rejection(peer, error);
  }
  RejectionTracker refusals;
};

TEST_F(RejectionTrackerTest, NeedAMajorityOfThreeNodes) {
  refusals.set_peers({kSelf, kSecond, kThird}, 1);
  EXPECT_FALSE(refusals.is_rejected_by_majority(false));
  reject_twice(kSecond);
  EXPECT_FALSE(refusals.is_rejected_by_majority(false)) << "the second may be the one that is wrong";
  reject_twice(kThird);
  EXPECT_TRUE(refusals.is_rejected_by_majority(false));
}

TEST_F(RejectionTrackerTest, MustRepeatBecauseTheFirstMayConcernAnEarlierProcess) {
  refusals.set_peers({kSelf, kSecond, kThird}, 1);
  refusals.record_rejection(kSecond, kConflict);
  refusals.record_rejection(kThird, kConflict);
  EXPECT_FALSE(refusals.is_rejected_by_majority(false));
  refusals.record_contact(2);
  refusals.record_rejection(kSecond, kConflict);
  refusals.record_rejection(kThird, kConflict);
  EXPECT_FALSE(refusals.is_rejected_by_majority(false)) << "the second has spoken with this node since";
}

TEST_F(RejectionTrackerTest, NeedAMajorityOfTwoNodes) {
  refusals.set_peers({kSelf, kSecond}, 1);
  reject_twice(kSecond);
  EXPECT_FALSE(refusals.is_rejected_by_majority(false)) << "either of the two may be the one that is wrong";
  EXPECT_TRUE(refusals.is_rejected_by_majority(true)) << "there is nothing to lose here";
}

TEST_F(RejectionTrackerTest, IgnoreUnknownNodes) {
  refusals.set_peers({kSelf, kSecond, kThird}, 1);
  reject_twice({.id = 2, .address = "elsewhere:1"});
  reject_twice({.id = 3, .address = "elsewhere:2"});
  reject_twice({.id = 4, .address = "d:1"});
  EXPECT_FALSE(refusals.is_rejected_by_majority(true));
}

TEST_F(RejectionTrackerTest, OfTheLeaderCountAsAMajority) {
  refusals.set_peers({kSelf, kSecond, kThird}, 1);
  const Error replaced{Code::not_found, "another data folder took the place of this one"};
  refusals.record_rejection(kSecond, replaced);
  refusals.record_contact(2);
  EXPECT_FALSE(refusals.is_rejected_by_majority(false));
  refusals.record_rejection(kThird, replaced);
  EXPECT_TRUE(refusals.is_rejected_by_majority(false)) << "the next one that leads says the same";
}

TEST_F(RejectionTrackerTest, DoNotCountAnotherNodeAtAnAddress) {
  refusals.set_peers({kSelf, kSecond, kThird}, 1);
  for (int attempt = 0; attempt < 3; ++attempt)
    refusals.record_rejection(kSecond,
                              errors::OtherNodeAtAddress{.address = kSecond.address, .found = "3", .expected = "2"});
  EXPECT_FALSE(refusals.is_rejected_by_majority(true));
}

TEST_F(RejectionTrackerTest, CountOnlyConflicts) {
  refusals.set_peers({kSelf, kSecond, kThird}, 1);
  for (const Code code : {Code::permission_denied, Code::invalid_argument, Code::unavailable}) {
    reject_twice(kSecond, {code, "no"});
    reject_twice(kThird, {code, "no"});
  }
  EXPECT_FALSE(refusals.is_rejected_by_majority(true));
}

TEST_F(RejectionTrackerTest, DoNotConcernASingleNode) {
  refusals.set_peers({kSelf}, 1);
  reject_twice(kSelf);
  EXPECT_FALSE(refusals.is_rejected_by_majority(true));
  EXPECT_FALSE(refusals.is_rejected_by_majority(false));
}

}  // namespace
}  // namespace cc::consensus
