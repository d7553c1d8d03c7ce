#include "cli/configs/git_source.h"

#include <chrono>
#include <initializer_list>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "base/system/process.h"
#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

// The first one that is set.
std::string ci_variable(std::initializer_list<const char*> names) {
  for (const char* name : names) {
    if (std::string value = getenv_or_empty(name); !value.empty()) return value;
  }
  return "";
}

ReleaseProvenance release_source_from_ci() {
  ReleaseProvenance source{.repository = ci_variable({"CI_PROJECT_URL", "GIT_URL"}),
                           .commit = ci_variable({"GITHUB_SHA", "CI_COMMIT_SHA", "GIT_COMMIT"}),
                           .run_url = ci_variable({"CI_JOB_URL", "BUILD_URL"})};
  if (const std::string name = ci_variable({"GITHUB_REPOSITORY"}); !name.empty()) {
    const std::string site = ci_variable({"GITHUB_SERVER_URL"}), run = ci_variable({"GITHUB_RUN_ID"});
    source.repository = (site.empty() ? "https://github.com" : site) + "/" + name;
    if (!run.empty()) source.run_url = source.repository + "/actions/runs/" + run;
  }
  return source;
}

// nullopt if Git fails or is not installed.
std::optional<std::string> run_git(const std::filesystem::path& directory, std::initializer_list<std::string> args) {
  std::vector<std::string> arguments{"git", "--no-optional-locks", "--literal-pathspecs", "-c", "core.fsmonitor=false",
                                     "-C",  directory.string()};
  arguments.insert(arguments.end(), args);
  const SystemClock clock;
  const auto result = run_process(arguments, "", Deadline(clock, clock.now() + std::chrono::seconds(10)));
  return result && result->succeeded() ? std::optional(std::string(trim(result->stdout_text))) : std::nullopt;
}

}  // namespace

bool is_running_in_ci() {
  return !ci_variable({"CI", "GITHUB_ACTIONS", "GITHUB_SHA", "CI_COMMIT_SHA", "JENKINS_URL"}).empty();
}

bool is_tracked_by_git(const std::filesystem::path& path) {
  std::error_code error;
  const std::filesystem::path directory = std::filesystem::is_directory(path, error) ? path : path.parent_path();
  return !run_git(directory, {"ls-files", "--", path.string()}).value_or("").empty();
}

ReleaseProvenance detect_release_source(const std::filesystem::path& path) {
  ReleaseProvenance source = release_source_from_ci();
  std::error_code error;
  const std::filesystem::path canonical_path = std::filesystem::canonical(path, error);
  if (error) return source;
  const std::filesystem::path directory =
      std::filesystem::is_directory(canonical_path, error) ? canonical_path : canonical_path.parent_path();
  if (!is_tracked_by_git(canonical_path)) return source;
  if (!is_running_in_ci() && run_git(directory, {"status", "--porcelain", "--", canonical_path.string()}) != "")
    return source;
  const std::string commit = run_git(directory, {"rev-parse", "--verify", "HEAD"}).value_or(source.commit);
  if (commit == source.commit && !source.repository.empty()) return source;
  source.commit = commit;
  source.repository = run_git(directory, {"remote", "get-url", "origin"}).value_or("");
  return source;
}

std::string find_path_in_checkout(const std::filesystem::path& directory) {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::canonical(directory, error);
  if (error || !std::filesystem::is_directory(path, error)) return "";
  for (const std::string& root : {run_git(path, {"rev-parse", "--show-toplevel"}).value_or(""),
                                  ci_variable({"GITHUB_WORKSPACE", "CI_PROJECT_DIR", "WORKSPACE"}), std::string(".")}) {
    if (root.empty()) continue;
    const std::filesystem::path relative = path.lexically_relative(std::filesystem::canonical(root, error));
    if (!error && !relative.empty() && *relative.begin() != "..")
      return relative == "." ? "" : relative.generic_string();
  }
  return "";
}

std::string describe_commit(const std::filesystem::path& path, const std::string& commit) {
  constexpr std::size_t kMaxTitleBytes = 190;
  if (sanitize_provenance({.commit = commit}).commit.empty()) return "";
  std::error_code error;
  const std::filesystem::path directory = std::filesystem::is_directory(path, error) ? path : path.parent_path();
  const auto title = run_git(directory, {"log", "-1", "--no-show-signature", "--format=%s (%an)", commit, "--"});
  return escape_unprintable(title.value_or(ci_variable({"CI_COMMIT_TITLE"})), kMaxTitleBytes);
}

std::string make_ci_pipeline_header(const std::filesystem::path& file, bool force) {
  return is_running_in_ci() ? format_ci_pipeline_header({.provenance = detect_release_source(file), .force = force})
                            : "";
}

std::string format_release_source(const std::string& encoded_source) {
  constexpr std::size_t kShortCommitLength = 10;
  const ReleaseProvenance source = parse_provenance(encoded_source);
  std::string location = source.repository;
  if (const std::size_t slashes = location.find("://"); slashes != std::string::npos) location.erase(0, slashes + 3);
  if (!source.commit.empty()) location += (location.empty() ? "" : "@") + source.commit.substr(0, kShortCommitLength);
  std::vector<std::string> parts;
  if (!location.empty()) parts.push_back(tr("from Git: {}", location));
  if (!source.user.empty()) parts.push_back(tr("started by {}", source.user));
  if (!source.run_url.empty()) parts.push_back(source.run_url);
  return format_list(parts);
}

}  // namespace cc::cli
