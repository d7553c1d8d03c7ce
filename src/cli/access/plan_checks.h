// The checks of a directory that depend on the installation.
#pragma once

#include "cli/access/plan.h"

namespace cc::access_files {

// Fails as make_plan() describes. `result` has the records that exist after the plan.
Result<> check_plan(const Transport& transport, const Plan& plan, const Directory& directory,
                    const Installation& installation, const Records& result);

}  // namespace cc::access_files
