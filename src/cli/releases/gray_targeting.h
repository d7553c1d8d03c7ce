// Options that select the instances of a gray release and its further steps, for several commands.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "contract/gray/gray.h"

namespace CLI {
class App;
}

namespace cc::cli {

class Session;

struct TargetingOptions {
  std::string percent;
  std::vector<std::string> labels, addresses, instances, steps;
  std::string step_interval, prometheus_url, guard_query, webhook_url, token_file, on_failure;
  bool then_promote = false;
};

// The values of --steps and --every: "default", or percentages such as "10%", of which the first can be a number of
// instances. Only "default" has the promotion.
Result<contract::StepPlan> parse_step_plan(const std::vector<std::string>& steps, const std::string& step_interval);

void add_targeting_options(CLI::App& command, TargetingOptions& options);
// The options in the format of the API; empty without options. `is_new`: without a percentage, the first step starts
// now.
Result<contract::GrayTargeting> build_gray_targeting(const TargetingOptions& options, bool is_new);

// Adds the notice for a response with selects_no_instance.
void warn_no_matching_instances(Session& session, const std::string& gray_name);

}  // namespace cc::cli
