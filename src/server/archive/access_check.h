// Tests whether a node could write the archive. Changes nothing.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "server/archive/archive.h"

namespace cc::archive {

// Logs in at the primary, and checks the privileges of the user and the version of an existing archive. Returns the
// address of the primary. Errors say what to do. Blocks for some seconds.
Result<std::string> check_primary_access(const ArchiveOptions& options, const Clock& clock);

}  // namespace cc::archive
