#include "server/service/secrets/secret_visibility.h"

#include <gmock/gmock.h>

#include "server/service/cluster/audit_queries.h"
#include "server/service/configs/compare.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/drafts.h"
#include "server/service/configs/history.h"
#include "server/service/configs/revisions.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

const ConfigKey kSecretKey{"dev", "shop", "default", "passwords.properties"};

class SecretVisibilityTest : public testing::Test {
 protected:
  SecretVisibilityTest() {
    node.user("vera", {{.role = Role::viewer, .scope = {.application = "shop"}}});
    node.user("paul", {{.role = Role::publisher, .scope = {.application = "shop"}}});
    node.user("ada", {{.role = Role::admin, .scope = {.application = "shop"}}});
    EXPECT_TRUE(publish_as(node.admin(), "a=1\n"));
  }
  Result<Change> publish_as(const Call& call, const std::string& content) {
    return node.run(publish(node.context(), call, {.key = kSecretKey, .content = content, .secret = true}));
  }
  Call as(const std::string& user) { return node.as(node.token(user)); }
  std::string read_as(const std::string& user) {
    return read_config(node.context(), as(user), kSecretKey).value()->content.unguarded();
  }

  const ReleasePtr& secret() { return secret_ = secret_ ? secret_ : node.view().find(kSecretKey.to_string()); }
  Result<> close(const Call& call, bool is_invalid = false) {
    return node.run(close_note(node.context(), call, nullptr, is_invalid));
  }

  TestNode node;

 private:
  ReleasePtr secret_;
};

TEST_F(SecretVisibilityTest, ShowsASecretOnlyToAdministratorsOfItsPlace) {
  EXPECT_EQ(read_as("vera"), kMask);
  EXPECT_EQ(read_as("paul"), kMask);
  EXPECT_EQ(read_as("ada"), "a=1\n");
}

TEST_F(SecretVisibilityTest, RecordsWhatARequestHasOpenedOnce) {
  const Call call = as("ada");
  EXPECT_EQ(open_content(call, *secret()), "a=1\n");
  EXPECT_EQ(open_content(call, *secret()), "a=1\n");
  ASSERT_TRUE(close(call));
  const auto audited = node.audited({.action = "config.reveal"});
  ASSERT_EQ(audited.size(), 1u);
  EXPECT_EQ(audited.front().actor, "ada");
  EXPECT_EQ(audited.front().target, kSecretKey.to_string());
  EXPECT_EQ(audited.front().count, 1u);
}

// The following tests are routes that forget a check.

TEST_F(SecretVisibilityTest, RefusesTheAnswerAndTheChangesOfARequestThatOpensAHiddenContent) {
  const Call call = as("paul");
  EXPECT_EQ(open_content(call, *secret()), kMask);
  EXPECT_EQ(publish_as(call, "b=1\n").error().code, Code::permission_denied);
  EXPECT_EQ(close(call).error().code, Code::permission_denied);
}

TEST_F(SecretVisibilityTest, SendsNoSecretThatWasNotOpened) {
  const Call call = as("ada");
  EXPECT_EQ(opened_content(*call.note, *secret()), kMask);
  EXPECT_FALSE(node.run(close_note(node.context(), call, secret().get(), false)));
}

TEST_F(SecretVisibilityTest, OpensNothingWhereNoRecordCanFollow) {
  Call call = as("ada");
  note_private(call);
  ASSERT_TRUE(close(call));
  EXPECT_EQ(open_content(call, *secret()), kMask) << "a stream, after its head";
  call.note = nullptr;
  EXPECT_EQ(open_content(call, *secret()), kMask) << "a protocol without a note";
}

TEST_F(SecretVisibilityTest, ReplacesTheErrorOfACheckOfAHiddenContent) {
  const Call call = as("paul");
  EXPECT_EQ(open_for_check(call, *secret()), "a=1\n");
  EXPECT_EQ(close(call, true).error().code, Code::invalid_argument);
  EXPECT_TRUE(close(call, false));
  end_check(call);
  EXPECT_TRUE(close(call, true));
}

TEST_F(SecretVisibilityTest, RemovesTheChecksumsOfAMaskedRelease) {
  const ReleasePtr masked = read_config(node.context(), as("vera"), kSecretKey).value();
  EXPECT_TRUE(is_masked(*masked));
  EXPECT_EQ(masked->md5 + masked->sha256, "");
}

TEST_F(SecretVisibilityTest, HidesChecksumsOfOthersFromPublishersWithoutAccess) {
  ASSERT_TRUE(publish_as(node.admin(), "a=2\n"));
  const auto back = node.run(roll_back(node.context(), as("paul"), kSecretKey, 1, "", std::nullopt));
  ASSERT_TRUE(back) << back.error().message;
  EXPECT_EQ(back->published.front().sha256, "");
  EXPECT_FALSE(back->published.front().deleted);
}

// The config is secret only after the first request.
TEST_F(SecretVisibilityTest, RecognisesARepeatedPublishWithoutAccess) {
  const ConfigKey key{"dev", "shop", "default", "new.properties"};
  const Call call = as("paul");
  for (const bool repeated : {false, true}) {
    const auto published = node.run(publish(node.context(), call, {.key = key, .content = "a=1\n", .secret = true}));
    ASSERT_TRUE(published) << published.error().message;
    EXPECT_EQ(published->repeated, repeated);
  }
}

// Paul publishes a guess, and then returns to the secret.
TEST_F(SecretVisibilityTest, DoesNotConfirmAGuessByARollback) {
  for (const char* guess : {"a=2\n", "a=1\n"}) {
    ASSERT_TRUE(publish_as(as("paul"), guess));
    const auto back = node.run(roll_back(node.context(), as("paul"), kSecretKey, 1, "", std::nullopt));
    ASSERT_TRUE(back) << back.error().message;
    EXPECT_FALSE(back->published.front().unchanged) << guess;

    const auto published = publish_as(as("paul"), guess);
    const auto reverted = node.run(roll_back_revision(
        node.context(), as("paul"), {.revision = published->revision, .comment = "", .force = false}));
    ASSERT_TRUE(reverted) << reverted.error().message;
    EXPECT_FALSE(reverted->published.front().unchanged) << guess;
  }
  const auto by_admin = node.run(roll_back(node.context(), node.admin(), kSecretKey, 1, "", std::nullopt));
  EXPECT_TRUE(by_admin->published.front().unchanged);
}

TEST_F(SecretVisibilityTest, KeepsADraftSecretWhenItsConfigIsNoLongerSecret) {
  ASSERT_TRUE(node.run(save_draft(node.context(), node.admin(),
                                  {.key = kSecretKey, .content = "a=5\n", .format = {}, .expected = {}, .base = {}})));
  ASSERT_TRUE(
      node.run(publish(node.context(), node.admin(), {.key = kSecretKey, .content = "b=1\n", .secret = false})));
  EXPECT_EQ(read_as("paul"), "b=1\n");
  EXPECT_EQ(node.run(read_draft(node.context(), as("paul"), kSecretKey)).value().content, kMask);
}

TEST_F(SecretVisibilityTest, LetsOnlyUsersWithAccessMakeASecretConfigPublic) {
  const auto publish_openly = [&](const Call& call) {
    return node.run(publish(node.context(), call, {.key = kSecretKey, .content = "a=3\n", .secret = false}));
  };
  const auto publish_draft_openly = [&](const Call& call) {
    return node.run(publish_draft(node.context(), call, {.key = kSecretKey, .secret = false}));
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
  const Side draft{.kind = Side::Kind::draft}, published{.kind = Side::Kind::published};
  ASSERT_TRUE(node.run(save_draft(node.context(), as("paul"), {.key = kSecretKey, .content = "a=1\n"})));
  const auto guessed = node.run(contents(node.context(), as("paul"), kSecretKey, draft, published)).value();
  EXPECT_EQ(guessed.before, "a=1\n");  // the author knows the content
  EXPECT_EQ(guessed.after, "***\n");
  const Side first{.kind = Side::Kind::version, .version = 1};
  const auto both = node.run(contents(node.context(), as("vera"), kSecretKey, first, published)).value();
  EXPECT_NE(both.before, both.after);
}

// The content of a config that becomes secret was often in earlier versions of it.
TEST_F(SecretVisibilityTest, HidesVersionsFromBeforeTheConfigWasSecret) {
  const ConfigKey key{"dev", "shop", "default", "was-open.properties"};
  const auto publish_one = [&](std::optional<bool> secret) {
    return node.run(publish(node.context(), node.admin(), {.key = key, .content = "a=1\n", .secret = secret}));
  };
  const auto first_for = [&](const std::string& user) {
    return node.run(read_release(node.context(), as(user), key, 1)).value().value->content.unguarded();
  };
  ASSERT_TRUE(publish_one(std::nullopt));
  EXPECT_EQ(first_for("vera"), "a=1\n");
  ASSERT_TRUE(publish_one(true));
  EXPECT_EQ(first_for("vera"), kMask);
  EXPECT_EQ(first_for("ada"), "a=1\n");
  const Side first{.kind = Side::Kind::version, .version = 1}, published{.kind = Side::Kind::published};
  EXPECT_EQ(node.run(contents(node.context(), as("vera"), key, first, published)).value().before, "***\n");
  for (const ReleaseInfo& info : node.run(history(node.context(), as("vera"), key, {})).value().value.items) {
    EXPECT_TRUE(info.secret);
    EXPECT_EQ(info.size, 0u);
    EXPECT_EQ(info.md5 + info.sha256, "");
  }
}

TEST_F(SecretVisibilityTest, HidesVersionsFromWhenTheConfigWasSecretInComparisons) {
  const std::string key = kSecretKey.to_string();
  const ComparedPlace then{.place = key, .at = node.view().find(key)->revision}, now{.place = key};
  ASSERT_TRUE(
      node.run(publish(node.context(), node.admin(), {.key = kSecretKey, .content = "a=2\n", .secret = false})));
  const Comparison seen = node.run(compare(node.context(), as("vera"), {then, now})).value();
  ASSERT_EQ(seen.configs.size(), 1u);
  EXPECT_EQ(seen.configs.front().difference, contract::Difference::hidden);
  EXPECT_TRUE(seen.configs.front().keys.empty());
  const Comparison by_admin = node.run(compare(node.context(), as("ada"), {then, now})).value();
  ASSERT_EQ(by_admin.configs.front().keys.size(), 1u);
  EXPECT_EQ(by_admin.configs.front().keys.front().left.value_or(""), kMask);
}

TEST_F(SecretVisibilityTest, KeepsChecksumsOfSecretsAndDraftsOutOfTheAuditLog) {
  const std::string open = "dev/shop/default/open.properties", secret = "dev/shop/default/secret.properties";
  const auto records = [&](const std::string& target) {
    std::string all;
    for (const AuditRecord& record :
         node.run(audit_records(node.context(), node.admin(), {.target = target}, {})).value().value.items)
      all += record.before + record.after + "\n";
    return all;
  };
  for (const std::string& name : {open, secret}) {
    const ConfigKey key = ConfigKey::parse(name).value();
    ASSERT_TRUE(node.run(save_draft(node.context(), node.admin(), {.key = key, .content = "a=1\n"})));
    EXPECT_THAT(records(name), testing::Not(testing::HasSubstr("md5")));
    ASSERT_TRUE(node.run(publish_draft(node.context(), node.admin(), {.key = key})));
    EXPECT_THAT(records(name), testing::HasSubstr("md5"));
  }
  ASSERT_TRUE(node.run(publish(node.context(), node.admin(),
                               {.key = ConfigKey::parse(secret).value(), .content = "a=1\n", .secret = true})));
  EXPECT_THAT(records(open), testing::HasSubstr("md5"));
  for (const char* sum : {"md5", "sha256", "size"})
    EXPECT_THAT(records(secret), testing::Not(testing::HasSubstr(sum)));
  EXPECT_THAT(records(secret), testing::HasSubstr("\"version\":2"));
}

}  // namespace
}  // namespace cc::service
