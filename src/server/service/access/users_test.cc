#include "server/service/access/users.h"

#include <gmock/gmock.h>

#include "server/service/test_node.h"

namespace cc::service {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

Grant everywhere(Role role) {
  return {.role = role, .scope = {}};
}
Grant in_application(Role role, std::string application) {
  return {.role = role, .scope = {.environment = {}, .application = std::move(application), .team = {}}};
}

std::vector<std::string> user_names(const Page<User>& page) {
  std::vector<std::string> names;
  for (const User& user : page.items)
    names.push_back(user.name);
  return names;
}

class UsersTest : public testing::Test {
 protected:
  Result<CommitResult> put(const RequestContext& ctx, contract::PutUserRequest change) {
    return node.run(put_user(node.services(), ctx, std::move(change)));
  }
  Result<CommitResult> change(const RequestContext& ctx, const std::string& user, Grant grant, bool revoke = false) {
    return node.run(add_or_revoke_grant(node.services(), ctx, user, std::move(grant), revoke));
  }
  const User* find(std::string_view name) { return node.services().user_directory->find_user(name); }

  TestNode node;
  RequestContext admin = node.admin_context();
  RequestContext again() { return admin = node.admin_context(); }  // the same caller with a new request ID
};

TEST_F(UsersTest, CreatesAUserWithAPasswordAndChangesSingleFields) {
  EXPECT_EQ(put(admin, {.name = "ann", .display_name = "Ann"}).error().code, Code::invalid_argument);
  EXPECT_TRUE(put(again(), {.name = "ann", .display_name = "Ann", .password = "password of ann"}).value().created);
  EXPECT_EQ(find("ann")->display_name, "Ann");
  EXPECT_FALSE(find("ann")->disabled);
  const std::string hash = find("ann")->password_hash;
  EXPECT_FALSE(put(again(), {.name = "ann", .disabled = true}).value().created);
  EXPECT_EQ(find("ann")->display_name, "Ann");
  EXPECT_TRUE(find("ann")->disabled);
  EXPECT_EQ(find("ann")->password_hash, hash);
  ASSERT_TRUE(put(again(), {.name = "ann", .display_name = "安"}));
  EXPECT_EQ(find("ann")->display_name, "安");
  EXPECT_TRUE(find("ann")->disabled);
}

TEST_F(UsersTest, KeepsConcurrentChangesOfOtherFields) {
  node.create_user("ann", {});
  const RequestContext slow = node.admin_context();
  const auto changing =
      node.start(put_user(node.services(), slow, {.name = "ann", .display_name = "Ann", .password = "a new password"}));
  EXPECT_FALSE(changing->done()) << "a worker hashes the password";
  ASSERT_TRUE(put(again(), {.name = "ann", .disabled = true}));
  ASSERT_TRUE(changing->wait_for_result());
  EXPECT_EQ(find("ann")->display_name, "Ann");
  EXPECT_TRUE(find("ann")->disabled);
}

TEST_F(UsersTest, RejectsControlCharactersInADisplayName) {
  const auto refused = put(admin, {.name = "ann", .display_name = "\x1b[2J", .password = "password of ann"});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::invalid_argument);
}

TEST_F(UsersTest, EndsAllTokensWhenThePasswordIsSet) {
  node.create_user("ann", {});
  const std::string token = node.make_bearer_token("ann");
  ASSERT_TRUE(put(again(), {.name = "ann", .password = "another password"}));
  EXPECT_FALSE(node.services().user_directory->authenticate(token, "", node.clock().wall_time()));
}

TEST_F(UsersTest, CreatesAUserOnceForARepeatedRequest) {
  const contract::PutUserRequest ann{.name = "ann", .display_name = {}, .password = "password of ann"};
  const CommitResult first = put(admin, ann).value();
  const std::string hash = find("ann")->password_hash;
  const CommitResult second = put(admin, ann).value();
  EXPECT_TRUE(second.created);
  EXPECT_TRUE(second.replayed);
  EXPECT_EQ(second.revision, first.revision);
  EXPECT_EQ(find("ann")->password_hash, hash);
}

TEST_F(UsersTest, RejectsReservedNames) {
  for (const char* name : {"anonymous", "system", "key:ck_1", "", "a/b", ".", " ann"}) {
    const auto refused = put(again(), {.name = name, .display_name = {}, .password = "a good password"});
    ASSERT_FALSE(refused) << name;
    EXPECT_EQ(refused.error().code, Code::invalid_argument);
  }
}

TEST_F(UsersTest, RejectsNewNamesThatLookLikeOthers) {
  node.create_user("Bo", {});
  node.create_user("wang1", {});
  // With Cyrillic letters, a full-width letter, and a full-width colon.
  for (const char* name :
       {"Admin", "\u0430dmin", "\u0412o", "\uff41dmin", "restore", "SYSTEM", "syst\u0435m", "Key:1", "key\uff1a1"}) {
    const auto refused = put(again(), {.name = name, .display_name = {}, .password = "a good password"});
    ASSERT_FALSE(refused) << name;
    EXPECT_EQ(refused.error().code, Code::invalid_argument) << name;
  }
  for (const char* name : {"wangl", "张伟", "иван"})
    EXPECT_TRUE(put(again(), {.name = name, .display_name = {}, .password = "a good password"})) << name;
}

TEST_F(UsersTest, RejectsInvalidNamesInDeletionsAndGrants) {
  for (const char* name : {"\xff", "", "a/b", "anonymous"}) {
    EXPECT_EQ(node.run(delete_user(node.services(), again(), name)).error().code, Code::invalid_argument);
    EXPECT_EQ(change(again(), name, everywhere(Role::viewer)).error().code, Code::invalid_argument);
  }
}

TEST_F(UsersTest, ListsByNameInPages) {
  for (const char* name : {"dora", "ann", "carl", "bob"})
    node.create_user(name, {});
  PageRequest page{.limit = 2};
  const auto first = list_users(node.services(), admin, page).value();
  EXPECT_THAT(user_names(first), ElementsAre("admin", "ann"));
  page.cursor = first.next_cursor;
  const auto second = list_users(node.services(), admin, page).value();
  EXPECT_THAT(user_names(second), ElementsAre("bob", "carl"));
  page.cursor = second.next_cursor;
  const auto third = list_users(node.services(), admin, page).value();
  EXPECT_THAT(user_names(third), ElementsAre("dora"));
  EXPECT_EQ(third.next_cursor, "");
  page.cursor = "not one of ours!";
  EXPECT_EQ(list_users(node.services(), admin, page).error().code, Code::invalid_argument);
}

TEST_F(UsersTest, RequiresAnAdministrator) {
  node.create_user("ann", {everywhere(Role::publisher)});
  node.create_user("bob", {});
  const RequestContext ann = node.make_context(node.make_bearer_token("ann"));
  EXPECT_EQ(put(ann, {.name = "bob", .disabled = true}).error().code, Code::permission_denied);
  EXPECT_EQ(put(ann, {.name = "carl", .password = "a good password"}).error().code, Code::permission_denied);
  EXPECT_EQ(node.run(delete_user(node.services(), ann, "bob")).error().code, Code::permission_denied);
  EXPECT_EQ(change(ann, "ann", everywhere(Role::admin)).error().code, Code::permission_denied);
  EXPECT_EQ(list_users(node.services(), ann, {}).error().code, Code::permission_denied);
  EXPECT_EQ(read_user(node.services(), ann, "bob").error().code, Code::permission_denied);
  EXPECT_EQ(read_user(node.services(), ann, "nobody").error().code, Code::permission_denied);
  EXPECT_EQ(read_user(node.services(), ann, "ann").value().name, "ann") << "everyone may look at oneself";
  std::vector<std::string> refused;
  for (const AuditRecord& record : node.audit_records({.actor = "ann", .outcome = "permission_denied"}))
    refused.push_back(record.action + " " + record.target);
  EXPECT_THAT(refused,
              testing::UnorderedElementsAre("user.update bob", "user.create carl", "user.delete bob", "grant.add ann",
                                            "user.list ", "user.read bob", "user.read nobody"));
}

TEST_F(UsersTest, KeepsTheLastAdministrator) {
  EXPECT_EQ(node.run(delete_user(node.services(), again(), "admin")).error().code, Code::conflict);
  EXPECT_EQ(put(again(), {.name = "admin", .disabled = true}).error().code, Code::conflict);
  EXPECT_EQ(change(again(), "admin", everywhere(Role::admin), true).error().code, Code::conflict);
  node.create_user("ann", {in_application(Role::admin, "shop")});
  EXPECT_EQ(node.run(delete_user(node.services(), again(), "admin")).error().code, Code::conflict)
      << "an administrator of one application is none of all";
  node.change_grant("ann", everywhere(Role::admin));
  EXPECT_TRUE(node.run(delete_user(node.services(), again(), "admin")));
  EXPECT_EQ(find("admin"), nullptr);
}

TEST_F(UsersTest, GrantsRolesOnceAndRevokesThem) {
  node.create_user("ann", {});
  ASSERT_TRUE(change(again(), "ann", in_application(Role::viewer, "shop")));
  ASSERT_TRUE(change(again(), "ann", in_application(Role::viewer, "shop")));
  EXPECT_THAT(find("ann")->grants, ElementsAre(in_application(Role::viewer, "shop")));
  EXPECT_EQ(change(again(), "ann", in_application(Role::viewer, "other"), true).error().code, Code::not_found);
  ASSERT_TRUE(change(again(), "ann", in_application(Role::viewer, "shop"), true));
  EXPECT_THAT(find("ann")->grants, IsEmpty());
  EXPECT_EQ(change(again(), "nobody", everywhere(Role::viewer)).error().code, Code::not_found);
  EXPECT_EQ(change(again(), "ann", {.role = Role::viewer, .scope = {.environment = "pord"}}).error().code,
            Code::not_found);
  EXPECT_EQ(change(again(), "ann", {.role = Role::viewer, .scope = {.application = "a", .team = "b"}}).error().code,
            Code::invalid_argument);
}

TEST_F(UsersTest, LetsAnApplicationAdministratorGrantRolesOnlyThere) {
  node.create_user("ann", {in_application(Role::admin, "shop")});
  node.create_user("bob", {});
  const std::string token = node.make_bearer_token("ann");
  EXPECT_TRUE(change(node.make_context(token), "bob", in_application(Role::publisher, "shop")));
  EXPECT_TRUE(change(node.make_context(token), "bob",
                     {.role = Role::viewer, .scope = {.environment = "prod", .application = "shop"}}));
  EXPECT_EQ(change(node.make_context(token), "bob", in_application(Role::viewer, "ledger")).error().code,
            Code::permission_denied);
  EXPECT_EQ(change(node.make_context(token), "bob", everywhere(Role::viewer)).error().code, Code::permission_denied);
  EXPECT_EQ(change(node.make_context(token), "ann", everywhere(Role::admin)).error().code, Code::permission_denied);
  EXPECT_TRUE(read_user(node.services(), node.make_context(token), "bob")) << "this is required to grant roles";
  EXPECT_EQ(put(node.make_context(token), {.name = "bob", .disabled = true}).error().code, Code::permission_denied);
}

}  // namespace
}  // namespace cc::service
