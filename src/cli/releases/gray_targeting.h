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
  std::vector<std::string> labels, addresses, members, steps;
  std::string every, prometheus, query, webhook, token_file, on_failure;
  bool then_promote = false;
};

// The values of --steps and --every: "default", or percentages such as "10%", of which the first can be a number of
// instances. Only "default" has the promotion.
Result<contract::StepPlan> step_plan_of(const std::vector<std::string>& steps, const std::string& every);

void add_targeting(CLI::App& command, TargetingOptions& options);
// The options in the format of the API; empty without options. `starts`: without a percentage, the first step starts
// now.
Result<contract::GrayTargeting> targeting_of(const TargetingOptions& options, bool starts);

// Adds the notice for a response with selects_no_instance.
void warn_of_no_instance(Session& session, const std::string& name);

}  // namespace cc::cli
