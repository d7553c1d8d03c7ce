#include "server/service/cluster/membership.h"

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

using GroupChange = consensus::MembershipChange;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
using Kind = GroupChange::Kind;

class MembershipTest : public testing::Test {
 protected:
  Result<> change(GroupChange change) {
    return node.run(change_membership(node.services(), node.admin_context(), std::move(change)));
  }
  void pretend_member(NodeId id, const std::string& address, consensus::MemberType membership) {
    node.cluster().status_hook = [=](consensus::Status& status) {
      status.members.push_back({.id = id, .address = address, .type = membership});
    };
  }
  TestNode node;
};

TEST_F(MembershipTest, ForwardsChangesToTheGroupAndTheAuditLog) {
  ASSERT_TRUE(change({.kind = Kind::add_voter, .node_id = 4, .address = "10.0.0.4:7848"}));
  ASSERT_TRUE(change({.kind = Kind::transfer_leadership}));
  ASSERT_THAT(node.cluster().membership_changes, SizeIs(2));
  EXPECT_EQ(node.cluster().membership_changes[0].kind, Kind::add_voter);
  EXPECT_EQ(node.cluster().membership_changes[0].node_id, 4);
  EXPECT_EQ(node.cluster().membership_changes[0].address, "10.0.0.4:7848");
  const auto records = node.audit_records({.action = "node.add"});
  ASSERT_THAT(records, SizeIs(1));
  EXPECT_EQ(records[0].actor, "admin");
  EXPECT_EQ(records[0].target, "node 4 at 10.0.0.4:7848");
  EXPECT_EQ(records[0].outcome, "done");
  EXPECT_EQ(node.audit_records({.action = "node.transfer"}).at(0).target, "any node");
}

TEST_F(MembershipTest, RequiresThePermissionToOperate) {
  node.create_user("vera", {{.role = Role::developer, .scope = {}}});
  node.create_user("olga", {{.role = Role::operator_, .scope = {}}});
  const auto refused = node.run(change_membership(node.services(), node.make_context(node.make_bearer_token("vera")),
                                                  {.kind = Kind::remove, .node_id = 1}));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::permission_denied);
  EXPECT_THAT(node.cluster().membership_changes, IsEmpty());
  EXPECT_EQ(node.audit_records({.action = "node.remove"}).at(0).outcome, "permission_denied");
  EXPECT_TRUE(node.run(change_membership(node.services(), node.make_context(node.make_bearer_token("olga")),
                                         {.kind = Kind::remove, .node_id = 1})));
}

TEST_F(MembershipTest, RejectsInvalidChangesWithTheCorrectForm) {
  for (const std::string address : {"", "10.0.0.4", "10.0.0.4:", ":7848", "10.0.0.4:0", "10.0.0.4:70000", "a:b"}) {
    const auto refused = change({.kind = Kind::add_voter, .node_id = 4, .address = address});
    ASSERT_FALSE(refused) << address;
    EXPECT_EQ(refused.error().code, Code::invalid_argument);
    EXPECT_THAT(refused.error().message, HasSubstr("host:port"));
  }
  EXPECT_EQ(change({.kind = Kind::promote, .node_id = 0}).error().code, Code::invalid_argument);
  EXPECT_THAT(node.cluster().membership_changes, IsEmpty());
}

TEST_F(MembershipTest, ReturnsAndRecordsRejectionsOfTheGroup) {
  node.cluster().on_membership_change = [](const GroupChange&) {
    return fail(Code::invalid_argument, "it has no vote");
  };
  const auto refused = change({.kind = Kind::promote, .node_id = 2});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::invalid_argument);
  EXPECT_EQ(node.audit_records({.action = "node.promote"}).at(0).message, "it has no vote");
}

TEST_F(MembershipTest, IsIdempotent) {
  node.cluster().on_membership_change = [](const GroupChange&) { return fail(Code::already_exists, "it is"); };
  pretend_member(4, "10.0.0.4:7848", consensus::MemberType::joining);
  EXPECT_TRUE(change({.kind = Kind::add_voter, .node_id = 4, .address = "10.0.0.4:7848"}));
  EXPECT_FALSE(change({.kind = Kind::add_voter, .node_id = 4, .address = "10.0.0.5:7848"}))
      << "the address of another node";
  EXPECT_FALSE(change({.kind = Kind::add_observer, .node_id = 4, .address = "10.0.0.4:7848"}));
  EXPECT_FALSE(change({.kind = Kind::promote, .node_id = 4})) << "it does not vote yet";
  EXPECT_FALSE(change({.kind = Kind::remove, .node_id = 4}));
  pretend_member(4, "10.0.0.4:7848", consensus::MemberType::observer);
  EXPECT_TRUE(change({.kind = Kind::demote, .node_id = 4}));
}

TEST_F(MembershipTest, ReportsThatAnUnansweredChangeMayContinue) {
  node.cluster().on_membership_change = [](const GroupChange&) {
    return fail(Code::unavailable, "there is no leader");
  };
  const auto unknown = change({.kind = Kind::remove, .node_id = 4});
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error().code, Code::unavailable);
  EXPECT_THAT(unknown.error(), HasReason("membership_change_may_complete"));
}

}  // namespace
}  // namespace cc::service
