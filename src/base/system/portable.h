// Support for the portable package, which runs on any Linux distribution by bundling its shared libraries, their data
// and the dynamic loader. See docs/operators/packaging.md.
#pragma once

#include <system_error>

#include <optional>

#include <locale.h>

#include "base/system/file.h"

namespace cc {

// Returns the directory of the bundled files, or nullopt if this process uses the system's libraries.
std::optional<Path> bundled_runtime_dir();

// Returns the path to execute to start this program again. In the portable package, that is the launcher.
Path executable_path(std::error_code& error);

// Returns a shared C.UTF-8 locale (LC_CTYPE only) for uselocale(), or null if it is not installed. In the portable
// package, the first call briefly modifies the environment, so it must happen before other threads start.
locale_t utf8_locale();

}  // namespace cc
