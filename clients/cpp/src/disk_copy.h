// The file with the last snapshot that has worked. The settings must come from resolve_settings().
#pragma once

#include <optional>
#include <string>

#include "config_center/detail/watcher.h"
#include "config_center/options.h"

namespace config_center::detail {

// Holds what a start has found on disk.
struct LoadedCopy {
  std::optional<RawSnapshot> snapshot;  // It is empty if no copy can be opened.
  std::string problem;                  // A sentence on what can keep the program from using the copy, or "".
};

// Reads the copy, and replaces one that is not protected yet. Throws Error if the token file is unusable.
LoadedCopy load_copy(const std::string& path, const Settings& settings);

// Replaces the copy with one that has no secret in clear text. A failure is only logged.
void write_copy(const std::string& path, const Settings& settings, const RawSnapshot& snapshot);

}  // namespace config_center::detail
