#include "server/identity/provider_claims.h"

#include <boost/json/parse.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"

namespace cc::identity {
namespace {

TEST(ProviderClaims, AreFoundByNameOrPath) {
  const boost::json::object claims =
      boost::json::parse(R"({"https://example.com/roles":1,"realm":{"roles":2},"client":{"a.b":{"roles":3}}})")
          .as_object();
  EXPECT_EQ(*find_claim(claims, "https://example.com/roles"), 1);
  EXPECT_EQ(*find_claim(claims, "realm.roles"), 2);
  EXPECT_EQ(*find_claim(claims, "client.a.b.roles"), 3);
  EXPECT_EQ(find_claim(claims, "realm.roles.more"), nullptr);
}

TEST(ProviderClaims, MustContainTheGroupsOfTheUser) {
  const auto check = [](const char* claims) {
    return check_groups_claim(boost::json::parse(claims).as_object(), "groups");
  };
  EXPECT_TRUE(check(R"({"groups":["shop"]})"));
  EXPECT_TRUE(check(R"({"sub":"li"})")) << "a user without groups";
  EXPECT_TRUE(check(R"({"_claim_names":{"address":"src1"}})"));
  const auto omitted = check(R"({"_claim_names":{"groups":"src1"}})");
  ASSERT_FALSE(omitted);
  EXPECT_THAT(omitted.error(), HasReason("sso_too_many_groups"));
}

TEST(ProviderClaims, MustHaveOneOfTheValuesOfASecondFactor) {
  const auto check = [](const char* claims, const char* setting) {
    return check_second_factor(boost::json::parse(claims).as_object(), "amr", parse_accepted_claim_values(setting));
  };
  EXPECT_TRUE(check("{}", ""));
  EXPECT_TRUE(check(R"({"amr":["pwd","otp"]})", "mfa, otp"));
  EXPECT_TRUE(check(R"({"amr":"mfa"})", "mfa"));
  for (const char* claims : {"{}", R"({"amr":["pwd"]})", R"({"amr":[""]})", R"({"amr":"no mfa"})", R"({"amr":true})"})
    EXPECT_FALSE(check(claims, "mfa,")) << claims;
}

}  // namespace
}  // namespace cc::identity
