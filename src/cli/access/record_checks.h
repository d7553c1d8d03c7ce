// Checks the values of one record as the server will. An auditor's preview has no other check of them.
#pragma once

#include "cli/access/record.h"

namespace cc::access_files {

// `record` must be normalized, and satisfy the schema of its file.
void check_record(const Record& record, Problems& problems);

}  // namespace cc::access_files
