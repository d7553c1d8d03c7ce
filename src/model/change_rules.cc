#include "model/change_rules.h"

#include <algorithm>
#include <utility>

#include "model/rollout.h"

namespace cc {

EffectiveChangeRules merge_team_rules(Environment environment, std::string team, const TeamRules& team_rules) {
  EffectiveChangeRules rules{std::move(environment), std::move(team), team_rules.steps.has_value()};
  rules.approvals = std::max(rules.approvals, team_rules.approvals);
  rules.freezes.insert(rules.freezes.end(), team_rules.freezes.begin(), team_rules.freezes.end());
  if (team_rules.steps) {
    rules.steps = rules.steps ? merge_required_steps(*rules.steps, *team_rules.steps) : *team_rules.steps;
    rules.exempt_applications.clear();
  }
  return rules;
}

}  // namespace cc
