// The repository, commit and run that files come from, and how they are shown.
#pragma once

#include <filesystem>
#include <string>

#include "model/release_source.h"

namespace cc::cli {

// Whether the variables of GitHub Actions, GitLab CI, Jenkins or another CI are set.
bool runs_in_ci();

// From Git if it has the file or folder, otherwise from the variables of the CI. Outside of a CI, there is no commit if
// the files differ from it.
ReleaseSource source_of_files(const std::filesystem::path& path);

// "github.com/acme/configs@4ed1a48, started by li, https://…" for ReleaseInfo::source; "" if it names nothing.
std::string source_text(const std::string& stored);

}  // namespace cc::cli
