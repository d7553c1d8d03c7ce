// The steps of a move that decide who may read and change the configs.
#pragma once

#include <map>
#include <string>

#include "base/result.h"
#include "cli/releases/transfer/move/move_run.h"

namespace cc::cli {

// Whether a move has created the user or the team. `kind`: "user" or "team".
bool is_claimed(const ImportMarks& marks, const std::string& kind, const std::string& name);

// Users, teams, applications and roles. Fills MoveRun::applications.
Result<> move_owners(MoveRun& run, const std::map<std::string, std::string>& password_hashes,
                     const MovedEnvironments& environments);

// Access keys, and reading without one.
Result<> move_client_access(MoveRun& run, const MovedEnvironment& environment);

}  // namespace cc::cli
