// What model_test.cc leaves out: first steps, percentages set by hand, secrets, limits and the records of stops.
#include "model/changes/errors.h"
#include "store/state/changes/change_fixture.h"

namespace cc::state {
namespace {

class Progress : public ChangeTest {
 protected:
  const TestEdits edits{{kTestConfigAddress, "a: 2\n"}};
  const TestEdits other_edits{{kTestConfigAddress, "a: 3\n"}};

  ChangeNumber start_rollout(const TestEdits& rolled_out) {
    run_ok(set_policy(0, Steps::defaults()));
    return make(by("li", publish(rolled_out)));
  }
  static log::Targeting with_steps(log::Targeting targeting, const Steps& steps) {
    targeting.set_steps(serialize(steps));
    return targeting;
  }
  static log::Command as_secret(log::Command command) {
    command.mutable_publish_configs()->mutable_configs(0)->set_secret(true);
    return command;
  }
};

TEST_F(Progress, TakesEachStepOnceAndPublishesInTheNameOfThePublisher) {
  const ChangeNumber change = start_rollout(edits);
  log::Command first = advance(change);
  first.mutable_advance_change()->mutable_members()->add_names("shop-7");
  run_ok(first);
  EXPECT_EQ(served(kTestConfigAddress, "", "shop-7"), "a: 2\n");
  EXPECT_EQ(served(kTestConfigAddress, "", "shop-8"), "a: 1\n");
  for (const std::uint32_t share : Steps::defaults().shares) {
    const log::Command step = advance(change), repeated = advance(change);
    run_ok(step);
    run_ok(repeated);
    EXPECT_EQ(read(change).audience.share(), share);
  }
  EXPECT_EQ(read(change).state, ChangeState::rolling_out);
  run_ok(advance(change));
  EXPECT_TRUE(read(change).is_baking());
  run_ok(advance(change));
  EXPECT_FALSE(read(change).is_baking());
  EXPECT_EQ(read(change).state, ChangeState::published);
  EXPECT_EQ(find_release(kTestConfigAddress)->author, "li");
}

TEST_F(Progress, RollsBackWithoutApprovalsOnlyWhileBakingAndAlone) {
  const ChangeNumber change = start_rollout(edits);
  while (!read(change).is_baking())
    run_ok(advance(change));
  const auto roll_back = [&] {
    log::Command command = by("system", publish({{kTestConfigAddress, "a: 1\n"}}));
    log::PublishConfigs& op = *command.mutable_publish_configs();
    op.set_action("config.rollback");
    op.mutable_configs(0)->set_rolled_back_from(1);
    *op.mutable_failure() = stop(change, "stop", {.kind = Stop::Kind::failing}).stop_change();
    return command;
  };
  const ChangeNumber next = make(publish(other_edits));
  EXPECT_EQ(read(next).state, ChangeState::rolling_out) << "baking blocks nothing";
  EXPECT_EQ(refusal(roll_back()), "rollback_meets_other_change");
  run_ok(stop(next));
  run_ok(set_policy(1, Steps::defaults()));
  const ChangeNumber rollback = make(roll_back());
  EXPECT_EQ(read(change).rolled_back_by, rollback);
  EXPECT_EQ(read(change).stop.value().kind, Stop::Kind::failing);
  EXPECT_FALSE(read(rollback).is_baking());
  EXPECT_EQ(refusal(roll_back()), "rollback_meets_other_change");
}

TEST_F(Progress, KeepsTheRecordOfAStopAcrossARestart) {
  const ChangeNumber change = start_rollout(edits);
  log::Command command =
      stop(change, "stop", {.kind = Stop::Kind::refused, .instances = {"shop-1"}, .instance_count = 1, .key = "a"});
  command.mutable_stop_change()->set_encrypted_report("a is too large");
  run_ok(command);
  reopen();
  run_ok(stop(change));
  EXPECT_EQ(read(change).stop.value().key, "a");
  EXPECT_EQ(read(change).encrypted_report, "a is too large");
}

TEST_F(Progress, SkipsTheStepsOnlyIfNoEditHasInstances) {
  run_ok(set_policy(0, Steps::defaults()));
  log::Command command = publish({{kTestConfigAddress, "a: 2\n"}, {kOtherTestConfigAddress, "b: 1\n"}});
  command.mutable_publish_configs()->mutable_configs(1)->set_has_no_instances(true);
  run_ok(stop(make(command)));
  EXPECT_EQ(served(kOtherTestConfigAddress), "absent");
  command.set_request_id("again");
  command.mutable_publish_configs()->mutable_configs(0)->set_has_no_instances(true);
  EXPECT_EQ(run_ok(command).published(1).immediate_reason(), "no_instances");
}

TEST_F(Progress, OfOneApplicationDoesNotHoldUpOthersWhichCommitTogether) {
  run_ok(set_policy(0, Steps::defaults()));
  const log::Outcome outcome = run_ok(publish(
      {{"dev/cart/default/a.yaml", "a: 1\n"}, {"dev/shop/default/a.yaml", "a: 1\n"}, {kTestConfigAddress, "a: 2\n"}}));
  ASSERT_EQ(outcome.changes_size(), 1);
  EXPECT_EQ(outcome.changes(0).state(), "rolling_out");
  EXPECT_EQ(outcome.published(0).revision(), outcome.published(1).revision());
  EXPECT_NE(outcome.published(0).change(), outcome.published(1).change());
}

TEST_F(Progress, KeepsTheDraftUntilItIsPublished) {
  run_ok(commands.save_draft(kTestConfigAddress, "a: 2\n"));
  run_ok(set_policy(0, Steps::defaults()));
  const ChangeNumber change = make(commands.publish_draft(kTestConfigAddress, "a: 2\n"));
  EXPECT_TRUE(queries.get_draft(make_address(kTestConfigAddress)));
  run_ok(in_emergency(publish(change)));
  EXPECT_FALSE(queries.get_draft(make_address(kTestConfigAddress)));
}

TEST_F(Progress, IsJoinedByTheSameEditsUnlessThatWouldConfirmAGuess) {
  const ChangeNumber change = start_rollout(edits);
  EXPECT_EQ(make(by("zhang", publish(edits))), change);
  const TestEdits secret{{kOtherTestConfigAddress, "pin: 4711\n"}};
  const ChangeNumber hidden = make(by("li", as_secret(publish(secret))));
  EXPECT_EQ(make(by("li", as_secret(publish(secret)))), hidden);
  EXPECT_NE(make(by("zhang", as_secret(publish(secret)))), hidden);
}

TEST_F(Progress, CannotDeleteTheLastConfigOfRunningInstances) {
  run_ok(commands.publish(kOtherTestConfigAddress, "b: 1\n"));
  start_rollout({{kOtherTestConfigAddress, std::nullopt}});
  EXPECT_EQ(refusal(commands.delete_config(kTestConfigAddress)), "cannot_delete_last_config");
  run_ok(publish({{kTestConfigAddress, std::nullopt}, {"prod/shop/default/renamed.yaml", "a: 1\n"}}));
}

TEST_F(Progress, NeverMixesSecretAndClearContentOfOneConfig) {
  const ChangeNumber gray = make(start_gray(edits, to_label("blue")));
  EXPECT_EQ(refusal(as_secret(publish(other_edits))), "gray_releases_not_secret");
  run_ok(stop(gray));
  EXPECT_EQ(refusal(as_secret(start_gray(edits, to_label("blue")))), "cannot_change_secrecy_for_some");
}

TEST_F(Progress, CannotBeSkippedAfterAPauseThatAPublisherCanCause) {
  const ChangeNumber change = start_rollout(edits);
  EXPECT_EQ(refusal(publish(change, to_percent(100))), "rollout_keeps_its_steps");
  for (const Stop::Kind kind : {Stop::Kind::manual, Stop::Kind::guard, Stop::Kind::blocked, Stop::Kind::refused}) {
    run_ok(stop(change, "pause", {.kind = kind}));
    EXPECT_EQ(refusal(publish(change)), "rollout_keeps_its_steps") << to_string(kind);
    run_ok(stop(change, "resume"));
  }
}

TEST_F(Progress, CanBeSkippedIfTheGuardOfTheEnvironmentFailsOrIsSilent) {
  Steps guarded = Steps::defaults();
  guarded.guards = {{.webhook_url = "https://checks"}};
  run_ok(set_policy(0, guarded));
  Stop silence{.kind = Stop::Kind::blocked};
  silence.set_cause(errors::GuardSilent{});
  for (const auto& [rolled_out, why] : {std::pair(edits, Stop{.kind = Stop::Kind::guard}), {other_edits, silence}}) {
    const ChangeNumber change = make(publish(rolled_out));
    run_ok(stop(change, "pause", why));
    run_ok(publish(change));
    EXPECT_EQ(read(change).state, ChangeState::published);
  }
}

TEST_F(Progress, RejectsAnAudienceThatWasCountedWithoutAnotherGrayRelease) {
  log::Targeting counted = to_label("green");
  counted.set_audiences_revision(revision());
  make(start_gray(edits, to_label("blue")));
  EXPECT_EQ(refusal(start_gray(other_edits, counted)), "outdated");
  counted.set_audiences_revision(revision());
  run_ok(start_gray(other_edits, counted));
}

TEST_F(Progress, NeedsAnEmergencyForAMappingWhoseInstancesAreUnknown) {
  run_ok(set_policy(0, Steps::defaults()));
  const auto map_to = [&](const std::string& application) {
    log::Command command = commands.make_command();
    log::PutMapping& op = *command.mutable_put_mapping();
    op.set_kind("nacos-group");
    op.set_name("DEFAULT_GROUP");
    op.set_target(application);
    op.mutable_redirection()->set_is_incomplete(true);
    return command;
  };
  run_ok(map_to("empty"));
  EXPECT_EQ(refusal(map_to("shop")), "redirection_unknown");
  run_ok(in_emergency(map_to("shop")));
}

TEST_F(Progress, KeepsGrayReleasesAwayFromMostInstancesWhereStepsAreRequired) {
  run_ok(set_policy(0, Steps::defaults()));
  const ChangeNumber first = make(start_gray(edits, to_percent(30)));
  EXPECT_EQ(refusal(start_gray(other_edits, to_percent(30))), "gray_reaches_too_many");
  EXPECT_EQ(refusal(publish(first, to_percent(51))), "gray_reaches_too_many");
  Steps fast = Steps::defaults();
  fast.interval /= 2;
  EXPECT_EQ(refusal(start_gray(other_edits, with_steps({}, fast))), "steps_weaker_than_required");
  run_ok(start_gray(other_edits, with_steps({}, Steps::defaults())));
}

TEST_F(Progress, GivesOverlappingPercentagesDifferentInstances) {
  make(start_gray(edits, to_percent(60)));
  EXPECT_THAT(run(start_gray(other_edits, to_percent(41))), IsRejected(Code::conflict));
  make(start_gray(other_edits, to_percent(40)));
  for (int i = 0; i < 20; ++i)
    EXPECT_NE(served(kTestConfigAddress, "", "shop-" + std::to_string(i)), "a: 1\n");
}

TEST_F(Progress, PausesIfTooFewInstancesRemainForTheNextStep) {
  make(start_gray(edits, to_percent(60)));
  const Steps steps{.shares = {1000, 5000}, .interval = std::chrono::minutes(1), .publish = false};
  const ChangeNumber change = make(start_gray(other_edits, with_steps({}, steps)));
  run_ok(advance(change));
  EXPECT_EQ(read(change).stop.value().kind, Stop::Kind::blocked);
}

TEST_F(Progress, PassesItsAudienceToASuccessorAndDoesNotResendTheSameContent) {
  const ChangeNumber first = make(start_gray(edits, to_label("blue", "beta")));
  const auto etag = [&] {
    return select(find_release(kTestConfigAddress), make_instance_identity("shop-1", "blue", ""))->etag;
  };
  const std::string before = etag();
  log::Targeting same_name;
  same_name.set_name("beta");
  const ChangeNumber second = make(start_gray(edits, same_name));
  EXPECT_EQ(read(first).stop.value().superseded_by, second);
  EXPECT_EQ(served(kTestConfigAddress), "a: 1\n");
  EXPECT_EQ(etag(), before);
  run_ok(publish(second));
  EXPECT_EQ(etag(), before);
}

TEST_F(Progress, WidensOnlyAfterACheckWithTheLatestSchema) {
  const ChangeNumber change = make(start_gray(edits, to_percent(10)));
  log::Command schema = commands.make_command();
  schema.mutable_put_schema()->set_pattern(kTestConfigAddress);
  schema.mutable_put_schema()->set_content("{}");
  run_ok(schema);
  EXPECT_THAT(run(publish(change, to_percent(20))), IsRejected(Code::conflict));
  run_ok(publish(change, to_percent(5)));
  log::Command checked = publish(change, to_percent(20));
  checked.mutable_publish_change()->set_schema_revision(revision());
  run_ok(checked);
}

TEST_F(Progress, LimitsOverlappingChanges) {
  checks_views_ = false;
  for (std::size_t i = 0; i < kMaxOverlappingChanges; ++i)
    run_ok(start_gray(edits, to_label("label-" + std::to_string(i))));
  EXPECT_EQ(refusal(start_gray(edits, to_label("blue"))), "too_many_overlapping_changes");
}

TEST_F(Progress, OfAnEmergencyHasNoAutomaticStepsWithoutApprovals) {
  run_ok(set_policy(1));
  EXPECT_EQ(refusal(in_emergency(start_gray(edits, with_steps({}, Steps::defaults())))), "steps_without_approvals");
  const ChangeNumber change = make(in_emergency(start_gray(edits, to_percent(10))));
  EXPECT_EQ(refusal(publish(change, to_percent(20))), "approvals_missing");
  run_ok(stop(change));
}

}  // namespace
}  // namespace cc::state
