#include "server/service/instances/reported_text.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/service/access/access_keys.h"
#include "server/service/configs/configs.h"
#include "server/service/instances/instance_record.h"
#include "server/service/secrets/secret_access.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

class ReportedTextTest : public testing::Test {
 protected:
  static constexpr auto kOwn = "dev/shop/default/a.yaml", kShared = "dev/application/default/a.yaml";

  ReportedTextTest() {
    for (const char* address : {kOwn, kShared, "dev/toy/default/a.yaml"})
      publish(address);
    node.create_user("vera", {{.role = Role::viewer, .scope = {.environment = "dev", .application = "shop"}}});
    node.create_user("ada", {{.role = Role::admin, .scope = {.environment = "dev", .application = "shop"}}});
  }

  void publish(const std::string& address, bool is_secret = false) {
    ASSERT_TRUE(node.run(publish_config(
        node.services(), node.admin_context(),
        {.address = ConfigAddress::parse(address).value(), .source = NewContent{"a: 1\n"}, .secret = is_secret},
        {.force = true})));
  }
  RequestContext user(const std::string& name) { return node.make_context(node.make_bearer_token(name)); }
  RequestContext key(contract::CreateAccessKeyRequest request = {.applications = {"shop"}, .environment = "dev"}) {
    const auto created = node.run(create_access_key(node.services(), node.admin_context(), std::move(request)));
    return node.make_context("Bearer " + created.value().token);
  }
  static ReportedTextPtr reported_by(const RequestContext& reporter) {
    return make_reported_text(*reporter.caller, "the password is wrong", false);
  }
  // Returns true if `viewer` sees `text` as the reason for refusing the config at `address`.
  bool sees(const RequestContext& viewer, ReportedTextPtr text, const std::string& address = kOwn) {
    std::vector<MergedInstance> instances(1);
    instances[0].config_address = address;
    instances[0].refusal = MergedInstance::Refusal{.content = {}, .reason = std::move(text)};
    const std::vector pointers{&instances[0]};
    const auto list = [&]() -> Task<Result<>> {
      co_await reveal_refusal_reasons(node.services(), viewer, pointers);
      co_return co_await finalize_reveal_audit(node.services(), viewer, nullptr, false);
    };
    EXPECT_TRUE(node.run(list()));
    return instances[0].refusal->reason != nullptr;
  }
  std::size_t count_reveals() { return node.audit_records({.action = "config.reveal"}).size(); }

  TestNode node;
};

TEST_F(ReportedTextTest, IsNoSecretIfTheReporterHasNoneToRead) {
  publish("dev/toy/default/secret.yaml", true);
  EXPECT_TRUE(sees(user("vera"), reported_by(key())));
  EXPECT_TRUE(sees(user("ada"), reported_by(key())));
  EXPECT_EQ(count_reveals(), 0u);
}

TEST_F(ReportedTextTest, IsSecretAtEveryConfigIfTheReporterCanReadASecret) {
  publish("dev/shop/default/secret.yaml", true);
  EXPECT_FALSE(sees(user("vera"), reported_by(key())));
  EXPECT_EQ(count_reveals(), 0u);
  EXPECT_TRUE(sees(user("ada"), reported_by(key())));
  EXPECT_EQ(count_reveals(), 1u);
}

TEST_F(ReportedTextTest, IsNoSecretIfTheReporterMayNotReadSecrets) {
  publish("dev/shop/default/secret.yaml", true);
  const RequestContext reporter = key({.applications = {"shop"}, .environment = "dev", .can_read_secrets = false});
  EXPECT_TRUE(sees(user("vera"), reported_by(reporter)));
}

TEST_F(ReportedTextTest, IsSecretIfAConfigBecomesSecretLaterOrWasSecretBefore) {
  const ReportedTextPtr earlier = reported_by(key());
  publish(kOwn, true);
  EXPECT_FALSE(sees(user("vera"), earlier));
  publish(kOwn, false);
  EXPECT_FALSE(sees(user("vera"), reported_by(key())));
}

TEST_F(ReportedTextTest, IsHiddenFromOtherApplicationsAtASharedConfig) {
  EXPECT_FALSE(sees(key({.applications = {"toy"}}), reported_by(key()), kShared));
  EXPECT_TRUE(sees(key(), reported_by(key()), kShared));
}

TEST_F(ReportedTextTest, DoesNotCarryASharedSecretToTheAdministratorOfAnApplication) {
  publish("dev/application/default/secret.yaml", true);
  EXPECT_FALSE(sees(user("ada"), reported_by(key())));
  EXPECT_TRUE(sees(node.admin_context(), reported_by(key())));
}

TEST_F(ReportedTextTest, NeedsAccessToEveryEnvironmentAndApplicationOfTheReporter) {
  const ReportedTextPtr of_all_environments = reported_by(key({.applications = {"shop"}}));
  EXPECT_TRUE(sees(user("ada"), of_all_environments));
  publish("prod/shop/default/a.yaml");
  EXPECT_FALSE(sees(user("ada"), of_all_environments));
  EXPECT_FALSE(sees(user("ada"), reported_by(key({.environment = "dev", .role = Role::viewer}))));
}

TEST_F(ReportedTextTest, IsSecretOnANodeThatMayBeBehind) {
  const ReportedTextPtr text = reported_by(key());
  const RequestContext vera = user("vera"), admin = node.admin_context();
  node.cluster().multi_node = node.cluster().leaderless = true;
  EXPECT_FALSE(sees(vera, text));
  EXPECT_TRUE(sees(admin, text));
}

TEST_F(ReportedTextTest, StaysSecretAfterTheHistoryOfItsSecretsIsPurged) {
  ReportedText stored = *reported_by(key());
  stored.secret_applications = {{"dev", "shop"}};
  EXPECT_FALSE(sees(user("vera"), std::make_shared<const ReportedText>(stored)));
  EXPECT_TRUE(sees(user("ada"), std::make_shared<const ReportedText>(stored)));
  EXPECT_EQ(count_reveals(), 1u);
}

TEST_F(ReportedTextTest, GoesOnlyToNodesThatHoldAllSecretsOfTheReporter) {
  using Environments = std::vector<std::string>;
  EXPECT_TRUE(can_send_to_peer(*reported_by(key()), Environments{"dev"}));
  EXPECT_FALSE(can_send_to_peer(*reported_by(key()), Environments{"prod"}));
  EXPECT_FALSE(can_send_to_peer(*reported_by(key({.applications = {"shop"}})), Environments{"dev"}));
  EXPECT_TRUE(can_send_to_peer(*reported_by(key({.applications = {"shop"}})), Environments{"*"}));
  EXPECT_TRUE(can_send_to_peer(*reported_by(key({.applications = {"shop"}, .can_read_secrets = false})), {}));
}

}  // namespace
}  // namespace cc::service
