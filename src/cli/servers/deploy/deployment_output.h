// Converts outcomes of steps and records of operations to JSON and to text.
#pragma once

#include <boost/json/object.hpp>

#include "operations/deploy/steps/deployment_history.h"
#include "operations/deploy/steps/executor.h"

namespace cc::cli {

boost::json::object step_result_to_json(const deploy::StepResult& result);
// Includes the number of steps, but not the steps themselves.
boost::json::object deployment_to_json(const deploy::DeploymentRecord& record);

}  // namespace cc::cli
