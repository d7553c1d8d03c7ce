#include "server/node/admission.h"

#include <gtest/gtest.h>

namespace cc::node {
namespace {

// The reason of the refusal; empty if the node is added.
std::string rejection_reason(const std::string& name, consensus::MemberType membership, bool can_vote = true,
                             std::size_t members = 3) {
  const auto change = evaluate_join_request(
      {.voter_patterns = "cc-[0-9], cc-[0-9][0-9]", .observer_patterns = "paris-*"},
      {.id = NodeId::from_unchecked(name), .address = "host:7848", .member_type = membership, .can_vote = can_vote},
      members);
  return change ? "" : std::string(change.error().reason);
}

TEST(Admission, AddsOnlyNodesThatTheSettingOfTheirKindNames) {
  using enum consensus::MemberType;
  EXPECT_EQ(rejection_reason("cc-12", voter), "");
  EXPECT_EQ(rejection_reason("paris-0", observer, false), "");
  EXPECT_EQ(rejection_reason("paris-0", voter), "node_not_admitted");
  EXPECT_EQ(rejection_reason("cc-1", observer), "node_not_admitted");
  EXPECT_EQ(rejection_reason("cc-1x", voter), "node_not_admitted");
}

TEST(Admission, GivesNoVoteToTheCertificateOfAnObserver) {
  EXPECT_EQ(rejection_reason("cc-3", consensus::MemberType::voter, false), "certificate_of_observer_cannot_vote");
}

TEST(Admission, LimitsTheNumberOfMembers) {
  EXPECT_EQ(rejection_reason("paris-0", consensus::MemberType::observer, true, 256), "too_many_members_to_admit");
}

}  // namespace
}  // namespace cc::node
