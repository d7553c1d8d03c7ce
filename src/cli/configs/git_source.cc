#include "cli/configs/git_source.h"

#include <chrono>
#include <cstdlib>
#include <initializer_list>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "base/system/process.h"
#include "base/text/text.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

// The first one that is set.
std::string ci_variable(std::initializer_list<const char*> names) {
  for (const char* name : names) {
    if (const char* value = std::getenv(name); value != nullptr && *value != '\0') return value;
  }
  return "";
}

ReleaseSource source_of_ci() {
  ReleaseSource source{.repository = ci_variable({"CI_PROJECT_URL", "GIT_URL"}),
                       .commit = ci_variable({"GITHUB_SHA", "CI_COMMIT_SHA", "GIT_COMMIT"}),
                       .run = ci_variable({"CI_JOB_URL", "BUILD_URL"})};
  if (const std::string name = ci_variable({"GITHUB_REPOSITORY"}); !name.empty()) {
    const std::string site = ci_variable({"GITHUB_SERVER_URL"}), run = ci_variable({"GITHUB_RUN_ID"});
    source.repository = (site.empty() ? "https://github.com" : site) + "/" + name;
    if (!run.empty()) source.run = source.repository + "/actions/runs/" + run;
  }
  return source;
}

// nullopt if Git fails or is not installed.
std::optional<std::string> ask_git(const std::filesystem::path& folder, std::initializer_list<std::string> words) {
  std::vector<std::string> arguments{"git", "--no-optional-locks", "--literal-pathspecs", "-c", "core.fsmonitor=false",
                                     "-C",  folder.string()};
  arguments.insert(arguments.end(), words);
  const SystemClock clock;
  const auto done = run_process(arguments, "", Deadline(clock, clock.now() + std::chrono::seconds(10)));
  return done && done->good() ? std::optional(std::string(trim(done->output))) : std::nullopt;
}

bool runs_in_ci() {
  return !ci_variable({"CI", "GITHUB_ACTIONS", "GITHUB_SHA", "CI_COMMIT_SHA", "JENKINS_URL"}).empty();
}

}  // namespace

ReleaseSource source_of_files(const std::filesystem::path& path) {
  ReleaseSource source = source_of_ci();
  std::error_code unreadable;
  const std::filesystem::path whole = std::filesystem::canonical(path, unreadable);
  if (unreadable) return source;
  const std::filesystem::path folder = std::filesystem::is_directory(whole, unreadable) ? whole : whole.parent_path();
  if (ask_git(folder, {"ls-files", "--", whole.string()}).value_or("").empty()) return source;
  if (!runs_in_ci() && ask_git(folder, {"status", "--porcelain", "--", whole.string()}) != "") return source;
  const std::string commit = ask_git(folder, {"rev-parse", "--verify", "HEAD"}).value_or(source.commit);
  if (commit == source.commit && !source.repository.empty()) return source;
  source.commit = commit;
  source.repository = ask_git(folder, {"remote", "get-url", "origin"}).value_or("");
  return source;
}

std::string pipeline_in_ci(const std::filesystem::path& file, bool force) {
  return runs_in_ci() ? to_header({.source = source_of_files(file), .force = force}) : "";
}

std::string source_text(const std::string& stored) {
  constexpr std::size_t kShownOfCommit = 10;
  const ReleaseSource source = source_in_text(stored);
  std::string place = source.repository;
  if (const std::size_t slashes = place.find("://"); slashes != std::string::npos) place.erase(0, slashes + 3);
  if (!source.commit.empty()) place += (place.empty() ? "" : "@") + source.commit.substr(0, kShownOfCommit);
  std::vector<std::string> parts;
  if (!place.empty()) parts.push_back(translated("from Git: {}", place));
  if (!source.user.empty()) parts.push_back(translated("started by {}", source.user));
  if (!source.run.empty()) parts.push_back(source.run);
  return list_text(parts);
}

}  // namespace cc::cli
