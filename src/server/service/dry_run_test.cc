// With RequestContext::dry_run, a change is refused or accepted as without it, but nothing is changed.
#include <functional>

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/service/changes/changes.h"
#include "server/service/configs/configs.h"
#include "server/service/history/history.h"
#include "server/service/history/revisions.h"
#include "server/service/history/rollback.h"
#include "server/service/scopes/scopes.h"
#include "server/service/test_node.h"
#include "server/service/transfer/import.h"

namespace cc::service {
namespace {

const ConfigAddress kChecked{"prod", "shop", "default", "application.yaml"};

class DryRun : public testing::Test {
 protected:
  using Attempt = std::function<Result<PublishResult>(const RequestContext&)>;

  DryRun() {
    for (const char* content : {"a: 1\n", "a: 2\n"})
      EXPECT_TRUE(node.run(
          publish_config(node.services(), node.admin_context(), {.address = kChecked, .source = NewContent{content}})));
  }
  RequestContext dry(const std::string& emergency = "") {
    RequestContext ctx = node.admin_context();
    ctx.dry_run = true;
    ctx.emergency_reason = emergency;
    return ctx;
  }
  void require_approvals() {
    ASSERT_TRUE(
        node.run(put_environment(node.services(), node.admin_context(), {.values = {.name = "prod", .approvals = 1}})));
  }
  // All operations that change a published config.
  std::vector<Attempt> attempts() {
    return {
        [this](const RequestContext& ctx) {
          return node.run(publish_config(node.services(), ctx, {.address = kChecked, .source = NewContent{"a: 3\n"}}));
        },
        [this](const RequestContext& ctx) { return node.run(delete_config(node.services(), ctx, kChecked, "", {})); },
        [this](const RequestContext& ctx) {
          return node.run(roll_back_config(node.services(), ctx, kChecked, 1, "", {}));
        },
        [this](const RequestContext& ctx) {
          return node.run(roll_back_revision(node.services(), ctx, {.revision = config_revision()}));
        },
        [this](const RequestContext& ctx) {
          Transaction transaction;
          transaction.writes.push_back({.address = kChecked, .source = NewContent{.text = "a: 3\n"}});
          return node.run(commit_transaction(node.services(), ctx, std::move(transaction)));
        }};
  }
  Revision config_revision() { return node.view().find(kChecked.to_string())->revision; }
  Result<ChangeResult> start_gray_release(const RequestContext& ctx, std::uint32_t share) {
    return node.run(open_change(node.services(), ctx,
                                {.edits = {{.address = kChecked, .content = "a: 3\n"}},
                                 .targeting = contract::Targeting{.percent = contract::Percent{share}}}));
  }

  TestNode node;
};

TEST_F(DryRun, ReturnsTheResultOfTheCommandWithoutApplyingIt) {
  const Revision before = node.view().revision();
  for (const Attempt& attempt : attempts()) {
    const auto checked = attempt(dry());
    ASSERT_TRUE(checked) << checked.error().message;
    EXPECT_TRUE(checked->dry_run);
    EXPECT_THAT(checked->published, testing::IsEmpty());
  }
  EXPECT_TRUE(start_gray_release(dry(), 2000));
  EXPECT_EQ(node.view().revision(), before);
}

TEST_F(DryRun, AppliesTheRulesOfTheEnvironment) {
  require_approvals();
  for (const Attempt& attempt : attempts()) {
    const auto checked = attempt(dry());
    ASSERT_FALSE(checked);
    EXPECT_EQ(checked.error().code, Code::permission_denied);
    EXPECT_THAT(checked.error(), HasReason("review_required"));
    EXPECT_TRUE(attempt(dry("the shop is down")));
  }
  EXPECT_FALSE(start_gray_release(dry(), 2000));
}

TEST_F(DryRun, ChecksTheRemainingInstancesOfAGrayRelease) {
  const ChangeNumber first = start_gray_release(node.admin_context(), 6000).value().number;
  const auto second = start_gray_release(dry(), 5000);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Code::conflict);
  EXPECT_TRUE(node.run(publish_change(node.services(), dry(), {.change = {first}}, {})));
  EXPECT_FALSE(node.run(publish_change(node.services(), dry(), {.change = {first + 1}}, {})));
}

TEST_F(DryRun, IsRecordedWhenAPermissionIsMissing) {
  node.create_user("vera", {{.role = Role::viewer}});
  RequestContext ctx = node.make_context(node.make_bearer_token("vera"));
  ctx.dry_run = true;
  for (const Attempt& attempt : attempts())
    EXPECT_EQ(attempt(ctx).error().code, Code::permission_denied);
  const auto records = node.audit_records({.actor = "vera", .outcome = "permission_denied"});
  ASSERT_FALSE(records.empty());
  EXPECT_THAT(records[0].message, testing::StartsWith("dry run: "));
}

TEST_F(DryRun, RejectsTheIdempotencyKeyOfAnotherRequest) {
  RequestContext ctx = node.admin_context();
  ctx.request_fingerprint = 1;
  ASSERT_TRUE(node.run(publish_config(node.services(), ctx, {.address = kChecked, .source = NewContent{"a: 9\n"}})));
  ctx.dry_run = true;
  EXPECT_TRUE(node.run(publish_config(node.services(), ctx, {.address = kChecked, .source = NewContent{"a: 9\n"}})))
      << "the same request";
  ctx.request_fingerprint = 2;
  for (const Attempt& attempt : attempts()) {
    const auto checked = attempt(ctx);
    ASSERT_FALSE(checked);
    EXPECT_EQ(checked.error().code, Code::invalid_argument);
    EXPECT_THAT(checked.error(), HasReason("idempotency_key_reused"));
  }
}

}  // namespace
}  // namespace cc::service
