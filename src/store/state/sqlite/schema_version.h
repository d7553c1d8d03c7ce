// Which state files this version can read.
#pragma once

#include <cstdint>

namespace cc::state {

// Returns the schema version of new files, which is also the latest that this binary can read.
std::int64_t latest_schema_version();

}  // namespace cc::state
