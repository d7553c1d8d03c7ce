// Tests the rule of an environment that each change is rolled out in steps.
#include "model/rollout.h"

#include "model/gray.h"
#include "store/state/change_requests/change_request_fixture.h"

namespace cc::state {
namespace {

using Phase = RolloutStatus::Phase;

class Rollouts : public ChangeRequests {
 protected:
  Rollouts() {
    run_ok(require_approvals(0));
    run_ok(commands.publish(kOtherTestConfigAddress, "b: 1\n"));
    log::Command rule = commands.make_command();
    rule.mutable_put_environment()->set_name("prod");
    rule.mutable_put_environment()->set_steps(serialize(GraySteps::defaults()));
    run_ok(rule);
  }

  // Returns the name of its rollout.
  std::string start(log::Command command) {
    command.set_actor("li");
    const log::Outcome outcome = run_ok(command);
    EXPECT_EQ(outcome.rollout().start_revision(), outcome.revision());
    return make_rollout_name(outcome.rollout().start_revision());
  }
  log::Command publish_both() {
    log::Command command = commands.publish(kTestConfigAddress, "a: 2\n");
    TestCommandFactory::add_config(*command.mutable_publish_configs(), kOtherTestConfigAddress, "b: 2\n");
    return command;
  }
  log::Command end_by_hand(const std::string& name, bool promote) {
    log::Command command = end_gray(kTestConfigAddress, promote, kOtherTestConfigAddress);
    command.mutable_end_gray_release()->set_name(name);
    return command;
  }
  log::Command end_by_leader(const std::string& name, bool promote) {
    log::Command command = end_by_hand(name, promote);
    command.set_actor("system");
    command.mutable_end_gray_release()->set_reason("the verdict");
    return command;
  }
  log::Command change_gray(const std::string& name) {
    log::Command command = commands.make_command();
    set_address(*command.mutable_put_gray_release()->mutable_address(), kTestConfigAddress);
    command.mutable_put_gray_release()->set_name(name);
    return command;
  }
  log::Command start_gray(const std::string& name, std::uint32_t percent, const GraySteps& steps = {}) {
    log::Command command = change_gray(name);
    log::PutGrayRelease& op = *command.mutable_put_gray_release();
    if (percent != 0) op.set_share(percent * 100);
    if (steps != GraySteps()) op.set_steps(serialize(steps));
    *op.mutable_content() = commands.publish(kTestConfigAddress, "a: 9\n").publish_configs().configs(0);
    return command;
  }
  RolloutStatus status(const std::string& name) { return queries.get_rollout(name, {}).value(); }
};

TEST_F(Rollouts, MakeOneGroupOfTheChangedConfigsAndPublishItInTheNameOfItsAuthor) {
  log::Command command = publish_both();
  command.mutable_publish_configs()->set_comment("larger");
  command.mutable_publish_configs()->mutable_configs(0)->set_warnings(R"([{"code":"x"}])");
  const std::string name = start(command);
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 1\n");
  EXPECT_EQ(gray_releases().at(0).steps, GraySteps::defaults());
  EXPECT_THAT(gray_releases().at(0).grouped_configs, testing::ElementsAre(kOtherTestConfigAddress));
  EXPECT_EQ(status(name).phase, Phase::rolling_out);

  run_ok(end_by_leader(name, true));
  EXPECT_EQ(find_release(kOtherTestConfigAddress)->content.unchecked_bytes(), "b: 2\n");
  EXPECT_EQ(find_release(kTestConfigAddress)->author, "li");
  EXPECT_EQ(find_release(kTestConfigAddress)->draft_author, "");
  EXPECT_EQ(find_release(kTestConfigAddress)->comment, "larger");
  EXPECT_EQ(find_release(kTestConfigAddress)->warnings_json, R"([{"code":"x"}])");
  EXPECT_EQ(status(name).phase, Phase::published);
  EXPECT_EQ(status(name).configs.at(1).release_number, 2u);
  EXPECT_FALSE(queries.get_rollout(name, [](const ConfigAddress&) { return false; }));
}

TEST_F(Rollouts, LeaveOutNewConfigsAndThoseWithoutInstances) {
  log::Command command = publish_both();
  command.mutable_publish_configs()->mutable_configs(1)->set_has_no_instances(true);
  TestCommandFactory::add_config(*command.mutable_publish_configs(), "prod/shop/default/new.yaml", "c: 1\n");
  const log::Outcome outcome = run_ok(command);
  EXPECT_THAT(outcome.rollout().addresses(), testing::ElementsAre(kTestConfigAddress));
  ASSERT_EQ(outcome.published_size(), 3);
  EXPECT_EQ(outcome.published(0).release_number(), 0u);
  EXPECT_EQ(outcome.published(1).immediate_reason(), "no_instances");
  EXPECT_EQ(outcome.published(2).immediate_reason(), "new");
}

TEST_F(Rollouts, KeepTheDraftUntilItIsPublished) {
  run_ok(commands.save_draft(kTestConfigAddress, "a: 2\n", ReleaseNumber{1}));
  const std::string first = start(commands.publish_draft(kTestConfigAddress, "a: 2\n"));
  run_ok(end_by_leader(first, false));
  EXPECT_EQ(status(first).phase, Phase::abandoned);
  EXPECT_EQ(status(first).reason, "the verdict");
  run_ok(end_by_leader(start(commands.publish_draft(kTestConfigAddress, "a: 2\n")), true));
  EXPECT_FALSE(queries.get_draft(make_address(kTestConfigAddress)));
}

TEST_F(Rollouts, RefuseASecondChangeButNotTheSameContent) {
  const std::string name = start(publish_both());
  const Revision started = revision();
  EXPECT_THAT(run(commands.publish(kTestConfigAddress, "a: 3\n")), IsRejected(Code::conflict));
  log::Command back = commands.publish(kTestConfigAddress, "a: 1\n");
  back.mutable_publish_configs()->set_skip_unchanged(true);
  EXPECT_THAT(run(back), IsRejected(Code::conflict)) << "the rollout would replace this content";
  EXPECT_EQ(make_rollout_name(run_ok(publish_both()).rollout().start_revision()), name);
  EXPECT_EQ(revision(), started);
}

TEST_F(Rollouts, EndAsAWholeWithARollbackOrAnEmergency) {
  log::Command emergency = commands.publish(kTestConfigAddress, "a: 3\n");
  emergency.set_emergency_reason("a test");
  for (const log::Command& urgent : {emergency, commands.roll_back(kTestConfigAddress, 1)}) {
    const std::string name = start(publish_both());
    EXPECT_FALSE(run_ok(urgent).has_rollout());
    EXPECT_EQ(find_release(kTestConfigAddress)->revision, revision());
    EXPECT_THAT(gray_releases(kOtherTestConfigAddress), testing::IsEmpty());
    EXPECT_EQ(status(name).phase, Phase::abandoned);
  }
}

TEST_F(Rollouts, StopServingAGrayReleaseThatTheirCommandAbandons) {
  const Revision canary = run_ok(start_gray("canary", 30)).revision();
  log::Command command = publish_both();
  command.mutable_publish_configs()->mutable_configs(0)->add_abandon_gray_revisions(canary);
  const std::string name = start(command);
  const auto served = find_release(kTestConfigAddress)->gray_releases;
  EXPECT_EQ(served->find("canary"), nullptr);
  EXPECT_NE(served->find(name), nullptr);
}

TEST_F(Rollouts, CannotDeleteOrHideAConfigWithInstances) {
  EXPECT_THAT(run(commands.delete_config(kTestConfigAddress)), IsRejected(Code::permission_denied));
  EXPECT_THAT(run(commands.publish_uncompressed(kTestConfigAddress, "a: 2\n")), IsRejected(Code::permission_denied));
  log::Command unused = commands.delete_config(kTestConfigAddress);
  unused.mutable_delete_config()->set_has_no_instances(true);
  run_ok(unused);
}

TEST_F(Rollouts, CannotBeSkippedByHandUnlessTheLeaderHasPausedThem) {
  const std::string name = start(commands.publish(kTestConfigAddress, "a: 2\n"));
  log::Command wider = change_gray(name), hold = change_gray(name);
  wider.mutable_put_gray_release()->set_share(kGraySlotCount);
  hold.mutable_put_gray_release()->set_paused(true);
  EXPECT_THAT(run(wider), IsRejected(Code::permission_denied));
  run_ok(hold);
  EXPECT_THAT(run(end_by_hand(name, true)), IsRejected(Code::permission_denied));

  log::Command pause = commands.make_command();
  log::StepGrayRelease& step = *pause.mutable_step_gray_release();
  set_address(*step.mutable_address(), kTestConfigAddress);
  step.set_name(name);
  step.set_revision(gray_releases().at(0).revision);
  step.set_hold(true);
  step.set_problem("inconclusive");
  run_ok(pause);
  EXPECT_EQ(status(name).phase, Phase::paused);
  run_ok(end_by_hand(name, true));
}

TEST_F(Rollouts, KeepOtherGrayReleasesAwayFromMostInstances) {
  EXPECT_THAT(run(start_gray("all", 100)), IsRejected(Code::permission_denied));
  EXPECT_THAT(run(start_gray("rollout-7", 10)), IsRejected(Code::invalid_argument));
  EXPECT_THAT(run(start_gray("fast", 1, {.interval = std::chrono::seconds(1), .promote = true})),
              IsRejected(Code::permission_denied));
  run_ok(start_gray("canary", 30));
  EXPECT_THAT(run(start_gray("second", 30)), IsRejected(Code::permission_denied));
  EXPECT_THAT(run(end_by_hand("canary", true)), IsRejected(Code::permission_denied));
  run_ok(start_gray("careful", 0, GraySteps::defaults()));
}

TEST_F(Rollouts, CloseTheirChangeRequestOnlyWhenTheyArePublished) {
  run_ok(require_approvals(1));
  run_ok(put("li", "a: 2\n"));
  EXPECT_THAT(run(publish("li")), IsRejected(Code::permission_denied));
  run_ok(review("zhang", "approve"));
  run_ok(schedule_by("li"));
  run_ok(end_by_leader(start(publish("li")), false));
  EXPECT_EQ(request().status, "open");
  EXPECT_THAT(queries.list_due_change_requests(from_unix_ms(kTestClockStartMs + 2'000'000)).value(),
              testing::IsEmpty());
  run_ok(end_by_leader(start(publish("li")), true));
  EXPECT_EQ(request().status, "published");
  EXPECT_EQ(find_release(kTestConfigAddress)->change_request_id, 1u);
}

TEST(StepsOfARule, AreAsCarefulOnlyIfTheyNeverReachMoreAndEndNoEarlier) {
  using std::chrono::minutes;
  const RequiredRolloutSteps usual = RequiredRolloutSteps::from_gray_steps(GraySteps::defaults());
  EXPECT_TRUE(satisfies_required_steps(usual, usual));
  EXPECT_TRUE(satisfies_required_steps({.instance_count = 1, .interval = minutes(4)}, usual));
  EXPECT_FALSE(satisfies_required_steps({.instance_count = 1, .interval = minutes(3)}, usual));
  EXPECT_FALSE(satisfies_required_steps({.shares = {100}, .interval = minutes(9)}, usual));
  EXPECT_FALSE(satisfies_required_steps(
      {.instance_count = 1, .shares = {5000, kGraySlotCount}, .interval = std::chrono::seconds(90)}, usual));
}

}  // namespace
}  // namespace cc::state
