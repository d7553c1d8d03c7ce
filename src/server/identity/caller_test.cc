#include "server/identity/caller.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "model/scope_message.h"
#include "server/identity/errors.h"

namespace cc::identity {
namespace {

Grant grant(Role role, std::string environment = {}, std::string application = {}, std::string team = {}) {
  return {
      .role = role,
      .scope = {.environment = std::move(environment), .application = std::move(application), .team = std::move(team)}};
}

Caller user_with(std::vector<Grant> grants) {
  return {.kind = Caller::Kind::user,
          .name = "ann",
          .grants = std::move(grants),
          .application_teams =
              std::make_shared<const TeamByApplication>(TeamByApplication{{"shop", "sales"}, {"ledger", "finance"}})};
}

TEST(Caller, ChangesTheSharedConfigsThatItsTeamOwns) {
  Caller ann = user_with({grant(Role::admin, "dev", "", "sales")});
  ann.shared_application = "common";
  ann.config_teams =
      std::make_shared<const TeamByConfigName>(TeamByConfigName{{"a.yaml", "sales"}, {"b.yaml", "finance"}});
  const ConfigAddress owned{"dev", "common", "east", "a.yaml"};
  EXPECT_TRUE(ann.has_permission(Permission::publish, owned));
  EXPECT_TRUE(ann.has_permission_anywhere(Permission::read_draft, "dev", "common"));
  EXPECT_FALSE(ann.has_permission(Permission::reveal, owned));
  EXPECT_FALSE(ann.has_permission(Permission::publish, "dev", "common"));
  EXPECT_FALSE(ann.has_permission_anywhere(Permission::manage_keys, "dev", "common"));
  for (const char* other :
       {"dev/common/east/b.yaml", "prod/common/east/a.yaml", "dev/ledger/east/a.yaml", "dev/common/"})
    EXPECT_FALSE(ann.has_permission(Permission::publish, ConfigAddress::from_parts(split_config_address(other))))
        << other;
}

TEST(Caller, HasAPermissionWithinTheScopeOfItsGrant) {
  const Caller everywhere = user_with({grant(Role::publisher)});
  EXPECT_TRUE(everywhere.has_permission(Permission::publish, "prod", "shop"));
  EXPECT_TRUE(everywhere.has_permission(Permission::read));

  const Caller in_prod = user_with({grant(Role::publisher, "prod")});
  EXPECT_TRUE(in_prod.has_permission(Permission::publish, "prod", "shop"));
  EXPECT_TRUE(in_prod.has_permission(Permission::read, "prod"));
  EXPECT_FALSE(in_prod.has_permission(Permission::publish, "dev", "shop"));
  EXPECT_FALSE(in_prod.has_permission(Permission::read));

  const Caller shop_user = user_with({grant(Role::publisher, "", "shop")});
  EXPECT_TRUE(shop_user.has_permission(Permission::publish, "prod", "shop"));
  EXPECT_TRUE(shop_user.has_permission(Permission::read, "", "shop"));
  EXPECT_FALSE(shop_user.has_permission(Permission::publish, "prod", "ledger"));
  EXPECT_FALSE(shop_user.has_permission(Permission::read, "prod"));

  const Caller sales_user = user_with({grant(Role::publisher, "", "", "sales")});
  EXPECT_TRUE(sales_user.has_permission(Permission::publish, "prod", "shop"));
  EXPECT_FALSE(sales_user.has_permission(Permission::publish, "prod", "ledger"));
  EXPECT_FALSE(sales_user.has_permission(Permission::publish, "prod", "of no team"));
  EXPECT_FALSE(sales_user.has_permission(Permission::read, "prod"));

  const Caller shop_in_prod = user_with({grant(Role::publisher, "prod", "shop")});
  EXPECT_TRUE(shop_in_prod.has_permission(Permission::publish, "prod", "shop"));
  EXPECT_FALSE(shop_in_prod.has_permission(Permission::publish, "dev", "shop"));
  EXPECT_FALSE(shop_in_prod.has_permission(Permission::publish, "prod", "ledger"));
}

TEST(Caller, SeesSecretsOnlyWhereItAlsoReads) {
  const Caller caller = user_with({grant(Role::viewer, "", "shop"), grant(Role::secrets, "prod")});
  EXPECT_TRUE(caller.has_permission(Permission::reveal, "prod", "shop"));
  EXPECT_FALSE(caller.has_permission(Permission::reveal, "dev", "shop"));
  EXPECT_FALSE(caller.has_permission(Permission::reveal, "prod", "ledger"));
  EXPECT_FALSE(caller.has_permission_in_entire_scope(Permission::reveal, {.environment = "prod"}));
}

TEST(Caller, KeepsTheRolesOfItsGrantsSeparate) {
  const Caller caller = user_with({grant(Role::viewer), grant(Role::publisher, "dev")});
  EXPECT_TRUE(caller.has_permission(Permission::read, "prod", "shop"));
  EXPECT_FALSE(caller.has_permission(Permission::publish, "prod", "shop"));
  EXPECT_TRUE(caller.has_permission(Permission::publish, "dev", "shop"));
}

TEST(Caller, SeesPlacesThatContainOneWithPermission) {
  const Caller shop_in_prod = user_with({grant(Role::viewer, "prod", "shop")});
  EXPECT_TRUE(shop_in_prod.has_permission_anywhere(Permission::read));
  EXPECT_TRUE(shop_in_prod.has_permission_anywhere(Permission::read, "prod"));
  EXPECT_FALSE(shop_in_prod.has_permission_anywhere(Permission::read, "dev"));
  EXPECT_TRUE(shop_in_prod.has_permission_anywhere(Permission::read, "", "shop"));
  EXPECT_FALSE(shop_in_prod.has_permission_anywhere(Permission::read, "", "ledger"));
  EXPECT_FALSE(shop_in_prod.has_permission_anywhere(Permission::publish));

  const Caller sales_user = user_with({grant(Role::viewer, "", "", "sales")});
  EXPECT_TRUE(sales_user.has_permission_anywhere(Permission::read, "prod"));
  EXPECT_TRUE(sales_user.has_permission_anywhere(Permission::read, "", "shop"));
  EXPECT_FALSE(sales_user.has_permission_anywhere(Permission::read, "", "ledger"));
}

TEST(Caller, HasAPermissionThroughoutAScopeOnlyIfAGrantCoversAllOfIt) {
  const Caller shop_user = user_with({grant(Role::admin, "", "shop")});
  EXPECT_TRUE(shop_user.has_permission_in_entire_scope(Permission::manage_users, {.application = "shop"}));
  EXPECT_TRUE(shop_user.has_permission_in_entire_scope(Permission::manage_users,
                                                       {.environment = "prod", .application = "shop"}));
  EXPECT_FALSE(shop_user.has_permission_in_entire_scope(Permission::manage_users, {}));
  EXPECT_FALSE(shop_user.has_permission_in_entire_scope(Permission::manage_users, {.environment = "prod"}));
  EXPECT_FALSE(shop_user.has_permission_in_entire_scope(Permission::manage_users, {.team = "sales"}));

  const Caller sales_user = user_with({grant(Role::admin, "", "", "sales")});
  EXPECT_TRUE(sales_user.has_permission_in_entire_scope(Permission::manage_users, {.team = "sales"}));
  EXPECT_TRUE(sales_user.has_permission_in_entire_scope(Permission::manage_users, {.application = "shop"}));
  EXPECT_FALSE(sales_user.has_permission_in_entire_scope(Permission::manage_users, {.application = "ledger"}));
  EXPECT_FALSE(sales_user.has_permission_in_entire_scope(Permission::manage_users, {}));
}

TEST(Caller, IsToldThatAnApplicationIsTheSharedOne) {
  Caller ann = user_with({grant(Role::viewer)});
  ann.shared_application = "application";
  EXPECT_THAT(
      ann.require_permission(Permission::publish, "prod", "application").error().message,
      HasReason("user_missing_permission_in_scope",
                {{"action", errors::ActionPublish{}}, {"scope", errors::SharedApplicationIn{.environment = "prod"}}}));
}

TEST(Caller, GetsAnErrorWithPermissionPlaceAndSufficientRole) {
  const auto refused = user_with({grant(Role::viewer)}).require_permission(Permission::publish, "prod", "shop");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::permission_denied);
  const MessageArg shop = localize_scope(AccessScope{.environment = "prod", .application = "shop", .team = {}});
  const MessageArg publish = errors::ActionPublish{};
  EXPECT_EQ(refused.error().message, english_message(errors::UserMissingPermissionInScope{
                                         .name = "ann", .action = publish, .scope = shop, .role = "publisher"}));
  EXPECT_EQ(user_with({}).require_permission(Permission::manage_users).error().message,
            english_message(
                errors::UserMissingPermission{.name = "ann", .action = errors::ActionManageUsers{}, .role = "admin"}));
  const Caller key{.kind = Caller::Kind::access_key, .name = "key:ck_1", .grants = {}, .application_teams = {}};
  EXPECT_THAT(key.require_permission(Permission::publish, "prod", "shop").error().message,
              HasReason("access_key_missing_permission",
                        {{"name", "ck_1"}, {"action", errors::ActionInScope{.action = publish, .scope = shop}}}));
}

TEST(Caller, MayDoEverythingAsTheSystem) {
  const Caller system{.kind = Caller::Kind::system, .name = "system", .grants = {}, .application_teams = {}};
  EXPECT_TRUE(system.has_permission(Permission::operate));
  EXPECT_TRUE(system.require_permission(Permission::publish, "prod", "shop"));
}

}  // namespace
}  // namespace cc::identity
