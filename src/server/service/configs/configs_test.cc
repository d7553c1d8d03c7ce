#include "server/service/configs/configs.h"

#include <gmock/gmock.h>

#include "base/crypto/crypto.h"
#include "base/test_errors.h"
#include "server/service/configs/drafts.h"
#include "server/service/history/history.h"
#include "server/service/history/rollback.h"
#include "server/service/propose.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

const ConfigAddress kAddress = ConfigAddress::parse("dev/shop/default/application.yaml").value();

Result<PublishResult> publish(TestNode& node, const RequestContext& ctx, const std::string& content,
                              std::optional<Revision> expected = {}, const ConfigAddress& address = kAddress) {
  return node.run(service::publish_config(
      node.services(), ctx, {.address = address, .source = NewContent{content}, .expected_revision = expected},
      {.comment = "why"}));
}

Code result_code(const auto& result) {
  EXPECT_FALSE(result.has_value());
  return result ? Code::internal : result.error().code;
}

TEST(Publish, CreatesTheFirstReleaseAndTheNext) {
  TestNode node;
  const auto first = publish(node, node.admin_context(), "a: 1\n");
  ASSERT_TRUE(first) << first.error().message;
  ASSERT_EQ(first->published.size(), 1u);
  EXPECT_EQ(first->published[0].address, kAddress.to_string());
  EXPECT_EQ(first->published[0].release_number, 1u);
  EXPECT_EQ(first->published[0].md5, md5_hex("a: 1\n"));
  EXPECT_EQ(first->published[0].sha256, sha256_hex("a: 1\n"));
  EXPECT_TRUE(first->created);
  const auto second = publish(node, node.admin_context(), "a: 2\n");
  EXPECT_EQ(second->published[0].release_number, 2u);
  EXPECT_GT(second->revision, first->revision);
  EXPECT_FALSE(second->created);
}

TEST(Publish, IsVisibleToItsAuthorImmediately) {
  TestNode node;
  const RequestContext admin = node.admin_context();
  const auto change = publish(node, admin, "a: 1\n");
  const auto release = read_config(node.services(), admin, kAddress);
  ASSERT_TRUE(release && *release);
  EXPECT_EQ((*release)->content.unchecked_bytes(), "a: 1\n");
  EXPECT_EQ((*release)->revision, change->revision);
  EXPECT_EQ((*release)->author, "admin");
  EXPECT_EQ((*release)->comment, "why");
}

TEST(Publish, CreatesNoSecondReleaseForARepeatedRequest) {
  TestNode node;
  const RequestContext admin = node.admin_context();
  const auto first = publish(node, admin, "a: 1\n");
  const auto again = publish(node, admin, "a: 1\n");
  EXPECT_TRUE(again->replayed);
  EXPECT_EQ(again->published[0].release_number, 1u);
  EXPECT_EQ(again->revision, first->revision);
  EXPECT_EQ(node.view().find(kAddress.to_string())->number, 1u);
}

TEST(Publish, AcceptsOneOfTwoChangesBasedOnTheSameRevision) {
  TestNode node;
  const auto seen = publish(node, node.admin_context(), "a: 1\n")->revision;
  const RequestContext first_ctx = node.admin_context(), other = node.admin_context();
  auto first = node.start(service::publish_config(
      node.services(), first_ctx, {.address = kAddress, .source = NewContent{"a: 2\n"}, .expected_revision = seen}));
  auto second = node.start(service::publish_config(
      node.services(), other, {.address = kAddress, .source = NewContent{"a: 3\n"}, .expected_revision = seen}));
  const auto a = first->wait_for_result(), b = second->wait_for_result();
  EXPECT_NE(a.has_value(), b.has_value());
  EXPECT_EQ((a ? b : a).error().code, Code::conflict);
  EXPECT_EQ(node.view().find(kAddress.to_string())->number, 2u);
}

TEST(Publish, RejectsAnExistingConfigIfNoneIsExpected) {
  TestNode node;
  ASSERT_TRUE(publish(node, node.admin_context(), "a: 1\n", Revision{0}));
  EXPECT_EQ(result_code(publish(node, node.admin_context(), "a: 2\n", Revision{0})), Code::conflict);
}

TEST(Publish, RejectsContentThatDoesNotMatchItsFormat) {
  TestNode node;
  const auto refused = publish(node, node.admin_context(), "a: 1\na: 2\n");
  ASSERT_EQ(result_code(refused), Code::invalid_argument);
  EXPECT_THAT(refused.error().message, HasSubstr("application.yaml"));
  EXPECT_THAT(refused.error().message, HasSubstr("line 2"));
  EXPECT_THAT(refused.error().details_json, HasSubstr("\"line\":2"));
  EXPECT_EQ(node.view().find(kAddress.to_string()), nullptr);
}

TEST(Publish, ChecksLargeContent) {
  TestNode node;
  std::string large = "a: 1\n";
  while (large.size() < 200'000)
    large += "key" + std::to_string(large.size()) + ": value\n";
  EXPECT_TRUE(publish(node, node.admin_context(), large));
  EXPECT_EQ(result_code(publish(node, node.admin_context(), large + "a: 2\n")), Code::invalid_argument);
}

TEST(Publish, KeepsTheFormatUntilAnotherIsGiven) {
  TestNode node;
  const ConfigAddress address = ConfigAddress::parse("dev/shop/default/settings").value();
  const auto with = [&](std::string content, std::optional<ConfigFormat> format) {
    return node.run(service::publish_config(node.services(), node.admin_context(),
                                            {.address = address, .source = NewContent{std::move(content), format}}));
  };
  ASSERT_TRUE(with("{}", ConfigFormat::json));
  EXPECT_EQ(result_code(with("no json", std::nullopt)), Code::invalid_argument);
  ASSERT_TRUE(with("no json", ConfigFormat::text));
  EXPECT_EQ(node.view().find(address.to_string())->format, ConfigFormat::text);
}

TEST(Publish, LimitsSizeAndComment) {
  TestNode node;
  node.services().limits.max_content_bytes = 100;
  EXPECT_TRUE(publish(node, node.admin_context(), std::string(100, '#')));
  const auto large = publish(node, node.admin_context(), std::string(101, '#'));
  ASSERT_EQ(result_code(large), Code::exhausted);
  EXPECT_THAT(large.error().details_json, HasSubstr("\"limit_bytes\":100"));  // HTTP then responds with 413
  const auto long_comment = node.run(service::publish_config(node.services(), node.admin_context(),
                                                             {.address = kAddress, .source = NewContent{""}},
                                                             {.comment = std::string(4097, 'x')}));
  EXPECT_EQ(result_code(long_comment), Code::invalid_argument);
}

TEST(Publish, RequiresPermissionAndRecordsRefusals) {
  TestNode node;
  node.create_user("dora", {{.role = Role::developer}, {.role = Role::publisher, .scope = {.environment = "prod"}}});
  const RequestContext dora = node.make_context(node.make_bearer_token("dora"));
  EXPECT_EQ(result_code(publish(node, dora, "a: 1\n")), Code::permission_denied);
  EXPECT_EQ(result_code(publish(node, node.anonymous_context(), "a: 1\n")), Code::unauthenticated);
  EXPECT_TRUE(publish(node, dora, "a: 1\n", {}, ConfigAddress::parse("prod/shop/default/a.yaml").value()));
  const auto refused = node.audit_records({.actor = "dora", .outcome = "permission_denied"});
  ASSERT_EQ(refused.size(), 1u);
  EXPECT_EQ(refused[0].action, "config.publish");
  EXPECT_EQ(refused[0].target, kAddress.to_string());
}

TEST(Publish, RejectsAnUnknownEnvironment) {
  TestNode node;
  EXPECT_EQ(result_code(publish(node, node.admin_context(), "", {}, ConfigAddress::parse("pord/a/b/c").value())),
            Code::not_found);
}

TEST(PublishDraft, UsesItsContentAndFormatAndDeletesIt) {
  TestNode node;
  const RequestContext admin = node.admin_context();
  ASSERT_TRUE(node.run(
      save_draft(node.services(), admin, {.address = kAddress, .source = NewContent{"{}", ConfigFormat::json}})));
  const auto change = node.run(publish_config(node.services(), node.admin_context(),
                                              {.address = kAddress, .source = FromDraft{}}, {.comment = "from draft"}));
  ASSERT_TRUE(change) << change.error().message;
  const auto release = node.view().find(kAddress.to_string());
  EXPECT_EQ(release->content.unchecked_bytes(), "{}");
  EXPECT_EQ(release->format, ConfigFormat::json);
  EXPECT_EQ(release->sha256, sha256_hex("{}"));
  EXPECT_EQ(result_code(node.run(read_draft(node.services(), admin, kAddress))), Code::not_found);
  EXPECT_EQ(result_code(node.run(
                publish_config(node.services(), node.admin_context(), {.address = kAddress, .source = FromDraft{}}))),
            Code::not_found);
}

TEST(PublishDraft, ReturnsTheFirstResultForARepeatedRequest) {
  TestNode node;
  ASSERT_TRUE(node.run(
      save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"a: 1\n"}})));
  const RequestContext ctx = node.admin_context();
  const auto first = node.run(publish_config(node.services(), ctx, {.address = kAddress, .source = FromDraft{}}));
  const auto again = node.run(publish_config(node.services(), ctx, {.address = kAddress, .source = FromDraft{}}));
  ASSERT_TRUE(first && again) << again.error().message;
  EXPECT_TRUE(again->replayed);
  EXPECT_EQ(again->revision, first->revision);
}

TEST(PublishDraft, KeepsADraftWithInvalidContent) {
  TestNode node;
  ASSERT_TRUE(node.run(
      save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"a: [\n"}})));
  EXPECT_EQ(result_code(node.run(
                publish_config(node.services(), node.admin_context(), {.address = kAddress, .source = FromDraft{}}))),
            Code::invalid_argument);
  EXPECT_TRUE(node.run(read_draft(node.services(), node.admin_context(), kAddress)));
}

TEST(PublishDraft, RejectsADraftThatWasSavedAfterTheCheck) {
  TestNode node;
  ASSERT_TRUE(node.run(
      save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"a: 1\n"}})));
  ASSERT_TRUE(node.run(
      save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"a: [\n"}})));
  log::Command command;  // the command that was proposed before the second save
  auto& item = *command.mutable_publish_configs()->add_configs();
  item.mutable_address()->set_environment(kAddress.environment);
  item.mutable_address()->set_application(kAddress.application);
  item.mutable_address()->set_cluster(kAddress.cluster);
  item.mutable_address()->set_name(kAddress.name);
  item.set_from_draft(true);
  item.set_md5(md5_hex("a: 1\n"));
  item.set_format("yaml");
  EXPECT_EQ(result_code(node.run(propose(node.services(), node.admin_context(), std::move(command)))), Code::conflict);
  EXPECT_EQ(node.view().find(kAddress.to_string()), nullptr);
}

TEST(PublishDraft, CanBeLimitedToTheReviewedDraft) {
  TestNode node;
  const auto reviewed = node.run(
      save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"a: 1\n"}}));
  const auto newer = node.run(
      save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"a: 2\n"}}));
  EXPECT_EQ(result_code(node.run(publish_config(node.services(), node.admin_context(),
                                                {.address = kAddress, .source = FromDraft{reviewed->revision}}))),
            Code::conflict);
  EXPECT_TRUE(node.run(publish_config(node.services(), node.admin_context(),
                                      {.address = kAddress, .source = FromDraft{newer->revision}})));
  EXPECT_EQ(node.view().find(kAddress.to_string())->content.unchecked_bytes(), "a: 2\n");
}

TEST(Delete, LeavesATombstoneAndContinuesTheVersions) {
  TestNode node;
  const RequestContext admin = node.admin_context();
  EXPECT_TRUE(publish(node, node.admin_context(), "a: 1\n"));
  const auto deleted = node.run(delete_config(node.services(), node.admin_context(), kAddress, "no longer", {}));
  ASSERT_TRUE(deleted);
  ASSERT_EQ(deleted->published.size(), 1u);
  EXPECT_EQ(deleted->published[0].release_number, 1u);
  const auto tombstone = read_config(node.services(), admin, kAddress);
  ASSERT_TRUE(tombstone && *tombstone);
  EXPECT_TRUE((*tombstone)->deleted);
  EXPECT_EQ((*tombstone)->revision, deleted->revision);
  EXPECT_EQ(result_code(node.run(delete_config(node.services(), node.admin_context(), kAddress, "", {}))),
            Code::not_found);
  EXPECT_EQ(publish(node, node.admin_context(), "a: 2\n")->published[0].release_number, 2u);
}

TEST(Delete, SupportsConditionsAndRequiresItsOwnPermission) {
  TestNode node;
  const auto revision = publish(node, node.admin_context(), "a: 1\n")->revision;
  EXPECT_EQ(result_code(node.run(delete_config(node.services(), node.admin_context(), kAddress, "", revision - 1))),
            Code::conflict);
  node.create_user("dora", {{.role = Role::developer}});
  EXPECT_EQ(result_code(node.run(
                delete_config(node.services(), node.make_context(node.make_bearer_token("dora")), kAddress, "", {}))),
            Code::permission_denied);
  EXPECT_TRUE(node.run(delete_config(node.services(), node.admin_context(), kAddress, "", revision)));
}

TEST(Read, RequiresPermission) {
  TestNode node;
  EXPECT_TRUE(publish(node, node.admin_context(), "a: 1\n"));
  node.create_user("vera", {{.role = Role::viewer, .scope = {.application = "other"}}});
  EXPECT_EQ(result_code(read_config(node.services(), node.make_context(node.make_bearer_token("vera")), kAddress)),
            Code::permission_denied);
  EXPECT_EQ(result_code(read_config(node.services(), node.anonymous_context(), kAddress)), Code::unauthenticated);
}

TEST(Read, ReturnsEveryVersion) {
  TestNode node;
  EXPECT_TRUE(publish(node, node.admin_context(), "a: 1\n"));
  EXPECT_TRUE(publish(node, node.admin_context(), "a: 2\n"));
  EXPECT_EQ(node.run(read_release(node.services(), node.admin_context(), kAddress, 1))
                .value()
                .value->content.unchecked_bytes(),
            "a: 1\n");
  EXPECT_EQ(node.run(read_release(node.services(), node.admin_context(), kAddress, 2))
                .value()
                .value->content.unchecked_bytes(),
            "a: 2\n");
  EXPECT_EQ(result_code(node.run(read_release(node.services(), node.admin_context(), kAddress, 3))), Code::not_found);
}

TEST(List, ShowsOnlyReadableConfigs) {
  TestNode node;
  for (const char* key : {"dev/shop/default/a", "dev/other/default/b", "prod/shop/default/c"})
    ASSERT_TRUE(publish(node, node.admin_context(), "", {}, ConfigAddress::parse(key).value()));
  node.create_user("vera", {{.role = Role::viewer, .scope = {.application = "shop"}}});
  const auto page = node.run(list_configs(node.services(), node.make_context(node.make_bearer_token("vera")), {}, {}));
  ASSERT_TRUE(page);
  std::vector<std::string> keys;
  for (const auto& item : page->items)
    keys.push_back(item.address_text);
  EXPECT_THAT(keys, ElementsAre("dev/shop/default/a", "prod/shop/default/c"));
  EXPECT_EQ(result_code(node.run(list_configs(node.services(), node.anonymous_context(), {}, {}))),
            Code::unauthenticated);
}

TEST(Drafts, DoNotOverwriteChangesOfAnotherEditor) {
  TestNode node;
  const auto first = node.run(
      save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"a: 1\n"}}));
  ASSERT_TRUE(first);
  EXPECT_EQ(first->md5, md5_hex("a: 1\n"));
  ASSERT_TRUE(
      node.run(save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"a: 2\n"}},
                          {.expected_draft = first->revision})));
  EXPECT_EQ(result_code(node.run(save_draft(node.services(), node.admin_context(),
                                            {.address = kAddress, .source = NewContent{"a: 3\n"}},
                                            {.expected_draft = first->revision}))),
            Code::conflict);
  const auto draft = node.run(read_draft(node.services(), node.admin_context(), kAddress));
  ASSERT_TRUE(draft);
  EXPECT_EQ(draft->content, "a: 2\n");
}

TEST(Drafts, AcceptInvalidContentAndReportIt) {
  TestNode node;
  const auto unfinished = node.run(
      save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"a: 1\na: 2\n"}}));
  ASSERT_TRUE(unfinished && unfinished->validation_error);
  EXPECT_THAT(unfinished->validation_error->message, HasSubstr("application.yaml: line 2"));
  EXPECT_THAT(unfinished->validation_error->details_json, HasSubstr("\"line\":2"));
  EXPECT_EQ(unfinished->md5, md5_hex("a: 1\na: 2\n"));
  EXPECT_EQ(node.run(read_draft(node.services(), node.admin_context(), kAddress))->content, "a: 1\na: 2\n");
  const auto finished = node.run(
      save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"a: 1\n"}}));
  EXPECT_FALSE(finished->validation_error);
  EXPECT_EQ(finished->md5, md5_hex("a: 1\n"));
}

TEST(Drafts, MustBeTextWithinTheSizeLimit) {
  TestNode node;
  node.services().limits.max_content_bytes = 10;
  EXPECT_TRUE(node.run(
      save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"a: [\n"}})));
  EXPECT_EQ(result_code(node.run(save_draft(node.services(), node.admin_context(),
                                            {.address = kAddress, .source = NewContent{"\xff"}}))),
            Code::invalid_argument);
  EXPECT_EQ(result_code(node.run(save_draft(node.services(), node.admin_context(),
                                            {.address = kAddress, .source = NewContent{std::string(11, 'x')}}))),
            Code::exhausted);
}

TEST(Drafts, KeepTheirFormatWhenSavedAgain) {
  TestNode node;
  ASSERT_TRUE(node.run(save_draft(node.services(), node.admin_context(),
                                  {.address = kAddress, .source = NewContent{"x", ConfigFormat::text}})));
  ASSERT_TRUE(
      node.run(save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"y"}})));
  EXPECT_EQ(node.run(read_draft(node.services(), node.admin_context(), kAddress))->format, ConfigFormat::text);
}

TEST(Drafts, AreHiddenFromViewers) {
  TestNode node;
  ASSERT_TRUE(
      node.run(save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"x"}})));
  node.create_user("vera", {{.role = Role::viewer}});
  const RequestContext vera = node.make_context(node.make_bearer_token("vera"));
  EXPECT_EQ(result_code(node.run(read_draft(node.services(), vera, kAddress))), Code::permission_denied);
  EXPECT_EQ(result_code(node.run(save_draft(node.services(), vera, {.address = kAddress, .source = NewContent{"y"}}))),
            Code::permission_denied);
  EXPECT_EQ(result_code(node.run(list_drafts(node.services(), vera, {}, {}))), Code::permission_denied);
  EXPECT_EQ(node.run(list_drafts(node.services(), node.admin_context(), {}, {}))->items.size(), 1u);
  ASSERT_TRUE(node.run(discard_draft(node.services(), node.admin_context(), kAddress, std::nullopt, false)));
  EXPECT_TRUE(node.run(list_drafts(node.services(), node.admin_context(), {}, {}))->items.empty());
}

TEST(RollBack, CreatesANewReleaseWithTheOldContent) {
  TestNode node;
  for (const char* content : {"a: 1\n", "a: 2\n", "a: 3\n"})
    EXPECT_TRUE(publish(node, node.admin_context(), content));
  const auto change = node.run(roll_back_config(node.services(), node.admin_context(), kAddress, 1, "3 was wrong", {}));
  ASSERT_TRUE(change) << change.error().message;
  EXPECT_EQ(change->published[0].release_number, 4u);
  const auto release = node.view().find(kAddress.to_string());
  EXPECT_EQ(release->content.unchecked_bytes(), "a: 1\n");
  EXPECT_EQ(release->rolled_back_from, 1u);
  EXPECT_EQ(result_code(node.run(roll_back_config(node.services(), node.admin_context(), kAddress, 9, "", {}))),
            Code::not_found);
  EXPECT_EQ(result_code(node.run(
                roll_back_config(node.services(), node.admin_context(), kAddress, 1, "", change->revision - 1))),
            Code::conflict);
  const auto history = node.run(service::list_releases(node.services(), node.admin_context(), kAddress, {}));
  ASSERT_TRUE(history);
  ASSERT_EQ(history->value.items.size(), 4u);
  EXPECT_EQ(history->value.items[0].rolled_back_from, 1u);
}

TEST(Compare, ComparesVersionsDraftsAndClusters) {
  TestNode node;
  EXPECT_TRUE(publish(node, node.admin_context(), "a: 1\n"));
  EXPECT_TRUE(publish(node, node.admin_context(), "a: 2\n"));
  ASSERT_TRUE(node.run(
      save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"a: 3\n"}})));
  const auto sides = [&](const char* before, const char* after) {
    return node.run(load_diff_contents(node.services(), node.admin_context(), kAddress, DiffSide::parse(before).value(),
                                       DiffSide::parse(after).value()));
  };
  EXPECT_EQ(sides("1", "draft")->before, "a: 1\n");
  EXPECT_EQ(sides("1", "draft")->after, "a: 3\n");
  EXPECT_EQ(sides("draft", "published")->after, "a: 2\n");
  EXPECT_EQ(result_code(sides("1", "7")), Code::not_found);
  EXPECT_FALSE(DiffSide::parse("0"));
  EXPECT_FALSE(DiffSide::parse("1..2"));
  EXPECT_FALSE(DiffSide::parse(""));
}

TEST(Compare, ComparesAFirstDraftWithAnEmptyText) {
  TestNode node;
  ASSERT_TRUE(node.run(
      save_draft(node.services(), node.admin_context(), {.address = kAddress, .source = NewContent{"a: 1\n"}})));
  const auto sides = node.run(
      load_diff_contents(node.services(), node.admin_context(), kAddress, {}, {.kind = DiffSide::Kind::draft}));
  ASSERT_TRUE(sides);
  EXPECT_EQ(sides->before, "");
  node.create_user("vera", {{.role = Role::viewer}});
  EXPECT_EQ(result_code(node.run(load_diff_contents(node.services(), node.make_context(node.make_bearer_token("vera")),
                                                    kAddress, {}, {.kind = DiffSide::Kind::draft}))),
            Code::permission_denied);
}

TEST(Publish, ReplacesContentWithBlankContentOnlyWithForce) {
  TestNode node;
  EXPECT_TRUE(publish(node, node.admin_context(), "", {}, {"dev", "shop", "default", "marker"})) << "nothing is lost";
  ASSERT_TRUE(publish(node, node.admin_context(), "a: 1\n"));
  for (const char* blank : {"", "\n", " \r\n\t"}) {
    const auto refused = publish(node, node.admin_context(), blank);
    EXPECT_EQ(result_code(refused), Code::invalid_argument);
    EXPECT_THAT(refused.error(), HasReason("empty_content_replaces_version",
                                           {{"version", 1}, {"key", "dev/shop/default/application.yaml"}}));
  }
  EXPECT_TRUE(node.run(service::publish_config(node.services(), node.admin_context(),
                                               {.address = kAddress, .source = NewContent{"", {}, true}})));
  EXPECT_TRUE(publish(node, node.admin_context(), "\n")) << "it is blank already";
}

TEST(Drafts, ReplaceContentWithBlankContentOnlyWithForce) {
  TestNode node;
  const auto save = [&](std::string content, bool can_be_empty = false) {
    return node.run(save_draft(node.services(), node.admin_context(),
                               {.address = kAddress, .source = NewContent{std::move(content), {}, can_be_empty}}));
  };
  ASSERT_TRUE(save("a: 1\n"));
  const auto refused = save("");
  EXPECT_EQ(result_code(refused), Code::invalid_argument);
  EXPECT_THAT(refused.error(), HasReason("empty_content_replaces_draft"));
  EXPECT_TRUE(save("", true));
}

TEST(Names, RejectDecomposedLetters) {
  TestNode node;
  const ConfigAddress decomposed{"dev", "shop", "default", "カ\u3099.yaml"};
  const auto refused = publish(node, node.admin_context(), "a: 1\n", {}, decomposed);
  EXPECT_EQ(result_code(refused), Code::invalid_argument);
  EXPECT_THAT(refused.error().message, HasSubstr("ガ.yaml")) << "which can be copied";
  EXPECT_EQ(result_code(node.run(save_draft(node.services(), node.admin_context(),
                                            {.address = decomposed, .source = NewContent{"a: 1\n"}}))),
            Code::invalid_argument);
}

}  // namespace
}  // namespace cc::service
