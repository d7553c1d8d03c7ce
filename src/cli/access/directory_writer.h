// Writes an installation as a directory of access files.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "cli/access/installation.h"

namespace cc::access_files {

using JsonFormatter = std::function<std::string(const json::value&)>;

struct ExportSummary {
  std::vector<std::string> files{};                    // The access files, relative to the directory.
  std::vector<std::string> variables{};                // The secrets that they name.
  std::vector<std::string> undeclared_applications{};  // Applying the files declares them.
};

// Also writes the JSON Schemas to which the files refer. The same records always give the same bytes. If the directory
// has access files, `should_replace` replaces all of them, and otherwise it fails with already_exists.
Result<ExportSummary> write_directory(const Installation& installation, const Path& path, bool should_replace,
                                      const JsonFormatter& format_json);

}  // namespace cc::access_files
