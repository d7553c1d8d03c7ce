#include "server/identity/quota_owner.h"

#include <gtest/gtest.h>

#include "model/roles.h"
#include "server/identity/caller.h"

namespace cc::identity {
namespace {

TEST(Owner, OfADelegatedKeyIsItsCreator) {
  EXPECT_EQ(QuotaOwner::from_access_key({.applications = {"shop"}, .created_by = "ann", .delegated = true}),
            QuotaOwner::from_user("ann"));
  EXPECT_EQ(QuotaOwner::from_access_key({.environment = "dev", .created_by = "ann", .delegated = true}),
            QuotaOwner::from_user("ann"));
}

TEST(Owner, OfOtherKeysIsTheirApplicationWhoeverCreatedThem) {
  const QuotaOwner shop =
      QuotaOwner::from_access_key({.id = "ck_1", .applications = {"shop"}, .environment = "dev", .created_by = "ann"});
  EXPECT_EQ(shop, QuotaOwner::from_access_key(
                      {.id = "ck_2", .applications = {"shop", "till"}, .environment = "dev", .created_by = "bob"}));
  EXPECT_NE(shop, QuotaOwner::from_access_key({.applications = {"bill"}, .environment = "dev", .created_by = "ann"}));
  EXPECT_NE(shop, QuotaOwner::from_user("shop"));
  EXPECT_NE(shop, QuotaOwner::from_access_key({.environment = "shop"}));
}

TEST(Owner, OfTheKeysOfATeamIsTheTeamInEachEnvironment) {
  const TeamByApplication teams{{"toy1", "interns"}, {"toy2", "interns"}, {"shop", "sales"}};
  const auto of = [&](const char* environment, const char* application) {
    return QuotaOwner::from_access_key({.applications = {application}, .environment = environment}, teams);
  };
  EXPECT_EQ(of("dev", "toy1"), of("dev", "toy2"));
  EXPECT_NE(of("dev", "toy1"), of("prod", "toy1"));
  EXPECT_NE(of("dev", "toy1"), of("dev", "shop"));
  EXPECT_NE(of("dev", "toy1"), of("dev", "interns"));
}

TEST(Owner, OfAKeyOfOneEnvironmentHasNothingInOthers) {
  const auto in = [](const char* environment) {
    return QuotaOwner::from_access_key({.applications = {"shop"}, .environment = environment, .created_by = "ann"});
  };
  EXPECT_NE(in("dev"), in("prod"));
  EXPECT_NE(in("dev"), in(""));
}

TEST(Owner, WithoutALoginIsTheNetwork) {
  const Caller anonymous{.name = "anonymous"};
  EXPECT_EQ(anonymous.quota_owner("2001:db8::1"), anonymous.quota_owner("2001:db8::2"));
  EXPECT_NE(anonymous.quota_owner("10.0.0.1"), anonymous.quota_owner("10.0.0.2"));
}

}  // namespace
}  // namespace cc::identity
