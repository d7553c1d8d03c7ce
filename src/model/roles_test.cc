#include "model/roles.h"

#include <array>

#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "model/errors.h"

namespace cc {
namespace {

constexpr std::array kRoles{Role::admin,     Role::developer, Role::publisher, Role::operator_, Role::viewer,
                            Role::emergency, Role::secrets,   Role::keys,      Role::auditor};

std::string role_permissions(Role role) {
  std::string text;
  for (const Permission permission : kAllPermissions) {
    if (role_allows(role, permission)) text.append(text.empty() ? "" : " ").append(to_string(permission));
  }
  return text;
}

TEST(Roles, HaveTheirPermissions) {
  EXPECT_EQ(role_permissions(Role::admin),
            "read reveal read_draft edit_draft publish remove manage_applications manage_environments manage_users "
            "manage_keys read_audit operate emergency inspect");
  EXPECT_EQ(role_permissions(Role::publisher), "read read_draft edit_draft publish remove");
  EXPECT_EQ(role_permissions(Role::developer), "read read_draft edit_draft");
  EXPECT_EQ(role_permissions(Role::viewer), "read");
  EXPECT_EQ(role_permissions(Role::operator_), "read_audit operate");
  EXPECT_EQ(role_permissions(Role::auditor), "read_audit inspect");
  EXPECT_EQ(role_permissions(Role::emergency), "emergency");
  EXPECT_EQ(role_permissions(Role::secrets), "reveal");
  EXPECT_EQ(role_permissions(Role::keys), "manage_keys");
}

TEST(Roles, HaveNamesThatParse) {
  for (const Role role : kRoles)
    EXPECT_EQ(parse_role(to_string(role)), role);
  EXPECT_EQ(to_string(Role::operator_), "operator");
  const Result<Role> none = parse_role("root");
  ASSERT_FALSE(none);
  EXPECT_EQ(none.error().code, Code::invalid_argument);
  EXPECT_EQ(none.error().message, english_message(errors::UnknownRole{.role = "root"}));
}

TEST(Scopes, DescribeWhereTheyApply) {
  EXPECT_EQ(AccessScope{}.to_string(), "everywhere");
  EXPECT_EQ((AccessScope{.environment = "prod"}).to_string(), R"(environment "prod")");
  EXPECT_EQ((AccessScope{.environment = "prod", .application = "shop"}).to_string(),
            R"(environment "prod", application "shop")");
  EXPECT_EQ((AccessScope{.team = "支付"}).to_string(), "team \"支付\"");
}

TEST(KeyActor, HasTheNameAndTheIdOfAnAccessKey) {
  EXPECT_EQ(format_access_key_actor("ck_1", ""), "key:ck_1");
  EXPECT_EQ(format_access_key_actor("ck_1", "shop-ci"), "key:shop-ci:ck_1");
  EXPECT_EQ(parse_access_key_actor("key:ck_1").id, "ck_1");
  EXPECT_EQ(parse_access_key_actor("key:a:ck_2:ck_1").id, "ck_1") << "a name cannot stand for another access key";
  EXPECT_EQ(parse_access_key_actor("key:a:ck_2:ck_1").name, "a:ck_2");
  EXPECT_EQ(parse_access_key_actor("zhang").id, "");
}

TEST(ExpiresSoon, IsTheLastTwoWeeksOrTheLastThird) {
  const auto hour = [](int number) { return Timestamp{} + std::chrono::hours(number); };
  EXPECT_FALSE(is_expiring_soon(hour(0), hour(90 * 24), hour(75 * 24)));
  EXPECT_TRUE(is_expiring_soon(hour(0), hour(90 * 24), hour(76 * 24)));
  EXPECT_FALSE(is_expiring_soon(hour(0), hour(72), hour(47)));
  EXPECT_TRUE(is_expiring_soon(hour(0), hour(72), hour(48)));
  EXPECT_FALSE(is_expiring_soon(hour(0), hour(72), hour(72))) << "it has expired";
  EXPECT_FALSE(is_expiring_soon(hour(0), hour(12), hour(11))) << "it was made for one task";
  EXPECT_FALSE(is_expiring_soon(hour(0), std::nullopt, hour(11)));
}

}  // namespace
}  // namespace cc
