#include "server/service/schemas/schemas.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/test_errors.h"
#include "documents/schema/errors.h"
#include "server/service/checks/check_config.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/drafts.h"
#include "server/service/history/history.h"
#include "server/service/history/rollback.h"
#include "server/service/propose.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

using testing::HasSubstr;

constexpr std::string_view kPortIsANumber = R"({"properties": {"port": {"type": "integer"}}, "required": ["port"]})";

class Schemas : public testing::Test {
 protected:
  static ConfigAddress key(std::string_view text) { return ConfigAddress::parse(text).value(); }

  Result<PutSchemaResponse> put(std::string_view pattern, std::string_view schema, bool dry_run = false) {
    return put(node.admin_context(), pattern, schema, dry_run);
  }
  Result<PutSchemaResponse> put(RequestContext ctx, std::string_view pattern, std::string_view schema,
                                bool dry_run = false) {
    ctx.dry_run = dry_run;
    return node.run(
        put_schema(node.services(), ctx,
                   {.address_pattern = key(pattern), .content = std::string(schema), .expected_revision = {}}));
  }
  Result<PublishResult> publish(std::string content, std::optional<bool> secret = {}) {
    return node.run(
        service::publish_config(node.services(), node.admin_context(),
                                {.address = kAddress, .source = NewContent{std::move(content)}, .secret = secret}));
  }

  TestNode node;
  const ConfigAddress kAddress = key("dev/shop/default/application.yaml");
};

TEST_F(Schemas, RejectContentThatDoesNotMatch) {
  ASSERT_TRUE(put("*/shop/*/application.yaml", kPortIsANumber));
  const auto refused = publish("port: eighty\n");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::invalid_argument);
  EXPECT_EQ(refused.error().message, "application.yaml: line 1, column 7: port must be an integer, not \"eighty\"");
  EXPECT_TRUE(publish("port: 80\n"));
}

TEST_F(Schemas, ApplyAllMatchingSchemas) {
  ASSERT_TRUE(put("*/shop/*/application.yaml", kPortIsANumber));
  ASSERT_TRUE(put("dev/*/*/*.yaml", R"({"required": ["host"]})"));
  ASSERT_TRUE(put("prod/*/*/*.yaml", R"({"required": ["replicas"]})"));
  const auto refused = publish("port: x\n");
  EXPECT_THAT(refused.error(), HasReason("violation_required", {{"subject", "host"}}));
  EXPECT_THAT(refused.error(),
              HasReason("violation_wrong_value", {{"subject", "port"}, {"expected", errors::DescribedInteger{}}}));
  EXPECT_TRUE(publish("port: 80\nhost: a\n"));
}

TEST_F(Schemas, ApplyAlsoWithTheFormatText) {
  ASSERT_TRUE(put("*/*/*/*", kPortIsANumber));
  const auto refused = node.run(
      service::publish_config(node.services(), node.admin_context(),
                              {.address = kAddress, .source = NewContent{"port: eighty\n", ConfigFormat::text}}));
  EXPECT_THAT(refused.error(),
              HasReason("violation_wrong_value", {{"subject", "port"}, {"expected", errors::DescribedInteger{}}}));
}

TEST_F(Schemas, ApplyInTheFormatOfTheName) {
  const auto publish_as = [&](std::string_view name, ConfigFormat format, const std::string& content) {
    return node.run(service::publish_config(node.services(), node.admin_context(),
                                            {.address = key(name), .source = NewContent{content, format}}));
  };
  const std::string nested = "server:\n  port: eighty\n";
  ASSERT_TRUE(publish_as("dev/shop/default/a.yaml", ConfigFormat::text, nested));
  ASSERT_TRUE(publish_as("dev/shop/default/a.yaml", ConfigFormat::text, "a: [\n")) << "no rule applies yet";
  ASSERT_TRUE(publish_as("dev/shop/default/plain", ConfigFormat::yaml, "server:\n  port: 80\n"));
  const auto saved = put("*/*/*/*", R"({"properties": {"server": {"properties": {"port": {"type": "integer"}}}}})");
  EXPECT_EQ(saved.value().violating_count, 1u);

  EXPECT_FALSE(publish_as("dev/shop/default/b.yaml", ConfigFormat::properties, nested));
  EXPECT_FALSE(publish_as("dev/shop/default/plain", ConfigFormat::text, nested)) << "applications read it as YAML";
  EXPECT_FALSE(publish_as("dev/shop/default/plain", ConfigFormat::text, "server:\n  port: 81\n"))
      << "the next version would not be checked";
  const ConfigAddress plain = key("dev/shop/default/plain");
  ASSERT_TRUE(node.run(delete_config(node.services(), node.admin_context(), plain, "", std::nullopt)));
  EXPECT_FALSE(publish_as("dev/shop/default/plain", ConfigFormat::text, nested))
      << "a deletion does not end the schema";
  const auto again = node.run(service::publish_config(
      node.services(), node.admin_context(), {.address = plain, .source = NewContent{"server:\n  port: 80\n"}}));
  EXPECT_EQ(again.value().published.at(0).format, "yaml") << "some protocols cannot give a format";
  const auto unreadable = publish_as("dev/shop/default/b.yaml", ConfigFormat::text, nested + "a: 1\na: 2\n");
  ASSERT_FALSE(unreadable);
  EXPECT_THAT(unreadable.error(), HasReason("format_required_by_policy", {{"format", "yaml"}}));
  EXPECT_FALSE(publish_as("dev/shop/default/b.json", ConfigFormat::text, "# no comment\n{}"));
  EXPECT_TRUE(publish_as("dev/shop/default/b.yaml", ConfigFormat::text, "server:\n  port: 80\n"));
  EXPECT_TRUE(publish_as("dev/shop/default/notes.txt", ConfigFormat::text, nested));
}

TEST_F(Schemas, ReportErrorsDespiteManyWarnings) {
  ASSERT_TRUE(put("*/*/*/*", kPortIsANumber));
  std::string content;
  for (int i = 0; i < 300; ++i)
    content += fmt::format("country{}: NO\n", i);
  EXPECT_FALSE(publish(content + "port: eighty\n"));
  EXPECT_TRUE(publish(content + "port: 80\n"));
}

TEST_F(Schemas, ReturnAllProblemsToAnEditor) {
  ASSERT_TRUE(put("*/*/*/*", R"({"properties": {"a": {"type": "integer"}, "b": {"type": "integer"}}})"));
  const auto checked = node.run(check_config(node.services(), node.admin_context(),
                                             {.address = kAddress, .content = "a: x\nb: y\n", .format = {}}));
  ASSERT_EQ(checked->problems.size(), 2);
  EXPECT_EQ(checked->problems[0].reason, "a must be an integer, not \"x\"");
  EXPECT_EQ(checked->problems[1].line, 2);
}

TEST_F(Schemas, CheckADraftWhenItIsPublished) {
  ASSERT_TRUE(put("*/*/*/*", kPortIsANumber));
  const auto saved = node.run(
      save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"port: eighty\n"}}));
  ASSERT_TRUE(saved) << saved.error().message;
  EXPECT_THAT(saved->validation_error->message,
              HasReason("violation_wrong_value", {{"subject", "port"}, {"expected", errors::DescribedInteger{}}}));
  const auto published =
      node.run(publish_config(node.services(), node.admin_context(), {.address = kAddress, .source = FromDraft{}}));
  EXPECT_THAT(published.error(),
              HasReason("violation_wrong_value", {{"subject", "port"}, {"expected", errors::DescribedInteger{}}}));
}

TEST_F(Schemas, KeepPublishedConfigsButCheckRollbacks) {
  ASSERT_TRUE(publish("port: eighty\n"));
  ASSERT_TRUE(publish("port: ninety\n"));
  const auto saved = put("*/shop/*/application.yaml", kPortIsANumber);
  ASSERT_TRUE(saved) << saved.error().message;
  EXPECT_EQ(saved->checked_count, 1);
  EXPECT_EQ(saved->violating_count, 1);
  ASSERT_EQ(saved->configs.size(), 1);
  EXPECT_EQ(saved->configs[0].problems[0].message, "port must be an integer, not \"ninety\"");
  EXPECT_EQ(node.view().find(kAddress.to_string())->content.unchecked_bytes(), "port: ninety\n");
  const auto back = node.run(roll_back_config(node.services(), node.admin_context(), kAddress, 1, "", {}));
  EXPECT_THAT(back.error().message,
              HasSubstr("release 1 of application.yaml: line 1, column 7: port must be an integer"));
}

TEST_F(Schemas, SaveNothingInADryRun) {
  ASSERT_TRUE(publish("port: eighty\n"));
  const auto would = put("*/*/*/*", kPortIsANumber, true);
  EXPECT_EQ(would->violating_count, 1);
  EXPECT_EQ(would->revision, 0);
  EXPECT_EQ(put("nowhere/*/*/*", kPortIsANumber, true).error().code, Code::not_found) << "as without a dry run";
  EXPECT_TRUE(publish("port: ninety\n"));
}

TEST_F(Schemas, KeepValuesOfSecretConfigsOutOfErrors) {
  ASSERT_TRUE(put("*/*/*/*", kPortIsANumber));
  const auto refused = publish("port: hunter2\n", true);
  EXPECT_EQ(refused.error().message, "application.yaml: line 1, column 7: port must be an integer");
}

TEST_F(Schemas, RequirePermissionForTheWholePattern) {
  node.create_user("shopkeeper", {{.role = Role::admin, .scope = {.application = "shop"}}});
  node.create_user("publisher", {{.role = Role::publisher, .scope = {}}});
  const RequestContext shopkeeper = node.make_context(node.make_bearer_token("shopkeeper"));
  EXPECT_TRUE(put(shopkeeper, "*/shop/*/application.yaml", "{}"));
  EXPECT_EQ(put(shopkeeper, "*/*/*/application.yaml", "{}").error().code, Code::permission_denied);
  EXPECT_EQ(put(shopkeeper, "*/shop*/*/application.yaml", "{}").error().code, Code::permission_denied);
  EXPECT_EQ(put(node.make_context(node.make_bearer_token("publisher")), "*/shop/*/a.yaml", "{}").error().code,
            Code::permission_denied);
}

// Applying refuses content that was checked before the schema was saved. The service then checks it again and returns
// the problem.
TEST_F(Schemas, ApplyAlsoIfSavedBetweenCheckAndCommit) {
  const auto before = node.services().schemas;
  ASSERT_TRUE(put("*/*/*/*", kPortIsANumber));
  const auto after = std::exchange(node.services().schemas, before);  // this thread does not have the schema yet
  log::Command command;
  auto& item = *command.mutable_publish_configs()->add_configs();
  item.mutable_address()->set_environment("dev");
  item.mutable_address()->set_application("shop");
  item.mutable_address()->set_cluster("default");
  item.mutable_address()->set_name("application.yaml");
  item.set_format("yaml");
  item.set_content("port: eighty\n");
  const auto outcome = node.run(propose(node.services(), node.system_context(), std::move(command)));
  EXPECT_EQ(outcome.error().code, Code::conflict);
  node.services().schemas = after;
  EXPECT_THAT(publish("port: eighty\n").error(),
              HasReason("violation_wrong_value", {{"subject", "port"}, {"expected", errors::DescribedInteger{}}}));
}

TEST_F(Schemas, ReturnTheCombinedSchemaOfAConfigToAnEditor) {
  const auto effective = [&] { return read_effective_schema(node.services(), node.admin_context(), kAddress).value(); };
  EXPECT_EQ(effective().content, "{}");
  ASSERT_TRUE(put("*/shop/*/application.yaml", kPortIsANumber));
  const EffectiveSchema single = effective();
  EXPECT_EQ(single.content, kPortIsANumber);
  ASSERT_TRUE(put("*/*/*/*", R"({"required": ["host"]})"));
  EXPECT_NE(effective().etag, single.etag);
  EXPECT_THAT(effective().content, HasSubstr("allOf"));
}

TEST_F(Schemas, CanBeProposedFromPublishedConfigs) {
  ASSERT_TRUE(publish("port: 80\nhost: a\n"));
  const auto proposed = node.run(generate_schema(node.services(), node.admin_context(), {"*/shop/*/application.yaml"}));
  EXPECT_THAT(proposed.value(), HasSubstr(R"("required":["port","host"])"));
  EXPECT_EQ(node.run(generate_schema(node.services(), node.admin_context(), {"*/none/*/*"})).error().code,
            Code::not_found);
}

}  // namespace
}  // namespace cc::service
