#include "server/service/secrets/secret_visibility.h"

#include <gmock/gmock.h>

#include "server/service/audit/audit_queries.h"
#include "server/service/configs/compare.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/drafts.h"
#include "server/service/history/history.h"
#include "server/service/history/revisions.h"
#include "server/service/history/rollback.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

const ConfigAddress kSecretAddress{"dev", "shop", "default", "passwords.properties"};

class SecretVisibilityTest : public testing::Test {
 protected:
  SecretVisibilityTest() {
    node.create_user("vera", {{.role = Role::viewer, .scope = {.application = "shop"}}});
    node.create_user("paul", {{.role = Role::publisher, .scope = {.application = "shop"}}});
    node.create_user("ada", {{.role = Role::admin, .scope = {.application = "shop"}}});
    EXPECT_TRUE(publish_as(node.admin_context(), "a=1\n"));
  }
  Result<PublishResult> publish_as(const RequestContext& ctx, const std::string& content) {
    return node.run(publish_config(node.services(), ctx,
                                   {.address = kSecretAddress, .source = NewContent{content}, .secret = true}));
  }
  RequestContext as(const std::string& user) { return node.make_context(node.make_bearer_token(user)); }
  std::string read_as(const std::string& user) {
    return read_config(node.services(), as(user), kSecretAddress).value()->content.unchecked_bytes();
  }

  const ReleasePtr& secret() { return secret_ = secret_ ? secret_ : node.view().find(kSecretAddress.to_string()); }
  Result<> close(const RequestContext& ctx, bool is_invalid = false) {
    return node.run(finalize_reveal_audit(node.services(), ctx, nullptr, is_invalid));
  }

  TestNode node;

 private:
  ReleasePtr secret_;
};

TEST_F(SecretVisibilityTest, ShowsASecretOnlyToAdministratorsOfItsPlace) {
  EXPECT_EQ(read_as("vera"), kSecretMask);
  EXPECT_EQ(read_as("paul"), kSecretMask);
  EXPECT_EQ(read_as("ada"), "a=1\n");
}

TEST_F(SecretVisibilityTest, RecordsWhatARequestHasOpenedOnce) {
  const RequestContext ctx = as("ada");
  EXPECT_EQ(reveal_content(ctx, *secret()), "a=1\n");
  EXPECT_EQ(reveal_content(ctx, *secret()), "a=1\n");
  ASSERT_TRUE(close(ctx));
  const auto audited = node.audit_records({.action = "config.reveal"});
  ASSERT_EQ(audited.size(), 1u);
  EXPECT_EQ(audited.front().actor, "ada");
  EXPECT_EQ(audited.front().target, kSecretAddress.to_string());
  EXPECT_EQ(audited.front().attempt_count, 1u);
}

// The following tests are routes that forget a check.

TEST_F(SecretVisibilityTest, RefusesTheResponseAndTheChangesOfARequestThatOpensAHiddenContent) {
  const RequestContext ctx = as("paul");
  EXPECT_EQ(reveal_content(ctx, *secret()), kSecretMask);
  EXPECT_EQ(publish_as(ctx, "b=1\n").error().code, Code::permission_denied);
  EXPECT_EQ(close(ctx).error().code, Code::permission_denied);
}

TEST_F(SecretVisibilityTest, SendsNoSecretThatWasNotOpened) {
  const RequestContext ctx = as("ada");
  EXPECT_EQ(content_if_revealed(*ctx.secret_accesses, *secret()), kSecretMask);
  EXPECT_FALSE(node.run(finalize_reveal_audit(node.services(), ctx, secret().get(), false)));
}

TEST_F(SecretVisibilityTest, OpensNothingWhereNoRecordCanFollow) {
  RequestContext ctx = as("ada");
  mark_response_private(ctx);
  ASSERT_TRUE(close(ctx));
  EXPECT_EQ(reveal_content(ctx, *secret()), kSecretMask) << "a stream, after its head";
  ctx.secret_accesses = nullptr;
  EXPECT_EQ(reveal_content(ctx, *secret()), kSecretMask) << "a protocol without a note";
}

TEST_F(SecretVisibilityTest, ReplacesTheErrorOfACheckOfAHiddenContent) {
  const RequestContext ctx = as("paul");
  EXPECT_EQ(read_content_for_validation(ctx, *secret()), "a=1\n");
  EXPECT_EQ(close(ctx, true).error().code, Code::invalid_argument);
  EXPECT_TRUE(close(ctx, false));
  end_secret_validation(ctx);
  EXPECT_TRUE(close(ctx, true));
}

TEST_F(SecretVisibilityTest, RemovesTheChecksumsOfAMaskedRelease) {
  const ReleasePtr masked = read_config(node.services(), as("vera"), kSecretAddress).value();
  EXPECT_TRUE(is_content_masked(*masked));
  EXPECT_EQ(masked->md5 + masked->sha256, "");
}

TEST_F(SecretVisibilityTest, HidesChecksumsOfOthersFromPublishersWithoutAccess) {
  ASSERT_TRUE(publish_as(node.admin_context(), "a=2\n"));
  const auto back = node.run(roll_back_config(node.services(), as("paul"), kSecretAddress, 1, "", std::nullopt));
  ASSERT_TRUE(back) << back.error().message;
  EXPECT_EQ(back->published.front().sha256, "");
  EXPECT_FALSE(back->published.front().deleted);
}

// The config is secret only after the first request.
TEST_F(SecretVisibilityTest, RecognisesARepeatedPublishWithoutAccess) {
  const ConfigAddress address{"dev", "shop", "default", "new.properties"};
  const RequestContext ctx = as("paul");
  for (const bool repeated : {false, true}) {
    const auto published = node.run(
        publish_config(node.services(), ctx, {.address = address, .source = NewContent{"a=1\n"}, .secret = true}));
    ASSERT_TRUE(published) << published.error().message;
    EXPECT_EQ(published->replayed, repeated);
  }
}

// Paul publishes a guess, and then returns to the secret.
TEST_F(SecretVisibilityTest, DoesNotConfirmAGuessByARollback) {
  for (const char* guess : {"a=2\n", "a=1\n"}) {
    ASSERT_TRUE(publish_as(as("paul"), guess));
    const auto back = node.run(roll_back_config(node.services(), as("paul"), kSecretAddress, 1, "", std::nullopt));
    ASSERT_TRUE(back) << back.error().message;
    EXPECT_FALSE(back->published.front().unchanged) << guess;

    const auto published = publish_as(as("paul"), guess);
    const auto reverted = node.run(roll_back_revision(
        node.services(), as("paul"), {.revision = published->revision, .comment = "", .force = false}));
    ASSERT_TRUE(reverted) << reverted.error().message;
    EXPECT_FALSE(reverted->published.front().unchanged) << guess;
  }
  const auto by_admin =
      node.run(roll_back_config(node.services(), node.admin_context(), kSecretAddress, 1, "", std::nullopt));
  EXPECT_TRUE(by_admin->published.front().unchanged);
}

TEST_F(SecretVisibilityTest, KeepsADraftSecretWhenItsConfigIsNoLongerSecret) {
  ASSERT_TRUE(node.run(
      save_draft(node.services(), node.admin_context(), {.address = kSecretAddress, .source = NewContent{"a=5\n"}})));
  ASSERT_TRUE(node.run(publish_config(node.services(), node.admin_context(),
                                      {.address = kSecretAddress, .source = NewContent{"b=1\n"}, .secret = false})));
  EXPECT_EQ(read_as("paul"), "b=1\n");
  EXPECT_EQ(node.run(read_draft(node.services(), as("paul"), kSecretAddress)).value().content, kSecretMask);
}

TEST_F(SecretVisibilityTest, LetsOnlyUsersWithAccessMakeASecretConfigPublic) {
  const auto publish_openly = [&](const RequestContext& ctx) {
    return node.run(publish_config(node.services(), ctx,
                                   {.address = kSecretAddress, .source = NewContent{"a=3\n"}, .secret = false}));
  };
  const auto publish_draft_openly = [&](const RequestContext& ctx) {
    return node.run(
        publish_config(node.services(), ctx, {.address = kSecretAddress, .source = FromDraft{}, .secret = false}));
  };
  EXPECT_EQ(publish_openly(as("paul")).error().code, Code::permission_denied);
  EXPECT_EQ(publish_draft_openly(as("paul")).error().code, Code::permission_denied);
  EXPECT_TRUE(publish_openly(as("ada")));
  EXPECT_EQ(read_as("vera"), "a=3\n");
}

TEST_F(SecretVisibilityTest, RejectsTheMaskAsNewContent) {
  EXPECT_EQ(publish_as(as("paul"), "***").error().code, Code::invalid_argument);
  EXPECT_EQ(publish_as(as("paul"), "b=1\n*** \n").error().code, Code::invalid_argument);
  EXPECT_TRUE(publish_as(as("paul"), "b=***\n"));
}

TEST_F(SecretVisibilityTest, RejectsComparisonsWithoutAccessToBothSides) {
  const DiffSide draft{.kind = DiffSide::Kind::draft}, published{.kind = DiffSide::Kind::published};
  ASSERT_TRUE(
      node.run(save_draft(node.services(), as("paul"), {.address = kSecretAddress, .source = NewContent{"a=1\n"}})));
  const auto guessed =
      node.run(load_diff_contents(node.services(), as("paul"), kSecretAddress, draft, published)).value();
  EXPECT_EQ(guessed.before, "a=1\n");  // the author knows the content
  EXPECT_EQ(guessed.after, "***\n");
  const DiffSide first{.kind = DiffSide::Kind::release, .release_number = 1};
  const auto both = node.run(load_diff_contents(node.services(), as("vera"), kSecretAddress, first, published)).value();
  EXPECT_NE(both.before, both.after);
}

// The content of a config that becomes secret was often in earlier versions of it.
TEST_F(SecretVisibilityTest, HidesVersionsFromBeforeTheConfigWasSecret) {
  const ConfigAddress address{"dev", "shop", "default", "was-open.properties"};
  const auto publish_one = [&](std::optional<bool> secret) {
    return node.run(publish_config(node.services(), node.admin_context(),
                                   {.address = address, .source = NewContent{"a=1\n"}, .secret = secret}));
  };
  const auto first_for = [&](const std::string& user) {
    return node.run(read_release(node.services(), as(user), address, 1)).value().value->content.unchecked_bytes();
  };
  ASSERT_TRUE(publish_one(std::nullopt));
  EXPECT_EQ(first_for("vera"), "a=1\n");
  ASSERT_TRUE(publish_one(true));
  EXPECT_EQ(first_for("vera"), kSecretMask);
  EXPECT_EQ(first_for("ada"), "a=1\n");
  const DiffSide first{.kind = DiffSide::Kind::release, .release_number = 1},
      published{.kind = DiffSide::Kind::published};
  EXPECT_EQ(node.run(load_diff_contents(node.services(), as("vera"), address, first, published)).value().before,
            "***\n");
  for (const ReleaseInfo& info :
       node.run(list_releases(node.services(), as("vera"), address, {})).value().value.items) {
    EXPECT_TRUE(info.is_secret);
    EXPECT_EQ(info.size_bytes, 0u);
    EXPECT_EQ(info.md5 + info.sha256, "");
  }
}

TEST_F(SecretVisibilityTest, HidesVersionsFromWhenTheConfigWasSecretInComparisons) {
  const std::string key = kSecretAddress.to_string();
  const CompareSide then{.scope = key, .as_of = node.view().find(key)->revision}, now{.scope = key};
  ASSERT_TRUE(node.run(publish_config(node.services(), node.admin_context(),
                                      {.address = kSecretAddress, .source = NewContent{"a=2\n"}, .secret = false})));
  const CompareResponse seen = node.run(compare_scopes(node.services(), as("vera"), {then, now})).value();
  ASSERT_EQ(seen.configs.size(), 1u);
  EXPECT_EQ(seen.configs.front().kind, contract::ConfigDiffKind::hidden);
  EXPECT_TRUE(seen.configs.front().keys.empty());
  const CompareResponse by_admin = node.run(compare_scopes(node.services(), as("ada"), {then, now})).value();
  ASSERT_EQ(by_admin.configs.front().keys.size(), 1u);
  EXPECT_EQ(by_admin.configs.front().keys.front().left.value_or(""), kSecretMask);
}

TEST_F(SecretVisibilityTest, KeepsChecksumsOfSecretsAndDraftsOutOfTheAuditLog) {
  const std::string open = "dev/shop/default/open.properties", secret = "dev/shop/default/secret.properties";
  const auto records = [&](const std::string& target) {
    std::string all;
    for (const AuditRecord& record :
         node.run(list_audit_records(node.services(), node.admin_context(), {.target = target}, {}))
             .value()
             .value.items)
      all += record.before_json + record.after_json + "\n";
    return all;
  };
  for (const std::string& name : {open, secret}) {
    const ConfigAddress address = ConfigAddress::parse(name).value();
    ASSERT_TRUE(node.run(
        save_draft(node.services(), node.admin_context(), {.address = address, .source = NewContent{"a=1\n"}})));
    EXPECT_THAT(records(name), testing::Not(testing::HasSubstr("md5")));
    ASSERT_TRUE(
        node.run(publish_config(node.services(), node.admin_context(), {.address = address, .source = FromDraft{}})));
    EXPECT_THAT(records(name), testing::HasSubstr("md5"));
  }
  ASSERT_TRUE(node.run(publish_config(
      node.services(), node.admin_context(),
      {.address = ConfigAddress::parse(secret).value(), .source = NewContent{"a=1\n"}, .secret = true})));
  EXPECT_THAT(records(open), testing::HasSubstr("md5"));
  for (const char* sum : {"md5", "sha256", "size"})
    EXPECT_THAT(records(secret), testing::Not(testing::HasSubstr(sum)));
  EXPECT_THAT(records(secret), testing::HasSubstr("\"version\":2"));
}

}  // namespace
}  // namespace cc::service
