#pragma once

#include <filesystem>
#include <string_view>

namespace cc {

// Returns the absolute path of a file in the repository, such as "docs/README.md". Only this function is compiled with
// the location of the clone, so that ccache can share the tests themselves between clones.
std::filesystem::path source_path(std::string_view relative_path);

}  // namespace cc
