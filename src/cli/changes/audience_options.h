// The options that set the audience and the steps of a change, and the steps that a policy requires.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "contract/changes/changes.h"

namespace CLI {
class App;
}

namespace cc::cli {

struct StepOptions {
  std::vector<std::string> steps;
  std::optional<std::string> interval, bake_time, prometheus_url, guard_query, webhook_url, on_failure;
  std::string token_file;
  bool auto_rollback = false, no_auto_rollback = false, no_guard = false, no_guard_token = false;
  bool wait_for_restart = false, no_wait_for_restart = false;
};
// Adds --steps with this help, --every, --bake, --auto-rollback, --guard-…, --on-failure, and their negations.
void add_step_options(CLI::App& command, StepOptions& options, const std::string& steps_help);
// Returns only what the options name: nullopt without any, and an empty value for "--steps none".
Result<std::optional<contract::NullableSteps>> build_steps(const StepOptions& options,
                                                           std::optional<bool> then_publish = {});
// Fails with a usage error if `steps` alters steps that do not exist. The server would add its default steps.
Result<> check_steps_are_named(const std::optional<contract::NullableSteps>& steps, bool has_steps);

struct AudienceOptions {
  std::string percent, name;
  std::vector<std::string> labels, addresses, instances;
  StepOptions steps;
  bool then_publish = false, no_then_publish = false, for_all = false;
};
void add_audience_options(CLI::App& command, AudienceOptions& options);
// Returns nullopt without these options.
Result<std::optional<contract::Targeting>> build_targeting(const AudienceOptions& options);

}  // namespace cc::cli
