// Rules of environments for changes of published configs: required approvals, freeze times and steps.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "model/freeze.h"
#include "model/rollout.h"

namespace cc::state {

class ApplyContext;
class Database;

struct ChangeRules {
  std::uint32_t approvals = 0;
  std::vector<Freeze> freezes;
  std::optional<RequiredSteps> steps;  // store/state/gray/rollout.h
  std::vector<std::string> exempt;
};
// By name, only environments with rules.
using AllChangeRules = std::unordered_map<std::string, ChangeRules>;
AllChangeRules read_change_rules(Database& database);

// Must be called before the first write by every handler that changes published configs of `environment`, or the
// releases of its instances. permission_denied, with a solution, if the environment is frozen, or requires more
// approvals than the change has (ApplyContext::reviewed). Emergencies are allowed. `when`: checks another time than
// that of the command.
Result<> check_change_allowed(const ApplyContext& context, const std::string& environment,
                              std::optional<Wall> when = {});

}  // namespace cc::state
