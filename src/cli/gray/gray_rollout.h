// Options that select the instances of a gray release and its further steps, for several commands.
#pragma once

#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include "base/result.h"

namespace CLI {
class App;
}

namespace cc::cli {

class Session;

struct GrayRollout {
  std::string percent;
  std::vector<std::string> labels, addresses, steps;
  std::string every, prometheus, query, webhook, token_file, on_failure;
  bool then_promote = false;
};

void add_rollout(CLI::App& command, GrayRollout& rollout);
// The options in the format of the API; empty without options. `starts`: without a percentage, the first step starts
// now.
Result<boost::json::object> json_of(const GrayRollout& rollout, bool starts);

// Adds a notice if the response to a change says that the gray release selects no instance.
void warn_if_no_instance(Session& session, const boost::json::value& answer, const std::string& name);

}  // namespace cc::cli
