// The repository, commit and run that files come from, and how they are shown.
#pragma once

#include <filesystem>
#include <string>

#include "model/release_source.h"

namespace cc::cli {

// From Git if it has the file or directory, otherwise from the variables of the CI. Outside of a CI, there is no commit
// if the files differ from it.
ReleaseSource detect_release_source(const std::filesystem::path& path);

// Session::pipeline for a command that people use too: "" outside of a CI. `file` can be empty.
std::string make_ci_pipeline_header(const std::filesystem::path& file, bool force);

// "github.com/acme/configs@4ed1a48, started by li, https://…" for ReleaseInfo::source; "" if it names nothing.
std::string format_release_source(const std::string& encoded_source);

}  // namespace cc::cli
