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
    done(ask_for(0));
    done(commands.publish(kOther, "b: 1\n"));
    log::Command rule = commands.make();
    rule.mutable_put_environment()->set_name("prod");
    rule.mutable_put_environment()->set_steps(to_text(GraySteps::usual()));
    done(rule);
  }

  // Returns the name of its rollout.
  std::string start(log::Command command) {
    command.set_actor("li");
    const log::Outcome outcome = done(command);
    EXPECT_EQ(outcome.rollout().start(), outcome.revision());
    return rollout_name(outcome.rollout().start());
  }
  log::Command publish_both() {
    log::Command command = commands.publish(kKey, "a: 2\n");
    Commands::add(*command.mutable_publish_configs(), kOther, "b: 2\n");
    return command;
  }
  log::Command end_by_hand(const std::string& name, bool promote) {
    log::Command command = end_gray(kKey, promote, kOther);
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
    log::Command command = commands.make();
    set_key(*command.mutable_put_gray_release()->mutable_key(), kKey);
    command.mutable_put_gray_release()->set_name(name);
    return command;
  }
  log::Command start_gray(const std::string& name, std::uint32_t percent, const GraySteps& steps = {}) {
    log::Command command = change_gray(name);
    log::PutGrayRelease& what = *command.mutable_put_gray_release();
    if (percent != 0) what.set_share(percent * 100);
    if (steps != GraySteps()) what.set_steps(to_text(steps));
    *what.mutable_content() = commands.publish(kKey, "a: 9\n").publish_configs().configs(0);
    return command;
  }
  RolloutStatus status(const std::string& name) { return queries.rollout(name, {}).value(); }
};

TEST_F(Rollouts, MakeOneGroupOfTheChangedConfigsAndPublishItInTheNameOfItsAuthor) {
  log::Command command = publish_both();
  command.mutable_publish_configs()->set_comment("larger");
  command.mutable_publish_configs()->mutable_configs(0)->set_warnings(R"([{"code":"x"}])");
  const std::string name = start(command);
  EXPECT_EQ(release(kKey)->content.unguarded(), "a: 1\n");
  EXPECT_EQ(gray_releases().at(0).steps, GraySteps::usual());
  EXPECT_THAT(gray_releases().at(0).together_with, testing::ElementsAre(kOther));
  EXPECT_EQ(status(name).phase, Phase::rolling_out);

  done(end_by_leader(name, true));
  EXPECT_EQ(release(kOther)->content.unguarded(), "b: 2\n");
  EXPECT_EQ(release(kKey)->author, "li");
  EXPECT_EQ(release(kKey)->draft_author, "");
  EXPECT_EQ(release(kKey)->comment, "larger");
  EXPECT_EQ(release(kKey)->warnings, R"([{"code":"x"}])");
  EXPECT_EQ(status(name).phase, Phase::published);
  EXPECT_EQ(status(name).configs.at(1).version, 2u);
  EXPECT_FALSE(queries.rollout(name, [](const ConfigKey&) { return false; }));
}

TEST_F(Rollouts, LeaveOutNewConfigsAndThoseWithoutInstances) {
  log::Command command = publish_both();
  command.mutable_publish_configs()->mutable_configs(1)->set_has_no_instances(true);
  Commands::add(*command.mutable_publish_configs(), "prod/shop/default/new.yaml", "c: 1\n");
  const log::Outcome outcome = done(command);
  EXPECT_THAT(outcome.rollout().keys(), testing::ElementsAre(kKey));
  ASSERT_EQ(outcome.published_size(), 3);
  EXPECT_EQ(outcome.published(0).version(), 0u);
  EXPECT_EQ(outcome.published(1).at_once(), "no_instances");
  EXPECT_EQ(outcome.published(2).at_once(), "new");
}

TEST_F(Rollouts, KeepTheDraftUntilItIsPublished) {
  done(commands.save_draft(kKey, "a: 2\n", Version{1}));
  const std::string first = start(commands.publish_draft(kKey, "a: 2\n"));
  done(end_by_leader(first, false));
  EXPECT_EQ(status(first).phase, Phase::abandoned);
  EXPECT_EQ(status(first).reason, "the verdict");
  done(end_by_leader(start(commands.publish_draft(kKey, "a: 2\n")), true));
  EXPECT_FALSE(queries.draft(key(kKey)));
}

TEST_F(Rollouts, RefuseASecondChangeButNotTheSameContent) {
  const std::string name = start(publish_both());
  const Revision started = revision();
  EXPECT_THAT(run(commands.publish(kKey, "a: 3\n")), IsRefused(Code::conflict));
  log::Command back = commands.publish(kKey, "a: 1\n");
  back.mutable_publish_configs()->set_skip_unchanged(true);
  EXPECT_THAT(run(back), IsRefused(Code::conflict)) << "the rollout would replace this content";
  EXPECT_EQ(rollout_name(done(publish_both()).rollout().start()), name);
  EXPECT_EQ(revision(), started);
}

TEST_F(Rollouts, EndAsAWholeWithARollbackOrAnEmergency) {
  log::Command emergency = commands.publish(kKey, "a: 3\n");
  emergency.set_emergency("a test");
  for (const log::Command& urgent : {emergency, commands.roll_back(kKey, 1)}) {
    const std::string name = start(publish_both());
    EXPECT_FALSE(done(urgent).has_rollout());
    EXPECT_EQ(release(kKey)->revision, revision());
    EXPECT_THAT(gray_releases(kOther), testing::IsEmpty());
    EXPECT_EQ(status(name).phase, Phase::abandoned);
  }
}

TEST_F(Rollouts, CannotDeleteOrHideAConfigWithInstances) {
  EXPECT_THAT(run(commands.remove(kKey)), IsRefused(Code::permission_denied));
  EXPECT_THAT(run(commands.publish_uncompressed(kKey, "a: 2\n")), IsRefused(Code::permission_denied));
  log::Command unused = commands.remove(kKey);
  unused.mutable_delete_config()->set_has_no_instances(true);
  done(unused);
}

TEST_F(Rollouts, CannotBeSkippedByHandUnlessTheLeaderHasPausedThem) {
  const std::string name = start(commands.publish(kKey, "a: 2\n"));
  log::Command wider = change_gray(name), hold = change_gray(name);
  wider.mutable_put_gray_release()->set_share(kSlots);
  hold.mutable_put_gray_release()->set_held(true);
  EXPECT_THAT(run(wider), IsRefused(Code::permission_denied));
  done(hold);
  EXPECT_THAT(run(end_by_hand(name, true)), IsRefused(Code::permission_denied));

  log::Command pause = commands.make();
  log::StepGrayRelease& step = *pause.mutable_step_gray_release();
  set_key(*step.mutable_key(), kKey);
  step.set_name(name);
  step.set_revision(gray_releases().at(0).revision);
  step.set_hold(true);
  step.set_problem("inconclusive");
  done(pause);
  EXPECT_EQ(status(name).phase, Phase::paused);
  done(end_by_hand(name, true));
}

TEST_F(Rollouts, KeepOtherGrayReleasesAwayFromMostInstances) {
  EXPECT_THAT(run(start_gray("all", 100)), IsRefused(Code::permission_denied));
  EXPECT_THAT(run(start_gray("rollout-7", 10)), IsRefused(Code::invalid_argument));
  EXPECT_THAT(run(start_gray("fast", 1, {.every = std::chrono::seconds(1), .promote = true})),
              IsRefused(Code::permission_denied));
  done(start_gray("canary", 30));
  EXPECT_THAT(run(start_gray("second", 30)), IsRefused(Code::permission_denied));
  EXPECT_THAT(run(end_by_hand("canary", true)), IsRefused(Code::permission_denied));
  done(start_gray("careful", 0, GraySteps::usual()));
}

TEST_F(Rollouts, CloseTheirChangeRequestOnlyWhenTheyArePublished) {
  done(ask_for(1));
  done(put("li", "a: 2\n"));
  EXPECT_THAT(run(publish("li")), IsRefused(Code::permission_denied));
  done(review("zhang", "approve"));
  done(schedule_by("li"));
  done(end_by_leader(start(publish("li")), false));
  EXPECT_EQ(request().status, "open");
  EXPECT_THAT(queries.due_change_requests(wall(kStart + 2'000'000)).value(), testing::IsEmpty());
  done(end_by_leader(start(publish("li")), true));
  EXPECT_EQ(request().status, "published");
  EXPECT_EQ(release(kKey)->change_request, 1u);
}

TEST(StepsOfARule, AreAsCarefulOnlyIfTheyNeverReachMoreAndEndNoEarlier) {
  using std::chrono::minutes;
  const RequiredSteps usual = RequiredSteps::of(GraySteps::usual());
  EXPECT_TRUE(is_as_careful(usual, usual));
  EXPECT_TRUE(is_as_careful({.instances = 1, .every = minutes(4)}, usual));
  EXPECT_FALSE(is_as_careful({.instances = 1, .every = minutes(3)}, usual));
  EXPECT_FALSE(is_as_careful({.shares = {100}, .every = minutes(9)}, usual));
  EXPECT_FALSE(is_as_careful({.instances = 1, .shares = {5000, kSlots}, .every = std::chrono::seconds(90)}, usual));
}

}  // namespace
}  // namespace cc::state
