#include "model/change_rules.h"

#include <algorithm>
#include <utility>

#include "model/rollout.h"

namespace cc {

ChangeRules rules_with_team(Environment environment, std::string team, const TeamRules& added) {
  ChangeRules rules{std::move(environment), std::move(team), added.steps.has_value()};
  rules.approvals = std::max(rules.approvals, added.approvals);
  rules.freezes.insert(rules.freezes.end(), added.freezes.begin(), added.freezes.end());
  if (added.steps) {
    rules.steps = rules.steps ? steps_for_both(*rules.steps, *added.steps) : *added.steps;
    rules.exempt.clear();
  }
  return rules;
}

}  // namespace cc
