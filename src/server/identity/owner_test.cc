#include "server/identity/owner.h"

#include <gtest/gtest.h>

#include "model/roles.h"
#include "server/identity/caller.h"

namespace cc::identity {
namespace {

TEST(Owner, OfADelegatedKeyIsItsCreator) {
  EXPECT_EQ(Owner::from_access_key({.applications = {"shop"}, .created_by = "ann", .delegated = true}),
            Owner::from_user("ann"));
  EXPECT_EQ(Owner::from_access_key({.environment = "dev", .created_by = "ann", .delegated = true}),
            Owner::from_user("ann"));
}

TEST(Owner, OfOtherKeysIsTheirApplicationWhoeverCreatedThem) {
  const Owner shop =
      Owner::from_access_key({.id = "ck_1", .applications = {"shop"}, .environment = "dev", .created_by = "ann"});
  EXPECT_EQ(shop, Owner::from_access_key(
                      {.id = "ck_2", .applications = {"shop", "till"}, .environment = "dev", .created_by = "bob"}));
  EXPECT_NE(shop, Owner::from_access_key({.applications = {"bill"}, .environment = "dev", .created_by = "ann"}));
  EXPECT_NE(shop, Owner::from_user("shop"));
  EXPECT_NE(shop, Owner::from_access_key({.environment = "shop"}));
}

TEST(Owner, OfAKeyOfOneEnvironmentHasNothingInOthers) {
  const auto in = [](const char* environment) {
    return Owner::from_access_key({.applications = {"shop"}, .environment = environment, .created_by = "ann"});
  };
  EXPECT_NE(in("dev"), in("prod"));
  EXPECT_NE(in("dev"), in(""));
}

TEST(Owner, WithoutALoginIsTheNetwork) {
  const Caller anonymous{.name = "anonymous"};
  EXPECT_EQ(anonymous.owner("2001:db8::1"), anonymous.owner("2001:db8::2"));
  EXPECT_NE(anonymous.owner("10.0.0.1"), anonymous.owner("10.0.0.2"));
}

}  // namespace
}  // namespace cc::identity
