// Which state files this version can read.
#pragma once

#include <cstdint>

namespace cc::state {

// The schema version of new files, and the latest that can be read.
std::int64_t latest_schema_version();

}  // namespace cc::state
