#include "server/service/access/manage_access_keys.h"

#include <gmock/gmock.h>

#include "server/service/test_node.h"

namespace cc::service {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class AccessKeysTest : public testing::Test {
 protected:
  Result<contract::CreatedKey> create(const Call& call, contract::KeyRequest request) {
    return node.run(create_key(node.context(), call, std::move(request)));
  }
  Result<identity::CallerPtr> caller_of(const contract::CreatedKey& key, std::string_view address = "10.0.0.1") {
    return node.context().directory->authenticate("Bearer " + key.text, address, node.clock().wall());
  }
  TestNode node;
};

TEST_F(AccessKeysTest, LetsANewKeyReadItsApplicationImmediately) {
  const contract::CreatedKey made =
      create(node.admin(), {.applications = {"shop"}, .description = "for tests"}).value();
  EXPECT_THAT(made.key.applications, ElementsAre("shop"));
  EXPECT_EQ(made.key.description, "for tests");
  EXPECT_EQ(made.key.created_by, "admin");
  const auto caller = caller_of(made).value();
  EXPECT_TRUE(caller->may(Permission::read, "dev", "shop"));
  EXPECT_FALSE(caller->may(Permission::read, "dev", "ledger"));
  EXPECT_FALSE(caller->may(Permission::publish, "dev", "shop"));
}

TEST_F(AccessKeysTest, LetsAKeyReadSeveralApplicationsWithTheirSecrets) {
  const contract::CreatedKey made = create(node.admin(), {.applications = {"shop", "dubbo", "shop"}}).value();
  EXPECT_THAT(made.key.applications, ElementsAre("dubbo", "shop"));
  const auto caller = caller_of(made).value();
  EXPECT_TRUE(caller->may(Permission::reveal, "dev", "shop"));
  EXPECT_TRUE(caller->may(Permission::reveal, "dev", "dubbo"));
  EXPECT_FALSE(caller->may(Permission::read, "dev", "ledger"));
}

TEST_F(AccessKeysTest, LetsAKeyReadAWholeEnvironmentWithoutSecrets) {
  const auto caller = caller_of(create(node.admin(), {.environment = "prod", .secrets = false}).value()).value();
  EXPECT_TRUE(caller->may(Permission::read, "prod", "any"));
  EXPECT_FALSE(caller->may(Permission::read, "dev", "any"));
  EXPECT_FALSE(caller->may_somewhere(Permission::edit_draft));
  EXPECT_THAT(caller->require(Permission::reveal, "prod", "any").error().message, HasSubstr("--no-secrets"));
}

TEST_F(AccessKeysTest, RequiresThePermissionForEveryApplicationOfAKey) {
  const contract::CreatedKey both = create(node.admin(), {.applications = {"shop", "ledger"}}).value();
  node.user("ann", {{.role = Role::admin, .scope = {.application = "shop"}}});
  const std::string ann = node.token("ann");
  EXPECT_EQ(create(node.as(ann), {.applications = {"shop", "zoo"}}).error().code, Code::permission_denied);
  EXPECT_EQ(create(node.as(ann), {.environment = "prod"}).error().code, Code::permission_denied);
  EXPECT_TRUE(list_keys(node.context(), node.as(ann), {}).value().items.empty());
  EXPECT_EQ(node.run(revoke_key(node.context(), node.as(ann), both.key.id)).error().code, Code::permission_denied);
}

TEST_F(AccessKeysTest, AppliesTheLimitsOfAKey) {
  const contract::CreatedKey made = create(node.admin(), {.applications = {"shop"},
                                                          .environment = "prod",
                                                          .description = {},
                                                          .addresses = {"10.0.0.0/8", "fd00::/8"},
                                                          .expires = node.clock().wall() + 1h})
                                        .value();
  EXPECT_TRUE(caller_of(made, "10.1.2.3").value()->may(Permission::read, "prod", "shop"));
  EXPECT_FALSE(caller_of(made, "10.1.2.3").value()->may(Permission::read, "dev", "shop"));
  EXPECT_FALSE(caller_of(made, "192.168.0.1"));
  node.clock().advance(1h);
  EXPECT_FALSE(caller_of(made, "10.1.2.3"));
}

TEST_F(AccessKeysTest, CreatesOneKeyForARepeatedRequestAndShowsItAgain) {
  const Call call = node.admin();
  const contract::CreatedKey first = create(call, {.applications = {"shop"}}).value();
  const contract::CreatedKey second = create(call, {.applications = {"shop"}}).value();
  EXPECT_TRUE(second.repeated);
  EXPECT_EQ(second.text, first.text);
  EXPECT_EQ(node.context().directory->keys().size(), 1u);
  EXPECT_NE(create(node.admin(), {.applications = {"shop"}}).value().text, first.text);

  node.user("bob", {{.role = Role::admin, .scope = {}}});
  Call other = node.as(node.token("bob"));
  other.idempotency_key = call.idempotency_key;
  EXPECT_NE(create(other, {.applications = {"shop"}}).value().text, first.text)
      << "another's id is not a key to the key";
}

TEST_F(AccessKeysTest, RejectsARepeatedRequestIfItsKeyIsGone) {
  const Call call = node.admin();
  ASSERT_TRUE(create(call, {.applications = {"shop"}}));
  const auto before = node.context().directory;
  replace_directory(node.context(),
                    std::make_shared<identity::UserDirectory>(
                        identity::UserDirectory::Content{.users = {before->users().begin(), before->users().end()}},
                        before->policy()));
  const auto repeated = create(call, {.applications = {"shop"}});
  ASSERT_FALSE(repeated);
  EXPECT_EQ(repeated.error().code, Code::conflict);
}

TEST_F(AccessKeysTest, CreatesUnpredictableKeys) {
  const Call call = node.admin();
  const contract::CreatedKey made = create(call, {.applications = {"shop"}}).value();
  TestNode same;  // another node with the same secrets
  Call again = same.admin();
  again.request_id = call.request_id;
  again.idempotency_key = call.idempotency_key;
  const auto other = same.run(create_key(same.context(), again, {.applications = {"shop"}})).value();
  EXPECT_NE(other.key.id, made.key.id);
  EXPECT_NE(other.text, made.text);
}

TEST_F(AccessKeysTest, RejectsInvalidKeys) {
  const std::vector<contract::KeyRequest> bad = {
      {},
      {.applications = {""}},
      {.applications = {"shop"}, .role = Role::publisher, .secrets = true},
      {.applications = {"a/b"}},
      {.applications = {"shop"}, .environment = "a/b"},
      {.applications = {"shop"}, .description = std::string(5000, 'x')},
      {.applications = {"shop"}, .addresses = {"10.0.0.7/8"}},
      {.applications = {"shop"}, .addresses = std::vector<std::string>(101, "::1")},
      {.applications = {"shop"}, .expires = node.clock().wall()}};
  for (const contract::KeyRequest& request : bad)
    EXPECT_EQ(create(node.admin(), request).error().code, Code::invalid_argument);
  EXPECT_EQ(create(node.admin(), {.applications = {"shop"}, .environment = "pord"}).error().code, Code::not_found);
  EXPECT_TRUE(node.context().directory->keys().empty());
}

TEST_F(AccessKeysTest, RejectsARevokedKeyButListsIt) {
  const contract::CreatedKey made = create(node.admin(), {.applications = {"shop"}}).value();
  EXPECT_TRUE(node.run(revoke_key(node.context(), node.admin(), made.key.id)).value().item.key.revoked);
  EXPECT_FALSE(caller_of(made));
  EXPECT_TRUE(node.run(revoke_key(node.context(), node.admin(), made.key.id)));
  const auto listed = list_keys(node.context(), node.admin(), {}).value();
  ASSERT_EQ(listed.items.size(), 1u);
  EXPECT_TRUE(listed.items.front().revoked);
  EXPECT_EQ(node.run(revoke_key(node.context(), node.admin(), "ck_none")).error().code, Code::not_found);
}

TEST_F(AccessKeysTest, RequiresPermissionToManageKeys) {
  const contract::CreatedKey shop = create(node.admin(), {.applications = {"shop"}}).value();
  const contract::CreatedKey ledger = create(node.admin(), {.applications = {"ledger"}}).value();
  node.user("ann", {{.role = Role::admin, .scope = {.application = "shop"}}});
  node.user("bob", {{.role = Role::publisher, .scope = {}}});
  const std::string ann = node.token("ann"), bob = node.token("bob");

  const auto seen = list_keys(node.context(), node.as(ann), {}).value();
  ASSERT_EQ(seen.items.size(), 1u);
  EXPECT_EQ(seen.items.front().id, shop.key.id);
  EXPECT_TRUE(create(node.as(ann), {.applications = {"shop"}}));
  EXPECT_EQ(create(node.as(ann), {.applications = {"ledger"}}).error().code, Code::permission_denied);
  EXPECT_EQ(node.run(revoke_key(node.context(), node.as(ann), ledger.key.id)).error().code, Code::permission_denied);
  EXPECT_EQ(node.run(revoke_key(node.context(), node.as(ann), "ck_none")).error().code, Code::permission_denied)
      << "who may not revoke a key is not told which there are";
  EXPECT_TRUE(node.run(revoke_key(node.context(), node.as(ann), shop.key.id)));

  EXPECT_EQ(list_keys(node.context(), node.as(bob), {}).error().code, Code::permission_denied);
  EXPECT_EQ(create(node.as(bob), {.applications = {"shop"}}).error().code, Code::permission_denied);
}

TEST_F(AccessKeysTest, KeepsKeysOutOfAuditRecords) {
  const contract::CreatedKey made = create(node.admin(), {.applications = {"shop"}}).value();
  const std::string secret = made.text.substr(made.key.id.size() + 1);
  const auto records = node.audited({.action = "key.create"});
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records.front().target, made.key.id);
  EXPECT_THAT(records.front().after, HasSubstr("shop"));
  EXPECT_THAT(records.front().after, Not(HasSubstr(secret)));
  EXPECT_THAT(records.front().after, Not(HasSubstr(made.key.secret_hash)));
}

}  // namespace
}  // namespace cc::service
