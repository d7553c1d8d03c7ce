#include "server/identity/user_directory.h"

#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/crypto.h"
#include "base/crypto/signature.h"
#include "base/test_errors.h"
#include "model/workload_rule.h"
#include "server/identity/errors.h"
#include "server/identity/token.h"

namespace cc::identity {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view kDirectorySecret = "a secret of at least thirty-two bytes";
const Timestamp kRequestTime = Timestamp(1'767'225'600'678ms);

class DirectoryTest : public testing::Test {
 protected:
  UserDirectory directory(bool anonymous_may_read = false) const {
    return {content,
            {.token_public_keys = {derive_public_key(kDirectorySecret)},
             .allow_anonymous_read = anonymous_may_read,
             .shared_application = "common"}};
  }

  static std::string token(std::string user, Revision epoch = 3, std::string id = "t-1") {
    return "Bearer " + issue_token({.user = std::move(user),
                                    .token_id = std::move(id),
                                    .token_epoch = epoch,
                                    .issued_at = kRequestTime,
                                    .expires_at = kRequestTime + 1h},
                                   kDirectorySecret);
  }
  AccessKey& add_key() {
    AccessKey& added = content.access_keys.emplace_back();
    added.id = key.id;
    added.secret_hash = key.secret_hash;
    added.applications = {"shop"};
    return added;
  }
  void expect_refused(const std::string& authorization, std::string_view address = "10.0.0.1",
                      Timestamp now = kRequestTime) const {
    const auto result = directory().authenticate(authorization, address, now);
    ASSERT_FALSE(result) << authorization;
    EXPECT_EQ(result.error().code, Code::unauthenticated);
    EXPECT_EQ(result.error().message, english_message(errors::CredentialNotAccepted{}));
  }

  UserDirectory::Snapshot content{
      .users = {{.name = "ann",
                 .grants = {{.role = Role::publisher, .scope = {.environment = "prod"}}},
                 .token_epoch = 3},
                {.name = "bob", .disabled = true, .token_epoch = 3}},
      .access_keys = {},
      .revoked_tokens = {},
      .application_teams = std::make_shared<const TeamByApplication>(TeamByApplication{{"shop", "sales"}})};
  const GeneratedAccessKey key = generate_access_key();
};

TEST_F(DirectoryTest, ResolvesATokenToItsUserWithCurrentGrants) {
  const CallerPtr ann = directory().authenticate(token("ann"), "10.0.0.1", kRequestTime).value();
  EXPECT_EQ(ann->kind, Caller::Kind::user);
  EXPECT_EQ(ann->name, "ann");
  EXPECT_EQ(ann->token_id, "t-1");
  EXPECT_EQ(ann->expires_at, kRequestTime + 1h);
  EXPECT_TRUE(ann->has_permission(Permission::publish, "prod", "shop"));
  content.users[0].grants.clear();
  EXPECT_FALSE(directory()
                   .authenticate(token("ann"), "10.0.0.1", kRequestTime)
                   .value()
                   ->has_permission(Permission::publish, "prod", "shop"));
}

TEST_F(DirectoryTest, AcceptsTheBearerSchemeInAnyCase) {
  const std::string bare = token("ann").substr(7);
  EXPECT_TRUE(directory().authenticate("bearer " + bare, "", kRequestTime));
  EXPECT_TRUE(directory().authenticate("BEARER  " + bare, "", kRequestTime));
  expect_refused(bare);
  expect_refused("Basic " + bare);
  expect_refused("Bearer");
  expect_refused("Bearer ");
  expect_refused("Bearer " + std::string(20'000, 'A'));
}

TEST_F(DirectoryTest, RejectsARevokedTokenButNotOthersOfTheUser) {
  content.revoked_tokens.emplace("t-1", kRequestTime + 1h);
  expect_refused(token("ann"));
  EXPECT_TRUE(directory().authenticate(token("ann", 3, "t-2"), "", kRequestTime));
  const UserDirectory found = directory();
  EXPECT_FALSE(found.resolve_caller(found.verify_credential(token("ann", 3, "t-2"), "", kRequestTime).value(), "",
                                    kRequestTime, {{"t-2", kRequestTime + 1h}}))
      << "revoked since";
}

TEST_F(DirectoryTest, RejectsTokensAfterExpiryDeletionOfTheUserOrANewEpoch) {
  expect_refused(token("ann"), "10.0.0.1", kRequestTime + 1h);
  expect_refused(token("nobody"));
  expect_refused(token("bob"));
  content.users[0].token_epoch = 9;  // a new password, for instance
  expect_refused(token("ann", 3));
  expect_refused(token("ann", 10));
  EXPECT_TRUE(directory().authenticate(token("ann", 9), "", kRequestTime));
}

TEST_F(DirectoryTest, ChecksVerifiedTokensWithTheCurrentDirectoryAndTime) {
  add_key();
  const VerifiedCredential token_credential = directory().verify_credential(token("ann"), "", kRequestTime).value();
  const VerifiedCredential key_credential =
      directory().verify_credential("Bearer " + key.plaintext, "", kRequestTime).value();
  EXPECT_TRUE(directory().resolve_caller(token_credential, "", kRequestTime));
  EXPECT_FALSE(directory().resolve_caller(token_credential, "", kRequestTime + 1h)) << "expired";
  content.access_keys[0].allowed_ips = {"10.0.0.0/8"};
  EXPECT_TRUE(directory().resolve_caller(key_credential, "10.0.0.1", kRequestTime));
  EXPECT_FALSE(directory().resolve_caller(key_credential, "192.168.0.1", kRequestTime));
  content.users[0].token_epoch = 9;
  content.access_keys[0].revoked = true;
  EXPECT_FALSE(directory().resolve_caller(token_credential, "", kRequestTime));
  EXPECT_FALSE(directory().resolve_caller(key_credential, "10.0.0.1", kRequestTime));
  EXPECT_FALSE(directory().verify_credential("Bearer x.y.z", "", kRequestTime));
}

TEST_F(DirectoryTest, LetsAnAccessKeyReadOnlyItsApplication) {
  add_key();
  const CallerPtr caller = directory().authenticate("Bearer " + key.plaintext, "10.0.0.1", kRequestTime).value();
  EXPECT_EQ(caller->kind, Caller::Kind::access_key);
  EXPECT_EQ(caller->name, "key:" + key.id);
  EXPECT_EQ(caller->expires_at, Timestamp{});
  EXPECT_TRUE(caller->has_permission(Permission::read, "prod", "shop"));
  EXPECT_TRUE(caller->has_permission(Permission::read, "dev", "shop"));
  EXPECT_FALSE(caller->has_permission(Permission::read, "prod", "ledger"));
  EXPECT_FALSE(caller->has_permission(Permission::read));
  EXPECT_FALSE(caller->has_permission(Permission::publish, "prod", "shop"));
}

TEST_F(DirectoryTest, LetsAnAccessKeyReadOnlyItsEnvironment) {
  add_key().environment = "prod";
  const CallerPtr caller = directory().authenticate("Bearer " + key.plaintext, "10.0.0.1", kRequestTime).value();
  EXPECT_TRUE(caller->has_permission(Permission::read, "prod", "shop"));
  EXPECT_FALSE(caller->has_permission(Permission::read, "dev", "shop"));
}

TEST_F(DirectoryTest, AcceptsAnAccessKeyOnlyFromItsAddresses) {
  add_key().allowed_ips = {"10.0.0.0/8", "::1"};
  EXPECT_TRUE(directory().authenticate("Bearer " + key.plaintext, "10.1.2.3", kRequestTime));
  EXPECT_TRUE(directory().authenticate("Bearer " + key.plaintext, "::1", kRequestTime));
  expect_refused("Bearer " + key.plaintext, "192.168.0.1");
  expect_refused("Bearer " + key.plaintext, "");
}

TEST_F(DirectoryTest, RejectsExpiredAndRevokedAccessKeys) {
  add_key().expires_at = kRequestTime + 1h;
  EXPECT_EQ(directory().authenticate("Bearer " + key.plaintext, "", kRequestTime).value()->expires_at,
            kRequestTime + 1h);
  expect_refused("Bearer " + key.plaintext, "", kRequestTime + 1h);
  content.access_keys[0].revoked = true;
  expect_refused("Bearer " + key.plaintext);
}

TEST_F(DirectoryTest, RejectsUnknownAccessKeys) {
  add_key();
  expect_refused("Bearer ck_");
  expect_refused("Bearer " + key.id);
  expect_refused("Bearer " + key.plaintext + "0");
  expect_refused("Bearer " + generate_access_key().plaintext);
}

TEST_F(DirectoryTest, SaysThatATokenIsTooLong) {
  EXPECT_THAT(directory().authenticate("Bearer " + std::string(25'000, 'a'), "", kRequestTime).error(),
              HasReason("credential_too_long"));
}

TEST_F(DirectoryTest, AllowsAnonymousReadsOnlyIfConfigured) {
  const CallerPtr off = directory().authenticate("", "10.0.0.1", kRequestTime).value();
  EXPECT_EQ(off->kind, Caller::Kind::anonymous);
  EXPECT_EQ(off->name, "anonymous");
  EXPECT_FALSE(off->has_permission(Permission::read, "prod", "shop"));
  EXPECT_EQ(off->require_permission(Permission::read, "prod", "shop").error().code, Code::unauthenticated);

  const UserDirectory open = directory(true);
  const CallerPtr on = open.authenticate("", "10.0.0.1", kRequestTime).value();
  EXPECT_TRUE(on->has_permission(Permission::read, "prod", "shop"));
  EXPECT_TRUE(on->has_permission_anywhere(Permission::read));
  EXPECT_FALSE(on->has_permission(Permission::publish, "prod", "shop"));
  EXPECT_TRUE(
      open.authenticate(token("ann"), "", kRequestTime).value()->has_permission(Permission::read, "dev", "shop"))
      << "who is logged in may not do less than who is not";
}

TEST_F(DirectoryTest, FindsUsersByName) {
  const UserDirectory found = directory();
  EXPECT_EQ(found.find_user("bob")->name, "bob");
  EXPECT_EQ(found.find_user("carl"), nullptr);
}

TEST_F(DirectoryTest, ResolvesTheCallerOfAScheduledActionWithCurrentRights) {
  content.users = {{.name = "ann", .grants = {{.role = Role::publisher}}}};
  add_key().role = Role::developer;
  EXPECT_TRUE(directory().find_caller_by_name("ann", kRequestTime)->has_permission(Permission::publish));
  EXPECT_TRUE(directory()
                  .find_caller_by_name("key:" + key.id, kRequestTime)
                  ->has_permission(Permission::edit_draft, "dev", "shop"));
  EXPECT_EQ(directory().find_caller_by_name("bob", kRequestTime), nullptr);
  content.users[0].disabled = true;
  content.access_keys[0].revoked = true;
  EXPECT_EQ(directory().find_caller_by_name("ann", kRequestTime), nullptr);
  EXPECT_EQ(directory().find_caller_by_name("key:" + key.id, kRequestTime), nullptr);
}

TEST_F(DirectoryTest, LetsAKeyWithARoleOnlyReadTheSharedApplication) {
  add_key().role = Role::publisher;
  const CallerPtr pipeline = directory().authenticate("Bearer " + key.plaintext, "", kRequestTime).value();
  EXPECT_TRUE(pipeline->has_permission(Permission::publish, "prod", "shop"));
  EXPECT_TRUE(pipeline->has_permission(Permission::read, "prod", "common"));
  EXPECT_FALSE(pipeline->has_permission(Permission::publish, "prod", "common"));
}

TEST_F(DirectoryTest, ShowsSecretConfigsToKeysOfApplicationsButNotOfPipelines) {
  AccessKey& added = add_key();
  const auto can_reveal = [&] {
    return directory()
        .authenticate("Bearer " + key.plaintext, "", kRequestTime)
        .value()
        ->has_permission(Permission::reveal, "prod", "shop");
  };
  EXPECT_TRUE(can_reveal());
  added.can_read_secrets = false;
  EXPECT_FALSE(can_reveal());
  added.can_read_secrets = true;
  added.role = Role::publisher;
  EXPECT_FALSE(can_reveal());
}

TEST_F(DirectoryTest, FindsTheKeysThatAnApplicationHasInAnEnvironment) {
  add_key().environment = "dev";
  EXPECT_EQ(directory().find_signing_keys("dev", "shop", kRequestTime).size(), 1u);
  EXPECT_TRUE(directory().find_signing_keys("prod", "shop", kRequestTime).empty());
  EXPECT_TRUE(directory().find_signing_keys("dev", "ledger", kRequestTime).empty());
  content.access_keys[0].environment = "";
  EXPECT_EQ(directory().find_signing_keys("prod", "shop", kRequestTime).size(), 1u) << "a key of all environments";
  content.access_keys[0].role = Role::publisher;
  EXPECT_TRUE(directory().find_signing_keys("prod", "shop", kRequestTime).empty()) << "a key of a pipeline";
  content.access_keys[0].role = Role::viewer;
  content.access_keys[0].revoked = true;
  EXPECT_TRUE(directory().find_signing_keys("prod", "shop", kRequestTime).empty());
  add_key().secret_hash =
      boost::json::serialize(encode_workload_rule({.issuer = "kubernetes", .claims = {{"sub", {"web"}}}}));
  EXPECT_TRUE(directory().find_signing_keys("prod", "shop", kRequestTime).empty())
      << "a key without a secret cannot sign";
}

}  // namespace
}  // namespace cc::identity
