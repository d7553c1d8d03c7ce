#include "server/node/admission.h"

#include <gtest/gtest.h>

namespace cc::node {
namespace {

// The reason of the refusal; empty if the node is added.
std::string refusal_of(const std::string& name, consensus::Membership as, bool may_vote = true,
                       std::size_t members = 3) {
  const auto change =
      admit({.voters = "cc-[0-9], cc-[0-9][0-9]", .observers = "paris-*"},
            {.id = NodeId::of(name), .address = "host:7848", .membership = as, .may_vote = may_vote}, members);
  return change ? "" : std::string(change.error().reason);
}

TEST(Admission, AddsOnlyNodesThatTheSettingOfTheirKindNames) {
  using enum consensus::Membership;
  EXPECT_EQ(refusal_of("cc-12", voter), "");
  EXPECT_EQ(refusal_of("paris-0", observer, false), "");
  EXPECT_EQ(refusal_of("paris-0", voter), "node_not_admitted");
  EXPECT_EQ(refusal_of("cc-1", observer), "node_not_admitted");
  EXPECT_EQ(refusal_of("cc-1x", voter), "node_not_admitted");
}

TEST(Admission, GivesNoVoteToTheCertificateOfAnObserver) {
  EXPECT_EQ(refusal_of("cc-3", consensus::Membership::voter, false), "certificate_of_observer_cannot_vote");
}

TEST(Admission, LimitsTheNumberOfMembers) {
  EXPECT_EQ(refusal_of("paris-0", consensus::Membership::observer, true, 256), "too_many_members_to_admit");
}

}  // namespace
}  // namespace cc::node
