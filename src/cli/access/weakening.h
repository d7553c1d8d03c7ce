// Which changes make a rule more permissive.
#pragma once

#include <string>
#include <vector>

#include "cli/access/plan.h"

namespace cc::access_files {

// Returns the sorted names of the rules that `change` weakens: by changing them, by allowing reads without a
// credential, or by moving an application or a shared config to a team whose rules are weaker. `stored` and `result`
// are the records before and after the whole plan.
Result<std::vector<std::string>> find_weakening(const PlannedChange& change, const Records& stored,
                                                const Records& result, Timestamp now);

}  // namespace cc::access_files
