// The options for the rules that environments and teams have: approvals, freeze times and steps.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/changes/audience_options.h"
#include "contract/scopes/environments.h"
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

// Returns `request` with the rules from the command line.
Result<contract::PutEnvironmentRequest> apply_change_rule_options(contract::PutEnvironmentRequest request,
                                                                  const ChangeRuleOptions& options);

// Only prompts in interactive use, because scripts set rules deliberately.
Result<> confirm_if_rules_weakened(Session& session, const Environment& before,
                                   const contract::PutEnvironmentRequest& request);

}  // namespace cc::cli
