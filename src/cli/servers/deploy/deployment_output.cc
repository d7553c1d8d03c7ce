#include "cli/servers/deploy/deployment_output.h"

#include <boost/json.hpp>

#include "base/text/text.h"

namespace cc::cli {

boost::json::object step_outcome_to_json(const deploy::StepResult& outcome) {
  return {{"stage", outcome.stage},
          {"host", outcome.host},
          {"step", deploy::to_english(outcome.step)},
          {"state", deploy::to_string(outcome.state)},
          {"message", deploy::to_english(outcome.message)}};
}

boost::json::object deployment_to_json(const deploy::DeploymentRecord& record) {
  return {{"number", record.number},
          {"operation", record.operation},
          {"release", record.release},
          {"who", record.user},
          {"began", format_time(record.started_at)},
          {"seconds", std::chrono::duration<double>(record.finished_at - record.started_at).count()},
          {"result", record.result},
          {"steps", record.step_results.size()}};
}

}  // namespace cc::cli
