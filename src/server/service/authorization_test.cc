#include "server/service/authorization.h"

#include <utility>

#include <gmock/gmock.h>

#include "server/service/propose.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

using testing::HasSubstr;

TEST(Authorize, AllowsPermittedRequestsAndRecordsRefusedOnes) {
  TestNode node;
  node.create_user("vera", {{.role = Role::viewer, .scope = {.environment = "dev"}}});
  const RequestContext vera = node.make_context(node.make_bearer_token("vera"));
  EXPECT_TRUE(authorize(node.services(), vera, Permission::read, AuditAction::config_read, "dev/a/b/c", "dev", "a"));
  const auto refused =
      authorize(node.services(), vera, Permission::publish, AuditAction::config_publish, "dev/a/b/c", "dev", "a");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::permission_denied);

  const auto records = node.audit_records({.outcome = "permission_denied"});
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records[0].actor, "vera");
  EXPECT_EQ(records[0].action, "config.publish");
  EXPECT_EQ(records[0].target, "dev/a/b/c");
  EXPECT_EQ(records[0].request_id, vera.request_id);
  EXPECT_EQ(records[0].revision, 0u);
}

TEST(Authorize, AsksAnonymousCallersToLogIn) {
  TestNode node;
  const auto refused =
      authorize(node.services(), node.anonymous_context(), Permission::read, AuditAction::config_read, "dev/a/b/c");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unauthenticated);
}

TEST(Authorize, RecordsInvalidTextSafely) {
  TestNode node;
  EXPECT_FALSE(authorize(node.services(), node.anonymous_context(), Permission::read, AuditAction::config_read, "\xff",
                         "\xff", "\xff"));
  ASSERT_EQ(node.audit_records({.action = "config.read"}).size(), 1u);
  log::Command command;
  command.mutable_put_environment()->set_name("test");
  EXPECT_TRUE(node.run(propose(node.services(), node.admin_context(), std::move(command))));
}

TEST(Authorize, RefusesAListOnlyIfTheCallerMaySeeNothing) {
  TestNode node;
  node.create_user("vera", {{.role = Role::viewer, .scope = {.environment = "dev", .application = "shop"}}});
  const RequestContext vera = node.make_context(node.make_bearer_token("vera"));
  EXPECT_TRUE(authorize_in_any_scope(node.services(), vera, Permission::read, AuditAction::config_list));
  EXPECT_TRUE(authorize_in_any_scope(node.services(), vera, Permission::read, AuditAction::config_list, "dev"));
  EXPECT_FALSE(authorize_in_any_scope(node.services(), vera, Permission::read, AuditAction::config_list, "prod"));
  EXPECT_FALSE(authorize_in_any_scope(node.services(), vera, Permission::edit_draft, AuditAction::draft_list));
}

}  // namespace
}  // namespace cc::service
