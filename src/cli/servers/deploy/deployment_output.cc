#include "cli/servers/deploy/deployment_output.h"

#include <boost/json.hpp>

#include "base/text/text.h"

namespace cc::cli {

boost::json::object step_result_to_json(const deploy::StepResult& result) {
  return {{"stage", result.stage_name},
          {"host", result.host},
          {"step", deploy::to_english(result.step_name)},
          {"state", deploy::to_string(result.state)},
          {"message", deploy::to_english(result.message)}};
}

boost::json::object deployment_to_json(const deploy::DeploymentRecord& record) {
  return {{"number", record.run_number},
          {"operation", record.operation},
          {"release", record.release_name},
          {"who", record.user},
          {"began", format_timestamp(record.started_at)},
          {"seconds", std::chrono::duration<double>(record.finished_at - record.started_at).count()},
          {"result", record.outcome},
          {"steps", record.step_results.size()}};
}

}  // namespace cc::cli
