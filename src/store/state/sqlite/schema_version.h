// Which state files this version can read.
#pragma once

#include <cstdint>

#include "base/system/file.h"

namespace cc::state {

// The schema version of new files, and the newest that can be read.
std::int64_t newest_schema_version();

enum class FileOrigin : std::uint8_t {
  unknown,     // missing, damaged, of another program, or so new that its header is only in the write-ahead log
  unreleased,  // written by a version before the first release
  released,
};
// Reads only the header of the file, and creates no files beside it.
FileOrigin origin_of(const Path& file);

}  // namespace cc::state
