#include "server/service/propose.h"

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/service/command_validation.h"
#include "server/service/configs/configs.h"
#include "server/service/test_node.h"
#include "store/state/next_release_fixture.h"

namespace cc::service {
namespace {

using testing::HasSubstr;

log::Command put_environment(const std::string& name) {
  log::Command command;
  command.mutable_put_environment()->set_name(name);
  command.mutable_put_environment()->set_create_only(true);
  return command;
}

TEST(Propose, ReturnsWhenTheIoThreadServesTheResult) {
  TestNode node;
  const auto outcome = node.run(propose(node.services(), node.admin_context(), put_environment("test")));
  ASSERT_TRUE(outcome);
  EXPECT_TRUE(outcome->created());
  EXPECT_EQ(node.view().revision(), outcome->revision());
}

TEST(Propose, RecordsUserAddressTimeAndRequestId) {
  TestNode node;
  RequestContext ctx = node.admin_context();
  ctx.request_id = "my-id";
  node.clock().advance(std::chrono::hours(1));
  ctx.deadline = node.clock().now() + std::chrono::seconds(1);
  ASSERT_TRUE(node.run(propose(node.services(), ctx, put_environment("test"))));
  const auto records = node.audit_records({.action = "environment.create"});
  ASSERT_EQ(records.size(), 1u);
  EXPECT_EQ(records[0].actor, "admin");
  EXPECT_EQ(records[0].client_ip, "10.0.0.1");
  EXPECT_EQ(records[0].request_id, "my-id");
  EXPECT_EQ(records[0].time, node.clock().wall_time());
}

TEST(Propose, RefusesTextThatIsNotUtf8OrTooLongAnywhereInACommand) {
  TestNode node;
  const auto reason = [&](const log::Command& command) {
    return node.run(propose(node.services(), node.admin_context(), command)).error().reason;
  };
  const Revision revision = node.view().revision();
  log::Command in_a_list;
  in_a_list.mutable_publish_change()->mutable_targeting()->mutable_selector()->add_ip_ranges("10.0.0.1");
  in_a_list.mutable_publish_change()->mutable_targeting()->mutable_selector()->add_ip_ranges("10.0.0.1%\xff");
  EXPECT_EQ(reason(in_a_list), "text_not_utf8");
  log::Command nested = put_environment("test");
  nested.mutable_put_environment()->add_add_freezes()->set_reason(std::string(kMaxCommandTextBytes + 1, 'x'));
  EXPECT_EQ(reason(nested), "text_too_long");
  EXPECT_EQ(node.view().revision(), revision);
}

TEST(Propose, AcceptsAnyBytesAsAContent) {
  log::Command command;
  command.mutable_publish_configs()->add_configs()->set_content(std::string(kMaxCommandTextBytes + 1, '\xff'));
  EXPECT_TRUE(validate_command(command.SerializeAsString()));
}

TEST(Propose, ReturnsARejectionAsAnError) {
  TestNode node;
  const auto outcome = node.run(propose(node.services(), node.admin_context(), put_environment("dev")));
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().code, Code::already_exists);
  EXPECT_THAT(outcome.error().message, HasSubstr("dev"));
}

TEST(NeedsVersion, RefusesAFeatureOfTheNextReleaseUntilTheGroupHasRaisedItsVersion) {
  TestNode node;
  EXPECT_TRUE(require_command_version(node.services(), state::kLatestCommandVersion, "drafts"));
  const auto refused = require_command_version(node.services(), state::kUpgradeTestCommandVersion, "time travel");
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unavailable);
  EXPECT_THAT(refused.error(), HasReason("feature_needs_upgrade", {{"what", "time travel"}}));

  log::Command raise;
  raise.mutable_raise_version()->set_version(state::kUpgradeTestCommandVersion);
  ASSERT_TRUE(node.run(propose(node.services(), node.admin_context(), raise)));
  EXPECT_TRUE(require_command_version(node.services(), state::kUpgradeTestCommandVersion, "time travel"));
}

TEST(Propose, TreatsARequestIdNotAsAnIdempotencyKey) {
  TestNode node;
  RequestContext first = node.admin_context(), second = node.admin_context();
  second.request_id = first.request_id;
  ASSERT_TRUE(node.run(propose(node.services(), first, put_environment("test"))));
  const auto outcome = node.run(propose(node.services(), second, put_environment("other")));
  ASSERT_TRUE(outcome);
  EXPECT_FALSE(outcome->is_duplicate());
  EXPECT_TRUE(outcome->created());
}

TEST(Propose, ReturnsTheFirstResultForARepeatedRequest) {
  TestNode node;
  const RequestContext ctx = node.admin_context();
  const auto first = node.run(propose(node.services(), ctx, put_environment("test")));
  const auto again = node.run(propose(node.services(), ctx, put_environment("test")));
  ASSERT_TRUE(first && again);
  EXPECT_FALSE(first->is_duplicate());
  EXPECT_TRUE(again->is_duplicate());
  EXPECT_EQ(again->revision(), first->revision());
  EXPECT_TRUE(again->created());
}

TEST(Propose, DoesNothingAfterItsDeadline) {
  TestNode node;
  const RequestContext ctx = node.admin_context();
  node.clock().advance(std::chrono::minutes(1));
  const auto before = node.view().revision();
  const auto outcome = node.run(propose(node.services(), ctx, put_environment("test")));
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().code, Code::timeout);
  EXPECT_THAT(outcome.error(), HasReason("expired_before_proposal"));
  node.must_propose(put_environment("test"));  // the environment does not exist yet
  EXPECT_EQ(node.view().revision(), before + 1);
}

TEST(Propose, ReturnsTheIdempotencyKeyForARetryAfterATimeout) {
  TestNode node;
  RequestContext ctx = node.admin_context();
  ctx.deadline = node.clock().now() + std::chrono::milliseconds(20);
  node.state_machine().pause();
  const auto late = node.run(propose(node.services(), ctx, put_environment("test")));
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Code::timeout);
  EXPECT_THAT(late.error(), HasReason("change_may_have_been_made", {{"key", ctx.idempotency_key}}));

  node.state_machine().resume();
  ctx.deadline = node.clock().now() + std::chrono::seconds(30);
  const auto again = node.run(propose(node.services(), ctx, put_environment("test")));
  ASSERT_TRUE(again);
  EXPECT_TRUE(again->is_duplicate());
}

TEST(Propose, ReportsUnavailableAfterATimeoutWithoutALeader) {
  TestNode node;
  RequestContext ctx = node.admin_context();
  ctx.deadline = node.clock().now() + std::chrono::milliseconds(20);
  node.state_machine().pause();
  node.cluster().leaderless = true;
  const auto late = node.run(propose(node.services(), ctx, put_environment("test")));
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Code::unavailable);
  EXPECT_THAT(late.error(), HasReason("change_may_have_been_made", {{"key", ctx.idempotency_key}}));
}

TEST(Propose, RefusesACallThatHasNotWaitedForCurrentData) {
  TestNode node;
  RequestContext ctx = node.admin_context();
  ctx.freshness.reset();
  const auto refused = node.run(propose(node.services(), ctx, put_environment("test")));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().reason, "node_may_be_behind");
  ctx.dry_run = true;
  EXPECT_TRUE(node.run(propose(node.services(), ctx, put_environment("test")))) << "a read may contain a preview";
  EXPECT_EQ(node.queries().list_environments().value().size(), 2u);
}

TEST(Propose, DoesNotWaitForALogThatHangsWhileOtherNodesWork) {
  TestNode node;
  const RequestContext ctx = node.admin_context();
  node.state_machine().pause();
  node.cluster().status_hook = [](consensus::Status& status) { status.stalled = status.left_behind = true; };
  const auto refused = node.run(propose(node.services(), ctx, put_environment("test")));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().reason, "node_left_behind");
  EXPECT_THAT(refused.error(), HasReason("change_may_have_been_made", {{"key", ctx.idempotency_key}}))
      << "it may have been made";
}

TEST(Propose, DropsTheResultForADisconnectedClient) {
  TestNode node;
  node.state_machine().pause();
  {
    auto ctx = std::make_unique<RequestContext>(node.admin_context());
    auto leaving = node.start(propose(node.services(), *ctx, put_environment("test")));
    EXPECT_FALSE(leaving->done());
    leaving->cancel();
    node.run_until([&] { return leaving->done(); });
  }
  node.state_machine().resume();
  node.run_until(
      [&] { return node.run(propose(node.services(), node.admin_context(), put_environment("more"))).has_value(); });
  EXPECT_EQ(node.queries().list_environments().value().size(), 4u);
}

}  // namespace
}  // namespace cc::service
