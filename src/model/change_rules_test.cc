#include "model/change_rules.h"

#include <chrono>

#include <gtest/gtest.h>

namespace cc {
namespace {

TEST(ChangeRulesOfATeam, NeverLoosenThoseOfTheEnvironment) {
  const RequiredRolloutSteps slow{.instance_count = 1, .shares = {1000, 10'000}, .interval = std::chrono::minutes(10)};
  const RequiredRolloutSteps fast{.shares = {10'000}, .interval = std::chrono::minutes(1)};
  const Environment prod{.name = "prod", .approvals = 2, .freezes = {FreezeWindow{.reason = "sale"}}, .steps = slow};
  const EffectiveChangeRules rules =
      merge_team_rules(prod, "pay", {.environment = "prod", .approvals = 1, .steps = fast});
  EXPECT_EQ(rules.approvals, 2u);
  EXPECT_EQ(rules.freezes.size(), 1u);
  EXPECT_TRUE(rules.steps == slow);
}

TEST(ChangeRulesOfATeam, HaveStepsThatAreAsCarefulAsBoth) {
  const RequiredRolloutSteps many{
      .instance_count = 1, .shares = {1000, 5000, 10'000}, .interval = std::chrono::minutes(1)};
  const RequiredRolloutSteps slow{.shares = {500, 10'000}, .interval = std::chrono::minutes(10)};
  const Environment prod{.name = "prod", .steps = many, .exempt_applications = {"shop"}};
  const EffectiveChangeRules rules = merge_team_rules(prod, "pay", {.environment = "prod", .steps = slow});
  EXPECT_TRUE(satisfies_required_steps(rules.steps.value(), many));
  EXPECT_TRUE(satisfies_required_steps(rules.steps.value(), slow));
  EXPECT_TRUE(rules.exempt_applications.empty());
}

}  // namespace
}  // namespace cc
