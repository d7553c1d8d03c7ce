#include "model/weakened_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr Timestamp kRulesChangedAt{std::chrono::hours(1000)};

TEST(WeakenedRules, AreThoseThatPermitMore) {
  const FreezeWindow weekend{.weekly = parse_weekly_range("Fri 16:00-Mon 08:00").value()};
  const Environment strict{.refuse_warnings = {"all"}, .approvals = 2, .freezes = {weekend}};
  const Environment lax{.refuse_warnings = {"duplicate-key"}, .approvals = 1};
  EXPECT_THAT(find_weakened_rules(strict, lax, kRulesChangedAt),
              ElementsAre("approvals", "freezes", "refuse_warnings"));
  EXPECT_THAT(find_weakened_rules(lax, strict, kRulesChangedAt), IsEmpty());
  EXPECT_THAT(find_weakened_rules(strict, strict, kRulesChangedAt), IsEmpty());
}

TEST(WeakenedRules, IncludeStepsThatLoseTheirGuard) {
  const Environment unguarded{.steps = Steps::defaults()};
  Environment pausing = unguarded;
  pausing.steps->guards.push_back({.webhook_url = "https://monitor"});
  Environment stopping = pausing;
  stopping.steps->guards.front().stop_on_failure = true;
  EXPECT_THAT(find_weakened_rules(pausing, unguarded, kRulesChangedAt), ElementsAre("steps"));
  EXPECT_THAT(find_weakened_rules(stopping, pausing, kRulesChangedAt), ElementsAre("steps"));
  EXPECT_THAT(find_weakened_rules(pausing, stopping, kRulesChangedAt), IsEmpty());
}

TEST(WeakenedRules, IgnoreReasonsAndFreezeTimesThatAreOver) {
  const Timestamp end = kRulesChangedAt + std::chrono::hours(1);
  const Environment frozen{.freezes = {{.starts_at = kRulesChangedAt, .ends_at = end, .reason = "sale"}}};
  const Environment renamed{.freezes = {{.starts_at = kRulesChangedAt, .ends_at = end, .reason = "big sale"}}};
  EXPECT_THAT(find_weakened_rules(frozen, renamed, kRulesChangedAt), IsEmpty());
  EXPECT_THAT(find_weakened_rules(frozen, {}, kRulesChangedAt), ElementsAre("freezes"));
  EXPECT_THAT(find_weakened_rules(frozen, {}, end), IsEmpty());
}

TEST(WeakenedRules, IncludeAnyApplicationAndQuickRollbacks) {
  const Environment strict{.declared_applications_only = true}, lax{.allow_quick_rollback = true};
  EXPECT_THAT(find_weakened_rules(strict, lax, kRulesChangedAt),
              ElementsAre("declared_applications_only", "quick_rollback"));
  EXPECT_THAT(find_weakened_rules(lax, strict, kRulesChangedAt), IsEmpty());
}

}  // namespace
}  // namespace cc
