#include "server/service/access/access_keys.h"

#include <gmock/gmock.h>

#include "server/service/scopes/rule_updates.h"
#include "server/service/test_node.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class AccessKeysTest : public testing::Test {
 protected:
  Result<contract::CreateAccessKeyResponse> create(const RequestContext& ctx,
                                                   contract::CreateAccessKeyRequest request) {
    return node.run(create_access_key(node.services(), ctx, std::move(request)));
  }
  Result<identity::CallerPtr> authenticate(const contract::CreateAccessKeyResponse& key,
                                           std::string_view address = "10.0.0.1") {
    return node.services().user_directory->authenticate("Bearer " + key.token, address, node.clock().wall_time());
  }
  TestNode node;
};

TEST_F(AccessKeysTest, LetsANewKeyReadItsApplicationImmediately) {
  const contract::CreateAccessKeyResponse created =
      create(node.admin_context(), {.applications = {"shop"}, .description = "for tests"}).value();
  EXPECT_THAT(created.key.applications, ElementsAre("shop"));
  EXPECT_EQ(created.key.description, "for tests");
  EXPECT_EQ(created.key.created_by, "admin");
  const auto caller = authenticate(created).value();
  EXPECT_TRUE(caller->has_permission(Permission::read, "dev", "shop"));
  EXPECT_FALSE(caller->has_permission(Permission::read, "dev", "ledger"));
  EXPECT_FALSE(caller->has_permission(Permission::publish, "dev", "shop"));
}

// A node of release 2.0.0 would ignore the rules, and take the key for a person who administers.
TEST_F(AccessKeysTest, AdminKeysAndTheirRulesWaitForAllNodesToBeUpgraded) {
  const contract::CreateAccessKeyRequest request{.expires_at = node.clock().wall_time() + 1h, .role = Role::admin};
  const std::vector<EnvironmentUpdate> updates{{.name = "prod", .declared_applications_only = true},
                                               {.name = "prod", .allow_quick_rollback = true}};
  for (const std::uint32_t version : {state::kCommandVersion21 - 1, state::kCommandVersion21}) {
    node.services().command_version = version;
    const bool is_upgraded = version == state::kCommandVersion21;
    for (const EnvironmentUpdate& update : updates)
      EXPECT_EQ(plan_rule_update(node.services(), {.values = update}, {}).has_value(), is_upgraded);
    EXPECT_EQ(create(node.admin_context(), request).has_value(), is_upgraded);
  }
}

TEST_F(AccessKeysTest, LetsAKeyReadSeveralApplicationsWithTheirSecrets) {
  const contract::CreateAccessKeyResponse created =
      create(node.admin_context(), {.applications = {"shop", "dubbo", "shop"}}).value();
  EXPECT_THAT(created.key.applications, ElementsAre("dubbo", "shop"));
  const auto caller = authenticate(created).value();
  EXPECT_TRUE(caller->has_permission(Permission::reveal, "dev", "shop"));
  EXPECT_TRUE(caller->has_permission(Permission::reveal, "dev", "dubbo"));
  EXPECT_FALSE(caller->has_permission(Permission::read, "dev", "ledger"));
}

TEST_F(AccessKeysTest, LetsAKeyReadAWholeEnvironmentWithoutSecrets) {
  const auto caller =
      authenticate(create(node.admin_context(), {.environment = "prod", .can_read_secrets = false}).value()).value();
  EXPECT_TRUE(caller->has_permission(Permission::read, "prod", "any"));
  EXPECT_FALSE(caller->has_permission(Permission::read, "dev", "any"));
  EXPECT_FALSE(caller->has_permission_anywhere(Permission::edit_draft));
  EXPECT_THAT(caller->require_permission(Permission::reveal, "prod", "any").error().message, HasSubstr("--no-secrets"));
}

TEST_F(AccessKeysTest, RequiresThePermissionForEveryApplicationOfAKey) {
  const contract::CreateAccessKeyResponse both =
      create(node.admin_context(), {.applications = {"shop", "ledger"}}).value();
  node.create_user("ann", {{.role = Role::admin, .scope = {.application = "shop"}}});
  const std::string ann = node.make_bearer_token("ann");
  EXPECT_EQ(create(node.make_context(ann), {.applications = {"shop", "zoo"}}).error().code, Code::permission_denied);
  EXPECT_EQ(create(node.make_context(ann), {.environment = "prod"}).error().code, Code::permission_denied);
  EXPECT_TRUE(list_access_keys(node.services(), node.make_context(ann), {}).value().items.empty());
  EXPECT_EQ(node.run(revoke_access_key(node.services(), node.make_context(ann), both.key.id)).error().code,
            Code::permission_denied);
}

TEST_F(AccessKeysTest, AppliesTheLimitsOfAKey) {
  const contract::CreateAccessKeyResponse created =
      create(node.admin_context(), {.applications = {"shop"},
                                    .environment = "prod",
                                    .description = {},
                                    .allowed_ips = {"10.0.0.0/8", "fd00::/8"},
                                    .expires_at = node.clock().wall_time() + 1h})
          .value();
  EXPECT_TRUE(authenticate(created, "10.1.2.3").value()->has_permission(Permission::read, "prod", "shop"));
  EXPECT_FALSE(authenticate(created, "10.1.2.3").value()->has_permission(Permission::read, "dev", "shop"));
  EXPECT_FALSE(authenticate(created, "192.168.0.1"));
  node.clock().advance(1h);
  EXPECT_FALSE(authenticate(created, "10.1.2.3"));
}

TEST_F(AccessKeysTest, CreatesOneKeyForARepeatedRequestAndShowsItAgain) {
  const RequestContext ctx = node.admin_context();
  const contract::CreateAccessKeyResponse first = create(ctx, {.applications = {"shop"}}).value();
  const contract::CreateAccessKeyResponse second = create(ctx, {.applications = {"shop"}}).value();
  EXPECT_TRUE(second.replayed);
  EXPECT_EQ(second.token, first.token);
  EXPECT_EQ(node.services().user_directory->access_keys().size(), 1u);
  EXPECT_NE(create(node.admin_context(), {.applications = {"shop"}}).value().token, first.token);

  node.create_user("bob", {{.role = Role::admin, .scope = {}}});
  RequestContext other = node.make_context(node.make_bearer_token("bob"));
  other.idempotency_key = ctx.idempotency_key;
  EXPECT_NE(create(other, {.applications = {"shop"}}).value().token, first.token)
      << "another's id is not a key to the key";
}

TEST_F(AccessKeysTest, RejectsARepeatedRequestIfItsKeyIsGone) {
  const RequestContext ctx = node.admin_context();
  ASSERT_TRUE(create(ctx, {.applications = {"shop"}}));
  const auto before = node.services().user_directory;
  replace_user_directory(
      node.services(), std::make_shared<identity::UserDirectory>(
                           identity::UserDirectory::Snapshot{.users = {before->users().begin(), before->users().end()}},
                           before->auth_policy()));
  const auto repeated = create(ctx, {.applications = {"shop"}});
  ASSERT_FALSE(repeated);
  EXPECT_EQ(repeated.error().code, Code::conflict);
}

TEST_F(AccessKeysTest, CreatesUnpredictableKeys) {
  const RequestContext ctx = node.admin_context();
  const contract::CreateAccessKeyResponse created = create(ctx, {.applications = {"shop"}}).value();
  TestNode same;  // another node with the same secrets
  RequestContext again = same.admin_context();
  again.request_id = ctx.request_id;
  again.idempotency_key = ctx.idempotency_key;
  const auto other = same.run(create_access_key(same.services(), again, {.applications = {"shop"}})).value();
  EXPECT_NE(other.key.id, created.key.id);
  EXPECT_NE(other.token, created.token);
}

TEST_F(AccessKeysTest, RejectsInvalidKeys) {
  const std::vector<contract::CreateAccessKeyRequest> bad = {
      {},
      {.applications = {""}},
      {.applications = {"shop"}, .role = Role::publisher, .can_read_secrets = true},
      {.applications = {"a/b"}},
      {.applications = {"shop"}, .environment = "a/b"},
      {.applications = {"shop"}, .description = std::string(5000, 'x')},
      {.applications = {"shop"}, .allowed_ips = {"10.0.0.7/8"}},
      {.applications = {"shop"}, .allowed_ips = std::vector<std::string>(101, "::1")},
      {.applications = {"shop"}, .expires_at = node.clock().wall_time()}};
  for (const contract::CreateAccessKeyRequest& request : bad)
    EXPECT_EQ(create(node.admin_context(), request).error().code, Code::invalid_argument);
  EXPECT_EQ(create(node.admin_context(), {.applications = {"shop"}, .environment = "pord"}).error().code,
            Code::not_found);
  EXPECT_TRUE(node.services().user_directory->access_keys().empty());
}

TEST_F(AccessKeysTest, RejectsARevokedKeyButListsIt) {
  const contract::CreateAccessKeyResponse created = create(node.admin_context(), {.applications = {"shop"}}).value();
  EXPECT_TRUE(
      node.run(revoke_access_key(node.services(), node.admin_context(), created.key.id)).value().item.key.revoked);
  EXPECT_FALSE(authenticate(created));
  EXPECT_TRUE(node.run(revoke_access_key(node.services(), node.admin_context(), created.key.id)));
  const auto listed = list_access_keys(node.services(), node.admin_context(), {}).value();
  ASSERT_EQ(listed.items.size(), 1u);
  EXPECT_TRUE(listed.items.front().revoked);
  EXPECT_EQ(node.run(revoke_access_key(node.services(), node.admin_context(), "ck_none")).error().code,
            Code::not_found);
}

TEST_F(AccessKeysTest, RequiresPermissionToManageKeys) {
  const contract::CreateAccessKeyResponse shop = create(node.admin_context(), {.applications = {"shop"}}).value();
  const contract::CreateAccessKeyResponse ledger = create(node.admin_context(), {.applications = {"ledger"}}).value();
  node.create_user("ann", {{.role = Role::admin, .scope = {.application = "shop"}}});
  node.create_user("bob", {{.role = Role::publisher, .scope = {}}});
  const std::string ann = node.make_bearer_token("ann"), bob = node.make_bearer_token("bob");

  const auto seen = list_access_keys(node.services(), node.make_context(ann), {}).value();
  ASSERT_EQ(seen.items.size(), 1u);
  EXPECT_EQ(seen.items.front().id, shop.key.id);
  EXPECT_TRUE(create(node.make_context(ann), {.applications = {"shop"}}));
  EXPECT_EQ(create(node.make_context(ann), {.applications = {"ledger"}}).error().code, Code::permission_denied);
  EXPECT_EQ(node.run(revoke_access_key(node.services(), node.make_context(ann), ledger.key.id)).error().code,
            Code::permission_denied);
  EXPECT_EQ(node.run(revoke_access_key(node.services(), node.make_context(ann), "ck_none")).error().code,
            Code::permission_denied)
      << "who may not revoke a key is not told which there are";
  EXPECT_TRUE(node.run(revoke_access_key(node.services(), node.make_context(ann), shop.key.id)));

  EXPECT_EQ(list_access_keys(node.services(), node.make_context(bob), {}).error().code, Code::permission_denied);
  EXPECT_EQ(create(node.make_context(bob), {.applications = {"shop"}}).error().code, Code::permission_denied);
}

TEST_F(AccessKeysTest, KeepsKeysOutOfAuditRecords) {
  const contract::CreateAccessKeyResponse created = create(node.admin_context(), {.applications = {"shop"}}).value();
  const std::string secret = created.token.substr(created.key.id.size() + 1);
  const auto records = node.audit_records({.action = "key.create"});
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records.front().target, created.key.id);
  EXPECT_THAT(records.front().after_json, HasSubstr("shop"));
  EXPECT_THAT(records.front().after_json, Not(HasSubstr(secret)));
  EXPECT_THAT(records.front().after_json, Not(HasSubstr(created.key.secret_hash)));
}

}  // namespace
}  // namespace cc::service
