// The program of the package for any Linux brings its libraries, their loader and their data:
// docs/operators/packaging.md.
#pragma once

#include <system_error>

#include <optional>

#include <locale.h>

#include "base/system/file.h"

namespace cc {

// The directory of these files. None if the program uses the libraries of the system.
std::optional<Path> portable_runtime_dir();

// The file that starts this program.
Path executable_path(std::error_code& error);

// The characters of the locale C.UTF-8, for uselocale(). Null if it is not installed. In the portable program, the
// first call changes the environment for a moment: no other thread may run.
locale_t utf8_locale();

}  // namespace cc
