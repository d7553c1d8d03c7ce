#include "base/test_errors.h"
#include "store/state/change_requests/change_request_fixture.h"
#include "store/state/restore/restore.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

TEST_F(ChangeRequests, RequireTheApprovalsOfTheEnvironment) {
  EXPECT_EQ(run_ok(put("li", "a: 2\n")).id(), "1");
  EXPECT_EQ(request().configs.at(0).content, "a: 2\n");
  EXPECT_EQ(request().configs.at(0).base_release, 1u);
  EXPECT_THAT(run(publish("li")), IsRejected(Code::permission_denied));
  run_ok(review("zhang", "approve"));
  run_ok(publish("li"));
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 2\n");
  EXPECT_EQ(request().status, "published");
  EXPECT_EQ(request().configs.at(0).release_number, 2u);
  EXPECT_THAT(request().configs.at(0).content, IsEmpty()) << "the release has it";
  EXPECT_THAT(run(publish("li")), IsRejected(Code::conflict));
  EXPECT_THAT(audit_records()[1].after_json, HasSubstr(R"("status":"published")"));
  EXPECT_THAT(audit_records()[2].after_json, HasSubstr(R"("approved_by":["zhang"],"change_request":1})"));
}

TEST_F(ChangeRequests, ReadOnlyTheWantedContents) {
  open_for_two_configs();
  const ChangeRequest item =
      queries
          .get_change_request(1,
                              [](const ConfigAddress& entry) { return entry.to_string() == kOtherTestConfigAddress; })
          .value();
  EXPECT_EQ(item.configs.at(0).content, "");
  EXPECT_EQ(item.configs.at(0).size, 5u);
  EXPECT_EQ(item.configs.at(1).content, "a: 2\n");
}

TEST_F(ChangeRequests, ReplaceKeepAndRemoveSingleContents) {
  open_for_two_configs();
  log::Command update = put("li", "a: 3\n", 1);
  log::ChangeItem& kept = *update.mutable_put_change_request()->add_items();
  set_address(*kept.mutable_address(), kOtherTestConfigAddress);
  kept.set_keep(true);
  run_ok(update);
  EXPECT_EQ(request().configs.at(0).content, "a: 3\n");
  EXPECT_EQ(request().configs.at(1).content, "a: 2\n");
  run_ok(review("li", "withdraw"));
  EXPECT_EQ(request().configs.at(1).content, "a: 2\n") << "a closed request shows what it proposed";
}

TEST_F(ChangeRequests, LimitWhatOneOwnerHasOpen) {
  for (int i = 0; i < 200; ++i)
    run_ok(put("li", "a: 2\n"));
  EXPECT_THAT(run(put("li", "a: 2\n")), IsRejected(Code::exhausted));
  log::Command by_key = put("key:ck_1", "a: 2\n");
  by_key.set_quota_owner("li");
  EXPECT_THAT(run(by_key), IsRejected(Code::exhausted));
  run_ok(put("li", "a: 3\n", 1));
  run_ok(put("zhang", "a: 2\n"));
  run_ok(review("li", "withdraw"));
  run_ok(put("li", "a: 2\n"));
}

TEST_F(ChangeRequests, CannotBeApprovedByTheirAuthors) {
  auto create = commands.make_command();
  create.set_actor("zhang");
  create.mutable_create_access_key()->set_id("ck_1");
  run_ok(create);
  run_ok(put("key:ck_1", "a: 2\n"));
  EXPECT_THAT(request().authors, ElementsAre("key:ck_1", "zhang"));
  EXPECT_THAT(run(review("zhang", "approve")), IsRejected(Code::permission_denied));
  EXPECT_THAT(run(review("key:ck_1", "approve")), IsRejected(Code::permission_denied));
  run_ok(review("li", "approve"));
  run_ok(commands.change_grant("li", "publisher", "", true));
  EXPECT_THAT(run(publish("zhang")), IsRejected(Code::permission_denied)) << "li may not publish any more";
}

TEST_F(ChangeRequests, LoseTheirApprovalsWhenTheirContentChanges) {
  run_ok(put("li", "a: 2\n"));
  const Revision seen = request().revision;
  run_ok(review("zhang", "approve"));
  run_ok(put("li", "a: 2\n", 1));
  EXPECT_THAT(request().approvals, ElementsAre("zhang")) << "nothing else is in it";
  run_ok(put("li", "a: 3\n", 1));
  EXPECT_THAT(request().approvals, IsEmpty());
  EXPECT_THAT(run(review("zhang", "approve", seen)), IsRejected(Code::conflict));
}

TEST_F(ChangeRequests, MustBeUpdatedAfterAPublishOfTheirConfig) {
  run_ok(put("li", "a: 2\n"));
  run_ok(review("zhang", "approve"));
  auto hotfix = commands.publish(kTestConfigAddress, "a: 9\n");
  hotfix.set_emergency_reason("the shop is down");
  run_ok(hotfix);
  const log::Outcome refused = run(publish("li"));
  EXPECT_THAT(refused, IsRejected(Code::conflict));
  EXPECT_THAT(error_message(refused), HasReason("update_change_request", {{"number", 1}}));
  EXPECT_EQ(queries.list_releases(make_address(kTestConfigAddress), {}).value().items.at(0).emergency_reason,
            "the shop is down");
}

TEST_F(ChangeRequests, AreDueUntilPublishedOrChanged) {
  run_ok(put("li", "a: 2\n"));
  auto schedule = commands.make_command();
  schedule.set_actor("li");
  schedule.mutable_schedule_change_request()->set_number(1);
  schedule.mutable_schedule_change_request()->set_revision(request().revision);
  schedule.mutable_schedule_change_request()->set_at_ms(kTestClockStartMs + 1'000'000);
  EXPECT_THAT(run(schedule), IsRejected(Code::permission_denied)) << "nobody has approved it";
  run_ok(review("zhang", "approve"));
  schedule.set_request_id("another");
  run_ok(schedule);
  const Timestamp due(std::chrono::milliseconds(kTestClockStartMs + 1'000'000));
  EXPECT_THAT(queries.list_due_change_requests(due - std::chrono::milliseconds(1)).value(), IsEmpty());
  EXPECT_EQ(queries.list_due_change_requests(due).value().size(), 1u);
  EXPECT_EQ(request().scheduled_by, "li");
  run_ok(put("li", "a: 3\n", 1));
  EXPECT_THAT(queries.list_due_change_requests(due).value(), IsEmpty());
}

TEST_F(ChangeRequests, ShowThatARestoreHasCancelledTheirSchedule) {
  run_ok(put("li", "a: 2\n"));
  run_ok(review("zhang", "approve"));
  run_ok(schedule_by("li"));
  const Path backup = directory.path() / "backup.db";
  ASSERT_TRUE(state->begin_snapshot().value()->write_to(backup));
  ASSERT_TRUE(restore_state(backup, {.backup_name = "last night's"}));
  ASSERT_TRUE(state->restore(backup));
  EXPECT_FALSE(request().publish_at);
  EXPECT_EQ(request().events.back().action, "unschedule");
  EXPECT_THAT(request().events.back().text, HasSubstr("last night's"));
  AuditFilter filter;
  filter.action = "change_request.unschedule";
  const std::vector<AuditRecord> recorded = audit_records(filter);
  ASSERT_EQ(recorded.size(), 1u);
  EXPECT_THAT(recorded.front().after_json, HasSubstr(kTestConfigAddress))
      << "subscriptions to the application are notified";
}

TEST_F(ChangeRequests, ReturnOnlyValidApprovals) {
  run_ok(put("li", "a: 2\n"));
  run_ok(review("zhang", "approve"));
  EXPECT_THAT(request().approvals, ElementsAre("zhang"));
  run_ok(commands.change_grant("zhang", "publisher", "", true));
  EXPECT_THAT(request().approvals, IsEmpty());
  EXPECT_THAT(request().ignored_approvals, ElementsAre("zhang"));
  EXPECT_THAT(queries.list_change_requests({}, {}, {}).value().items.at(0).approvals, IsEmpty());
}

TEST_F(ChangeRequests, RequireAccessToSecretContentForAnApproval) {
  auto open = put("li", "a: 2\n");
  open.mutable_put_change_request()->mutable_items(0)->set_secret(true);
  run_ok(open);
  const log::Outcome refused = run(review("zhang", "approve"));
  EXPECT_THAT(refused, IsRejected(Code::permission_denied));
  EXPECT_THAT(error_message(refused), HasReason("approver_cannot_reveal"));
  EXPECT_THAT(error_message(run(publish("li"))), HasReason("approvals_of_secrets_missing"));
  run_ok(review("admin", "approve"));
  run_ok(publish("li"));
}

TEST_F(ChangeRequests, KeepSecretContentHiddenWhenTheConfigIsNoLongerSecret) {
  run_ok(publish_as(true, "a: 5\n"));
  run_ok(commands.save_draft(kTestConfigAddress, "a: 6\n"));
  run_ok(put("li", "a: 6\n"));
  run_ok(publish_as(false, "a: 7\n"));
  EXPECT_TRUE(queries.get_draft(make_address(kTestConfigAddress)).value().secret);
  EXPECT_TRUE(request().configs.at(0).masked);
  run_ok(put("li", "a: 8\n", 1));
  EXPECT_FALSE(request().configs.at(0).masked) << "it was written for a config that everybody sees";
}

TEST_F(ChangeRequests, DoNotPassToANewUserWithTheNameOfADeletedOne) {
  run_ok(put("zhang", "a: 2\n"));
  run_ok(review("li", "approve"));
  run_ok(schedule_by("li"));
  replace_user("li");
  EXPECT_THAT(request().approvals, IsEmpty());
  EXPECT_FALSE(request().publish_at);
  EXPECT_EQ(request().events.back().action, "unschedule");
  EXPECT_THAT(run(publish("zhang")), IsRejected(Code::permission_denied));

  auto save = commands.save_draft(kOtherTestConfigAddress, "b: 1\n");
  save.set_actor("zhang");
  run_ok(save);
  replace_user("zhang");
  EXPECT_EQ(request().author, "deleted/zhang");
  EXPECT_THAT(request().authors, ElementsAre("deleted/zhang"));
  EXPECT_EQ(request().configs.at(0).author, "deleted/zhang");
  run_ok(review("zhang", "approve"));
  EXPECT_EQ(queries.get_draft(make_address(kOtherTestConfigAddress)).value().author, "deleted/zhang");
}

TEST_F(ChangeRequests, AreNotApprovedByAnotherUserOfTheAuthorsAccount) {
  const auto sign_on = [&](const std::string& name) {
    log::Command command = commands.put_user(name, "");
    command.mutable_put_user()->set_account("account 1");
    return command;
  };
  run_ok(sign_on("mei"));
  run_ok(put("mei", "a: 2\n"));
  EXPECT_THAT(run(sign_on("mei.lin")), IsRejected(Code::already_exists));
  log::Command deletion = commands.make_command();
  deletion.mutable_delete_user()->set_name("mei");
  run_ok(deletion);
  run_ok(sign_on("mei.lin"));
  run_ok(commands.change_grant("mei.lin", "publisher"));
  EXPECT_THAT(run(review("mei.lin", "approve")), IsRejected(Code::permission_denied));
}

TEST_F(ChangeRequests, AcceptReviewsAfterManyComments) {
  run_ok(put("li", "a: 2\n"));
  log::Command comment = review("li", "comment");
  for (int i = 0; i < 1000; ++i) {
    comment.set_request_id("comment-" + std::to_string(i));
    ASSERT_EQ(apply(comment).code(), 0);
  }
  comment.set_request_id("one too many");
  EXPECT_THAT(run(comment), IsRejected(Code::exhausted));
  run_ok(review("zhang", "approve"));
  run_ok(review("zhang", "send_back"));
}

// The proposing node may have compared the new content with one that another update has replaced since.
TEST_F(ChangeRequests, MoveCommentsOnlyByAComparisonWithTheirCurrentContent) {
  run_ok(put("li", "a: 2\n"));
  const Revision first = request().revision;
  log::Command comment = review("zhang", "comment");
  comment.mutable_review_change_request()->set_address(kTestConfigAddress);
  comment.mutable_review_change_request()->set_line(1);
  run_ok(comment);
  const auto move_to = [&](std::uint32_t line, const std::string& content) {
    log::Command update = put("li", content, 1);
    update.mutable_put_change_request()->set_moved_from_revision(first);
    auto& moved = *update.mutable_put_change_request()->add_moved_comments();
    moved.set_id(2);
    moved.set_line(line);
    run_ok(update);
    return request().events.at(1);
  };
  EXPECT_EQ(move_to(2, "\na: 2\n").current_line, 2u);
  EXPECT_TRUE(move_to(3, "\n\na: 2\n").outdated);
}

TEST_F(ChangeRequests, CanStartAGrayRelease) {
  run_ok(put("li", "a: 2\n"));
  EXPECT_THAT(run(publish_gray("li", 20)), IsRejected(Code::permission_denied)) << "without an approval";
  run_ok(review("zhang", "approve"));
  run_ok(publish_gray("li", 20));
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 1\n");
  ASSERT_EQ(gray_releases().size(), 1u);
  EXPECT_EQ(gray_releases()[0].rule.slot_count(), 2000u);
  EXPECT_EQ(gray_releases()[0].change_request, 1u);
  EXPECT_EQ(request().status, "open");
  EXPECT_THAT(request().gray_names, ElementsAre("canary"));
  EXPECT_EQ(request().events.back().text, "canary, 20 %");

  run_ok(publish_gray("li", 50));
  EXPECT_EQ(gray_releases()[0].rule.slot_count(), 5000u);
  run_ok(publish("li"));
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 2\n");
  EXPECT_THAT(gray_releases(), IsEmpty());
  EXPECT_EQ(audit_records({.action = "gray.promote"}).size(), 1u);
}

TEST_F(ChangeRequests, ApproveTheirGrayReleases) {
  run_ok(put("li", "a: 2\n"));
  run_ok(review("zhang", "approve"));
  run_ok(publish_gray("li", 20));
  log::Command wider = commands.make_command();
  set_address(*wider.mutable_put_gray_release()->mutable_address(), kTestConfigAddress);
  wider.mutable_put_gray_release()->set_name("canary");
  wider.mutable_put_gray_release()->set_share(5000);
  run_ok(wider);
  run_ok(review("zhang", "send_back"));
  EXPECT_THAT(run(end_gray(kTestConfigAddress, true)), IsRejected(Code::permission_denied))
      << "the approval was taken back";
  log::Command again = put("li", "a: 2\n", 1);
  run_ok(again);
  EXPECT_EQ(request().status, "sent_back") << "the contents are the same";
  again = put("li", "", 1);
  again.mutable_put_change_request()->clear_items();
  run_ok(again);
  run_ok(review("zhang", "approve"));
  run_ok(end_gray(kTestConfigAddress, true));
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 2\n");
  EXPECT_EQ(request().status, "published");
  EXPECT_EQ(request().configs.at(0).release_number, 2u);
  EXPECT_EQ(request().configs.at(0).base_release, 1u);
  EXPECT_EQ(queries.list_releases(make_address(kTestConfigAddress), {}).value().items.at(0).change_request_id, 1u);
}

TEST_F(ChangeRequests, ApproveTheEmergencyContentOfAGrayRelease) {
  const std::string steps = serialize(GraySteps{.shares = {kGraySlotCount}, .interval = std::chrono::minutes(30)});
  run_ok(put("li", "a: 2\n"));
  run_ok(review("zhang", "approve"));
  log::Command start = publish_gray("li", 20);
  start.mutable_publish_change_request()->mutable_gray()->set_steps(steps);
  run_ok(start);

  log::Command fix = commands.make_command();
  fix.set_emergency_reason("the shop is down");
  log::PutGrayRelease& op = *fix.mutable_put_gray_release();
  set_address(*op.mutable_address(), kTestConfigAddress);
  op.set_name("canary");
  log::PublishConfigs fixed;
  *op.mutable_content() = TestCommandFactory::add_config(fixed, kTestConfigAddress, "a: 3\n");
  run_ok(fix);
  EXPECT_TRUE(gray_releases()[0].paused) << "nobody has approved what the steps would give to more instances";
  EXPECT_THAT(gray_releases()[0].problem, HasSubstr("no approvals"));

  run_ok(put("li", "a: 3\n", 1));
  run_ok(review("zhang", "approve"));
  log::Command again = publish("li", "a: 3\n");
  again.mutable_publish_change_request()->mutable_gray()->set_name("canary");
  run_ok(again);
  EXPECT_FALSE(gray_releases()[0].paused);
  EXPECT_THAT(gray_releases()[0].problem, IsEmpty());
  EXPECT_EQ(gray_releases()[0].change_request, 1u);
  log::Command step = commands.make_command();
  set_address(*step.mutable_step_gray_release()->mutable_address(), kTestConfigAddress);
  step.mutable_step_gray_release()->set_name("canary");
  step.mutable_step_gray_release()->set_revision(gray_releases()[0].revision);
  run_ok(step);
  EXPECT_EQ(gray_releases()[0].rule.slot_count(), kGraySlotCount);
}

TEST_F(ChangeRequests, DoNotReplaceAnotherGrayReleaseWithTheSameName) {
  run_ok(require_approvals(0));
  log::Command other = commands.make_command();
  log::PutGrayRelease& op = *other.mutable_put_gray_release();
  set_address(*op.mutable_address(), kTestConfigAddress);
  op.set_name("canary");
  log::PublishConfigs content;
  *op.mutable_content() = TestCommandFactory::add_config(content, kTestConfigAddress, "a: 3\n");
  run_ok(other);
  run_ok(put("li", "a: 2\n"));
  EXPECT_THAT(run(publish_gray("li", 20)), IsRejected(Code::conflict));
}

TEST_F(ChangeRequests, DeleteAConfigForAllInstances) {
  auto open = put("li", "");
  open.mutable_put_change_request()->mutable_items(0)->set_remove(true);
  run_ok(open);
  run_ok(review("zhang", "approve"));
  EXPECT_THAT(run(publish_gray("li", 20)), IsRejected(Code::invalid_argument));
}

TEST_F(ChangeRequests, NameTheirApplicationsInEachAuditRecord) {
  run_ok(put("li", "a: 2\n"));
  run_ok(review("zhang", "comment"));
  run_ok(review("zhang", "approve"));
  run_ok(schedule_by("li"));
  replace_user("li");
  run_ok(publish_gray("zhang", 20));
  run_ok(review("zhang", "withdraw"));
  for (const std::string action : {"comment", "approve", "schedule", "unschedule", "gray", "withdraw"}) {
    const auto records = audit_records({.action = "change_request." + action});
    ASSERT_EQ(records.size(), 1u) << action;
    EXPECT_THAT(records[0].after_json, HasSubstr(R"("applications":["shop"])")) << action;
  }
}

TEST_F(ChangeRequests, PreventDeletionOfTheirEnvironment) {
  run_ok(put("li", "a: 2\n"));
  auto remove = commands.delete_config(kTestConfigAddress);
  remove.set_emergency_reason("x");
  run_ok(remove);
  auto command = commands.make_command();
  command.mutable_delete_environment()->set_name("prod");
  EXPECT_THAT(run(command), IsRejected(Code::conflict));
  run_ok(review("li", "withdraw"));
  command.set_request_id("another");
  run_ok(command);
}

TEST_F(ChangeRequests, KeepTheRulesOfEnvironmentsAfterARestartAndARollback) {
  reopen();
  EXPECT_THAT(run(commands.publish(kTestConfigAddress, "a: 2\n")), IsRejected(Code::permission_denied));
  ASSERT_TRUE(state->apply(++index_, require_approvals(0).SerializeAsString()));
  state->roll_back();
  --index_;
  EXPECT_THAT(run(commands.publish(kTestConfigAddress, "a: 2\n")), IsRejected(Code::permission_denied));
  run_ok(require_approvals(0));
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
}

TEST_F(ChangeRequests, FollowFreezeTimesByTheTimeOfTheCommand) {
  auto freeze = require_approvals(0);
  const Timestamp from(std::chrono::milliseconds(kTestClockStartMs + 1'000'000));
  put_freeze(freeze, {.starts_at = from, .ends_at = from + std::chrono::hours(1), .reason = "Christmas"});
  run_ok(freeze);
  run_ok(commands.publish(kTestConfigAddress, "a: 2\n"));
  auto later = commands.publish(kTestConfigAddress, "a: 3\n");
  later.set_time_ms(kTestClockStartMs + 1'000'000);
  const log::Outcome refused = run(later);
  EXPECT_THAT(refused, IsRejected(Code::permission_denied));
  EXPECT_THAT(error_message(refused), HasSubstr("Christmas"));
  later = commands.publish(kTestConfigAddress, "a: 3\n");
  later.set_time_ms(kTestClockStartMs + 1'000'000 + 3'600'000);
  run_ok(later);
}

}  // namespace
}  // namespace cc::state
