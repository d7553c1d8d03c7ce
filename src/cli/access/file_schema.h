// The JSON Schemas of the files. Editors get them, and the reader follows them.
#pragma once

#include <array>
#include <string_view>

#include "cli/access/record.h"

namespace cc::access_files {

inline constexpr std::array kFileTypes{FileType::team, FileType::environment, FileType::global};

std::string_view to_string(FileType type);  // "team"

// Returns a schema of draft 7, which editors support best.
const json::object& file_schema(FileType type);

}  // namespace cc::access_files
