// The options for the rules that environments and teams have: approvals, freeze times and steps.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/changes/audience_options.h"
#include "model/types.h"

namespace CLI {
class App;
}

namespace cc::cli {

class Session;

struct ChangeRuleOptions {
  std::optional<std::uint64_t> required_approvals;
  std::vector<std::string> freezes;
  StepOptions steps;
  bool clear_freezes = false;
};

// --approvals, --freeze, and the options for steps.
void add_change_rule_options(CLI::App& command, ChangeRuleOptions& options);
void add_no_freezes_flag(CLI::App& command, ChangeRuleOptions& options);

// Returns `update` with the rules from the command line applied.
Result<EnvironmentUpdate> apply_change_rule_options(EnvironmentUpdate update, const ChangeRuleOptions& options);

// Only prompts in interactive use, because scripts set rules deliberately.
Result<> confirm_if_rules_weakened(Session& session, const Environment& before, const EnvironmentUpdate& update);

}  // namespace cc::cli
