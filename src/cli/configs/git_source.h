// The repository, commit and run that files come from, and how they are shown.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "contract/configs/commit_history.h"
#include "model/release_provenance.h"

namespace cc::cli {

// Whether the environment has the variables of a CI job.
bool is_running_in_ci();

// `path` must be absolute. Returns false if Git is not installed.
bool is_tracked_by_git(const std::filesystem::path& path);

// Queries Git if it tracks `path`, and otherwise reads the CI environment variables. Outside CI, the commit is omitted
// if the files differ from it.
ReleaseProvenance detect_release_source(const std::filesystem::path& path);

// Returns the path of the directory relative to Git's top level, or else to the workspace of the CI job, or else to the
// working directory. Returns "" for that root itself, for a directory outside all of them, and for a file.
std::string find_path_in_checkout(const std::filesystem::path& directory);

// Returns the subject and author of `commit` from the repository of `path`, as in "Raise the limit (Li Wei)". Without
// Git it returns the subject that the CI system states, or "".
std::string describe_commit(const std::filesystem::path& path, const std::string& commit);

// Returns `commit` and its latest ancestors, with the files that they touch in `directory`, as configs below `scope`.
// Without Git it returns what GitLab CI states about the commit, or else no commits. Runs Git a fixed number of times.
contract::CommitHistory read_commit_history(const std::filesystem::path& directory, const std::string& commit,
                                            const std::string& scope);

// Returns the files in `directory`, relative to it, that differ from the last commit that HEAD shares with `revision`.
// Returns nullopt if Git does not know that commit, or does not track the directory.
std::optional<std::vector<std::string>> list_files_changed_since(const std::filesystem::path& directory,
                                                                 const std::string& revision);

// Returns the Session::pipeline_header for a command that is also used interactively: "" outside CI. `file` may be
// empty.
std::string make_ci_pipeline_header(const std::filesystem::path& file, bool force);

// "github.com/acme/configs@4ed1a48, started by li, https://…" for ReleaseInfo::provenance_json; "" if it names nothing.
std::string format_release_source(const std::string& encoded_source);

}  // namespace cc::cli
