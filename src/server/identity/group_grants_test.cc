#include "server/identity/group_grants.h"

#include <boost/json/parse.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::identity {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(GroupGrants, ParseRolesAndPlaces) {
  const GroupGrants grants =
      parse_group_grants("platform=admin, /team/shop=publisher@dev/shop,/team/shop=viewer@*/shop")
          .value_or(GroupGrants{});
  EXPECT_THAT(grants.at("platform"), ElementsAre(Grant{Role::admin, {}}));
  EXPECT_THAT(grants.at("/team/shop"),
              ElementsAre(Grant{Role::publisher, {"dev", "shop", ""}}, Grant{Role::viewer, {"", "shop", ""}}));
  EXPECT_THAT(parse_group_grants(" ").value(), testing::IsEmpty());
}

TEST(GroupGrants, ParseGroupsWithCommasInQuotationMarks) {
  const GroupGrants grants =
      parse_group_grants(R"(shop=viewer,, "CN=admin,OU=groups"=viewer@dev,"a, b" = admin,)").value_or(GroupGrants{});
  EXPECT_EQ(grants.size(), 3);
  EXPECT_THAT(grants.at("CN=admin,OU=groups"), ElementsAre(Grant{Role::viewer, {"dev", "", ""}}));
  EXPECT_THAT(grants.at("a, b"), ElementsAre(Grant{Role::admin, {}}));
  EXPECT_THAT(parse_group_grants("CN=ops,OU=groups=admin").error().message, HasSubstr("in quotation marks"));
  for (const char* text : {R"("a,b=admin)", R"("a"b=admin)", R"(""=admin)", R"("=admin)", R"("a=admin")"})
    EXPECT_FALSE(parse_group_grants(text)) << text;
}

TEST(GroupGrants, FindAClaimByItsNameOrItsPath) {
  const boost::json::object claims =
      boost::json::parse(R"({"https://example.com/roles":1,"realm":{"roles":2},"client":{"a.b":{"roles":3}}})")
          .as_object();
  EXPECT_EQ(*find_claim(claims, "https://example.com/roles"), 1);
  EXPECT_EQ(*find_claim(claims, "realm.roles"), 2);
  EXPECT_EQ(*find_claim(claims, "client.a.b.roles"), 3);
  EXPECT_EQ(find_claim(claims, "realm.roles.more"), nullptr);
}

TEST(GroupGrants, NameTheInvalidPart) {
  EXPECT_THAT(parse_group_grants("platform").error().message, HasSubstr("\"platform\" is not GROUP=ROLE"));
  EXPECT_THAT(parse_group_grants("platform=boss").error().message, HasSubstr("boss"));
}

TEST(GroupGrants, RefuseEmptyPartsOfAScope) {
  for (const char* text : {"shop=publisher@", "shop=publisher@prod/", "shop=publisher@/shop", "shop=publisher@/"}) {
    const auto parsed = parse_group_grants(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_THAT(parsed.error().message, HasSubstr("is empty"));
  }
  EXPECT_FALSE(parse_group_grants("shop=publisher@prod/shop/default"));
}

TEST(GroupGrants, NeedTheGroupsOfTheUser) {
  const auto check = [](const char* claims) {
    return check_groups_given(boost::json::parse(claims).as_object(), "groups");
  };
  EXPECT_TRUE(check(R"({"groups":["shop"]})"));
  EXPECT_TRUE(check(R"({"sub":"li"})")) << "a user without groups";
  EXPECT_TRUE(check(R"({"_claim_names":{"address":"src1"}})"));
  const auto omitted = check(R"({"_claim_names":{"groups":"src1"}})");
  ASSERT_FALSE(omitted);
  EXPECT_THAT(omitted.error().message, HasSubstr("assigned to this application"));
}

}  // namespace
}  // namespace cc::identity
