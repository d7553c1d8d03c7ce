// The rules for changes of the published configs of one application, or of one shared config, in one environment.
#pragma once

#include <string>

#include "model/team.h"
#include "model/types.h"

namespace cc {

// The environment as it is for the application: its approvals, freezes, steps and exempt include the rules of the team.
struct ChangeRules : Environment {
  std::string team{};  // empty: no team adds a rule
  bool team_requires_steps = false;
};

// The stricter of both rules applies. The exemptions of the environment do not cover the steps of a team.
ChangeRules merge_team_rules(Environment environment, std::string team, const TeamRules& team_rules);

}  // namespace cc
