#include "server/service/promotion/promote.h"

#include <gmock/gmock.h>

#include "server/service/changes/changes.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/drafts.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

const ConfigAddress kPromotedFrom{"dev", "shop", "default", "application.yaml"};
const ConfigAddress kPromotedTo{"prod", "shop", "default", "application.yaml"};

class Promote : public testing::Test {
 protected:
  Promote() {
    put(kPromotedFrom, "pool: 10\ndb.url: prod\n");  // the base
    put(kPromotedFrom, "pool: 20\ndb.url: dev\n");
    put(kPromotedTo, "pool: 10\ndb.url: prod\n");
  }
  void put(const ConfigAddress& address, const std::string& content, std::optional<bool> secret = {}) {
    const auto done = node.run(publish_config(node.services(), node.admin_context(),
                                              {.address = address, .source = NewContent{content}, .secret = secret}));
    EXPECT_TRUE(done) << done.error().message;
  }
  Result<PromotionResult> plan(PromotionRequest request = {.from = "dev/shop", .to = "prod"}) {
    return node.run(plan_promotion(node.services(), node.admin_context(), request));
  }

  TestNode node;
};

TEST_F(Promote, PlansWithTheRevisionsThatACommitNeeds) {
  const PromotionResult planned = plan().value();
  ASSERT_EQ(planned.planned_writes.size(), 1u);
  const PlannedPromotionWrite& content = planned.planned_writes.front();
  EXPECT_EQ(content.edit.address, kPromotedTo);
  EXPECT_EQ(content.content().text, "pool: 20\ndb.url: prod\n");
  EXPECT_EQ(content.content().format, ConfigFormat::yaml);
  EXPECT_EQ(content.edit.base_release, 1u);
  EXPECT_FALSE(content.is_secret());
  EXPECT_THAT(planned.configs.front().retained_keys, ElementsAre("db.url"));
  EXPECT_FALSE(planned.saved);
}

TEST_F(Promote, SavesNothingInADryRunAndReturnsMissingKeys) {
  put(kPromotedFrom, "pool: 20\ndb.url: dev\ndb.password: x\n");
  RequestContext ctx = node.admin_context();
  ctx.dry_run = true;
  const auto planned = node.run(promote_configs(node.services(), ctx, {.from = "dev/shop", .to = "prod"}));
  ASSERT_TRUE(planned) << planned.error().message;
  EXPECT_THAT(planned->configs.front().missing, ElementsAre("db.password"));
  EXPECT_EQ(planned->rejection->code, Code::invalid_argument);
  const PromotionRequest complete{.from = "dev/shop", .to = "prod", .values = {{"db.password", std::string("y")}}};
  EXPECT_FALSE(node.run(promote_configs(node.services(), ctx, complete))->saved);
  EXPECT_EQ(node.run(read_draft(node.services(), node.admin_context(), kPromotedTo)).error().code, Code::not_found);
}

TEST_F(Promote, ContinuesTheDraftOfAnEarlierPromotion) {
  const PromotionRequest earlier{.from = "dev/shop", .to = "prod", .values = {{"db.url", std::string("given")}}};
  ASSERT_TRUE(node.run(promote_configs(node.services(), node.admin_context(), earlier)));
  put(kPromotedFrom, "pool: 30\ndb.url: dev\n");
  const PromotionResult planned = plan().value();
  ASSERT_EQ(planned.planned_writes.size(), 1u);
  EXPECT_EQ(planned.planned_writes.front().content().text, "pool: 30\ndb.url: given\n");
}

TEST_F(Promote, KeepsTheGivenValuesOfANewConfig) {
  put({"dev", "shop", "default", "new.yaml"}, "db.url: dev\n");
  const PromotionRequest first{
      .from = "dev/shop/default/new.yaml", .to = "prod", .values = {{"db.url", std::string("given")}}};
  ASSERT_TRUE(node.run(promote_configs(node.services(), node.admin_context(), first)));
  const PromotionResult planned = plan({.from = "dev/shop/default/new.yaml", .to = "prod"}).value();
  ASSERT_EQ(planned.planned_writes.size(), 1u);
  EXPECT_EQ(planned.planned_writes.front().content().text, "db.url: given\n");
}

TEST_F(Promote, SavesNoDraftsIfTheirChangeWouldBeRefused) {
  const auto propose = [&](std::string title) {
    return node.run(promote_configs(node.services(), node.admin_context(),
                                    {.from = "dev/shop", .to = "prod", .changes = {{.title = std::move(title)}}}));
  };
  EXPECT_EQ(propose(std::string(300, 'x')).error().code, Code::invalid_argument);
  EXPECT_EQ(node.run(read_draft(node.services(), node.admin_context(), kPromotedTo)).error().code, Code::not_found);

  const auto proposed = propose("Release 2.1");
  ASSERT_TRUE(proposed) << proposed.error().message;
  EXPECT_EQ(
      node.queries().get_edit_content(kPromotedTo, proposed->changes.at(0).number).value()->content.unchecked_bytes(),
      "pool: 20\ndb.url: prod\n");
  EXPECT_TRUE(node.run(read_draft(node.services(), node.admin_context(), kPromotedTo)));
}

TEST_F(Promote, UpdatesItsChangeWhoseDraftsAreRemovedWhenItIsPublished) {
  ChangeNumber number = 0;
  for (int run = 0; run < 2; ++run) {
    const auto proposed = node.run(
        promote_configs(node.services(), node.admin_context(),
                        {.from = "dev/shop", .to = "prod", .changes = {{.number = number, .title = "Release 2.1"}}}));
    ASSERT_TRUE(proposed) << proposed.error().message;
    EXPECT_TRUE(number == 0 || proposed->changes.at(0).number == number);
    number = proposed->changes.at(0).number;
  }
  const auto published =
      node.run(publish_change(node.services(), node.admin_context(), {.change = {.number = number}}, std::nullopt));
  ASSERT_TRUE(published) << published.error().message;
  EXPECT_EQ(node.run(read_draft(node.services(), node.admin_context(), kPromotedTo)).error().code, Code::not_found);
}

TEST_F(Promote, KeepsAnInvalidDraft) {
  ASSERT_TRUE(node.run(
      save_draft(node.services(), node.admin_context(), {.address = kPromotedTo, .source = NewContent{"a: [\n"}})));
  EXPECT_EQ(plan().error().code, Code::conflict);
  EXPECT_EQ(plan({.from = "dev/shop", .to = "prod", .force = true})->planned_writes.size(), 1u);
}

TEST_F(Promote, CreatesADraftFromTheVersionOfItsKeys) {
  const auto promoted = node.run(
      promote_configs(node.services(), node.admin_context(), {.from = "dev/shop", .to = "prod", .keys = {"pool"}}));
  ASSERT_TRUE(promoted) << promoted.error().message;
  put(kPromotedTo, "pool: 11\ndb.url: prod\n");
  EXPECT_EQ(plan({.from = "dev/shop", .to = "prod", .keys = {"pool"}}).error().reason, "promotion_own_draft_outdated");
  const auto published =
      node.run(publish_config(node.services(), node.admin_context(), {.address = kPromotedTo, .source = FromDraft{}}));
  EXPECT_EQ(published.error().code, Code::conflict) << "it would undo version 2";
}

TEST_F(Promote, MergesAnOlderDraftWithWhatWasPublishedSince) {
  ASSERT_TRUE(
      node.run(save_draft(node.services(), node.admin_context(),
                          {.address = kPromotedTo, .source = NewContent{"pool: 10\ndb.url: prod\nmine: 1\n"}})));
  put(kPromotedTo, "pool: 10\ndb.url: new\n");
  const auto promoted =
      node.run(promote_configs(node.services(), node.admin_context(), {.from = "dev/shop", .to = "prod"}));
  ASSERT_TRUE(promoted) << promoted.error().message;
  EXPECT_EQ(promoted->planned_writes.front().content().text, "pool: 20\ndb.url: new\nmine: 1\n");
  const auto published =
      node.run(publish_config(node.services(), node.admin_context(), {.address = kPromotedTo, .source = FromDraft{}}));
  ASSERT_TRUE(published) << published.error().message;
  EXPECT_EQ(node.view().find(kPromotedTo.to_string())->number, 3u);
}

TEST_F(Promote, ReplacesADraftThatCannotBeMergedOnlyWithForce) {
  ASSERT_TRUE(node.run(
      save_draft(node.services(), node.admin_context(), {.address = kPromotedTo, .source = NewContent{"pool: 12\n"}})));
  put(kPromotedTo, "pool: 11\ndb.url: prod\n");
  EXPECT_EQ(plan().error().reason, "promotion_own_draft_outdated");
  const PromotionRequest forced{.from = "dev/shop", .to = "prod", .overwrite_keys = {"pool"}, .force = true};
  EXPECT_EQ(plan(forced)->planned_writes.front().edit.base_release, 2u);
  EXPECT_EQ(plan(forced)->planned_writes.front().content().text, "pool: 20\ndb.url: prod\n");
}

TEST_F(Promote, RejectsSelectedKeysBetweenTwoFormats) {
  const ConfigAddress from{"dev", "shop", "default", "a.conf"}, to{"prod", "shop", "default", "a.conf"};
  const auto publish_as = [&](const ConfigAddress& address, const std::string& content, ConfigFormat format) {
    ASSERT_TRUE(node.run(publish_config(node.services(), node.admin_context(),
                                        {.address = address, .source = NewContent{content, format}})));
  };
  publish_as(from, "a: 1\n", ConfigFormat::yaml);
  publish_as(to, "a=2\n", ConfigFormat::properties);
  EXPECT_THAT(plan({.from = "dev/shop/default/a.conf", .to = "prod"})->planned_writes, IsEmpty()) << "it is a conflict";
  const PromotionRequest taken{.from = "dev/shop/default/a.conf", .to = "prod", .overwrite_keys = {"a.conf"}};
  EXPECT_EQ(plan(taken)->planned_writes.front().content().format, ConfigFormat::yaml);
  publish_as(to, "a=2\ndb.url=x\n", ConfigFormat::properties);
  EXPECT_EQ(plan({.from = "dev/shop/default/a.conf", .to = "prod"}).error().code, Code::invalid_argument);
}

}  // namespace
}  // namespace cc::service
