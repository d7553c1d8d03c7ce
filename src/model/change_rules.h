// The rules that govern changes to an application's published configs, or to one shared config, in one environment.
#pragma once

#include <string>

#include "model/team.h"
#include "model/types.h"

namespace cc {

// An Environment whose approvals, freezes, steps and exemptions have been merged with the owning team's rules.
struct EffectiveChangeRules : Environment {
  std::string team{};  // The team that contributed rules, or empty.
  bool team_requires_rollout_steps = false;
};

// Combines both sets of rules so that the stricter one wins. If the team requires rollout steps, the environment's
// exemptions no longer apply.
EffectiveChangeRules merge_team_rules(Environment environment, std::string team, const TeamRules& team_rules);

}  // namespace cc
