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
  std::string interval, bake_time, prometheus_url, guard_query, webhook_url, token_file, on_failure;
  bool no_auto_rollback = false;
};
// Adds --steps with this help, --every, --bake, --no-auto-rollback, --guard-… and --on-failure.
void add_step_options(CLI::App& command, StepOptions& options, const std::string& steps_help);
// Returns nullopt without these options, and an empty value for "--steps none".
Result<std::optional<contract::NullableSteps>> build_steps(const StepOptions& options, bool then_publish);

struct AudienceOptions {
  std::string percent, name;
  std::vector<std::string> labels, addresses, instances;
  StepOptions steps;
  bool then_publish = false, for_all = false;
};
void add_audience_options(CLI::App& command, AudienceOptions& options);
// Returns nullopt without these options.
Result<std::optional<contract::Targeting>> build_targeting(const AudienceOptions& options);

}  // namespace cc::cli
