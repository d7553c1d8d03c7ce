#include "model/changes/policy.h"

#include <chrono>

#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(RulesOfATeam, NeverLoosenThoseOfTheEnvironment) {
  const Steps slow{.instance_count = 1, .shares = {1000, 10'000}, .interval = std::chrono::minutes(10)};
  const Steps fast{.shares = {10'000}, .interval = std::chrono::minutes(1)};
  const Policy prod{{.name = "prod", .approvals = 2, .freezes = {FreezeWindow{.reason = "sale"}}, .steps = slow}};
  const Policy rules = merge_team_rules(prod, "pay", {.environment = "prod", .approvals = 1, .steps = fast});
  EXPECT_EQ(rules.approvals, 2u);
  EXPECT_EQ(rules.freezes.size(), 1u);
  EXPECT_TRUE(rules.steps == slow);
}

TEST(RulesOfATeam, HaveStepsThatAreAsCarefulAsBoth) {
  const Steps many{.instance_count = 1, .shares = {1000, 5000, 10'000}, .interval = std::chrono::minutes(1)};
  const Steps slow{.shares = {500, 10'000}, .interval = std::chrono::minutes(10)};
  const Policy prod{{.name = "prod", .steps = many, .exempt_applications = {"shop"}}};
  const Policy rules = merge_team_rules(prod, "pay", {.environment = "prod", .steps = slow});
  EXPECT_TRUE(satisfies_required_steps(rules.steps.value(), many));
  EXPECT_TRUE(satisfies_required_steps(rules.steps.value(), slow));
  EXPECT_TRUE(rules.exempt_applications.empty());
}

TEST(RulesOfATeam, AddTheirGuardAndBakeTime) {
  Steps guarded = Steps::defaults(), baked = Steps::defaults();
  guarded.guards = {{.webhook_url = "https://checks"}};
  baked.bake_time = std::chrono::hours(1);
  const Steps merged = merge_team_rules({{.name = "prod", .steps = guarded}}, "pay", {.steps = baked}).steps.value();
  EXPECT_EQ(merged.guards.size(), 1u);
  EXPECT_EQ(merged.required_bake_time(), std::chrono::hours(1));
  EXPECT_EQ(merged.interval, Steps::kDefaultInterval);
  EXPECT_TRUE(parse_steps(serialize(merged)).value() == merged);
}

TEST(RequiredSteps, CanBeSkippedAfterAnyAutomaticPauseOnlyInTheLogsOfOldReleases) {
  const Policy prod{{.name = "prod", .steps = Steps::defaults()}};
  const Change paused{
      .number = 1, .state = ChangeState::paused, .steps = prod.steps, .stop = Stop{.kind = Stop::Kind::blocked}};
  EXPECT_FALSE(evaluate_policy(prod, paused, ChangeAction::publish, {}));
  EXPECT_TRUE(evaluate_policy(prod, paused, ChangeAction::publish, {.can_overrule_any_automatic_pause = true}));
}

TEST(RequiredSteps, AreSatisfiedOnlyByStepsThatNeverReachMoreAndEndNoEarlier) {
  using std::chrono::minutes;
  const Steps required = Steps::defaults();
  const auto satisfies = [&](const Steps& steps) { return satisfies_required_steps(steps, required); };
  EXPECT_TRUE(satisfies(required));
  EXPECT_TRUE(satisfies({.instance_count = 1, .shares = {10'000}, .interval = minutes(3)}));
  EXPECT_FALSE(satisfies({.instance_count = 1, .shares = {10'000}, .interval = minutes(2)}));
  EXPECT_FALSE(satisfies({.instance_count = 2, .shares = required.shares, .interval = minutes(1)}));
  EXPECT_FALSE(satisfies({.instance_count = 1, .shares = {1000, 5000}, .interval = minutes(1)}));
  EXPECT_FALSE(satisfies({.shares = {100, 1000, 5000, 10'000}, .interval = minutes(1)}));
}

TEST(Percentages, HaveAtMostTwoDecimals) {
  EXPECT_EQ(percent_to_share(12.5).value(), 1250u);
  EXPECT_EQ(format_percent(1250), "12.5");
  EXPECT_EQ(format_percent(kSlotCount), "100");
  for (const double percent : {0.0, 0.005, 12.345, 100.01})
    EXPECT_FALSE(percent_to_share(percent)) << percent;
}

TEST(ChangeNames, ArePlain) {
  EXPECT_TRUE(validate_change_name("beta-1.2_a"));
  for (const std::string& name : {std::string(), std::string("a b"), std::string(65, 'a')})
    EXPECT_FALSE(validate_change_name(name)) << name;
}

}  // namespace
}  // namespace cc
