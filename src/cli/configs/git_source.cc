#include "cli/configs/git_source.h"

#include <algorithm>
#include <chrono>
#include <initializer_list>
#include <optional>
#include <ranges>
#include <set>
#include <vector>

#include "base/clock.h"
#include "base/system/process.h"
#include "base/text/text.h"
#include "base/text/unicode.h"
#include "cli/configs/time_option.h"
#include "cli/i18n.h"
#include "cli/terminal.h"
#include "model/pipeline_commit.h"

namespace cc::cli {
namespace {

constexpr std::size_t kMaxCommitTextBytes = 190;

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
  const auto result = run_process(arguments, "", Deadline(clock, clock.now() + std::chrono::seconds(60)));
  return result && result->succeeded() ? std::optional(std::string(trim(result->stdout_text))) : std::nullopt;
}

// Parses "Li Wei <li@example.com>".
contract::CommitAuthor parse_commit_author(std::string_view text) {
  const std::size_t open = std::min(text.rfind('<'), text.size());
  const std::string_view email = text.substr(std::min(open + 1, text.size()));
  return {.name = escape_unprintable(trim(text.substr(0, open)), kMaxCommitTextBytes),
          .email = escape_unprintable(email.substr(0, email.find('>')), kMaxCommitTextBytes)};
}

// No field can contain a null character. The authors are on separate lines: as committed, as in .mailmap, co-authors.
constexpr const char* kGitLogFormat =
    "--format=%H%x00%P%x00%ct%x00%s%x00%an <%ae>%n%aN <%aE>%n%(trailers:key=Co-authored-by,valueonly,unfold)";

// Parses the output of `git log -z --raw` with kGitLogFormat.
contract::CommitHistory parse_git_log(std::string_view log, const std::string& scope) {
  constexpr std::size_t kCommitFields = 5, kMaxFiles = 50'000;
  contract::CommitHistory history;
  const std::vector<std::string_view> fields = split(log, '\0');
  for (std::size_t next = 0, files = 0; next + 1 < fields.size();) {
    const std::string_view first = trim(fields[next]);
    if (first.starts_with(':') && !history.commits.empty()) {
      const std::vector<std::string_view> words = split(first, ' ');  // two modes, two blobs and the status
      const std::string_view path = fields[next + 1];
      next += 2;
      if (words.size() < 4 || find_invalid_utf8(path) != std::string_view::npos || ++files > kMaxFiles) continue;
      history.commits.back().files.push_back(
          {.address = scope + "/" + to_nfc(path), .before = std::string(words[2]), .after = std::string(words[3])});
      continue;
    }
    if (next + kCommitFields > fields.size()) break;
    if (history.commits.empty())
      history.time_seconds = static_cast<std::int64_t>(parse_uint(fields[next + 2], "time").value_or(0));
    contract::GitCommit commit{.hash = abbreviate_commit(first),
                               .subject = escape_unprintable(fields[next + 3], kMaxCommitTextBytes)};
    for (const std::string_view parent : split(fields[next + 1], ' ')) {
      if (!parent.empty()) commit.parents.push_back(abbreviate_commit(parent));
    }
    std::set<std::string_view> seen{""};
    for (const std::string_view author : split(fields[next + 4], '\n')) {
      if (seen.insert(author).second) commit.authors.push_back(parse_commit_author(author));
    }
    history.commits.push_back(std::move(commit));
    next += kCommitFields;
  }
  return history;
}

// Git shows the oldest commits of a shallow clone without parents, and as if they had added all files.
void correct_shallow_history(const std::filesystem::path& directory, const std::string& hash,
                             contract::CommitHistory& history) {
  for (contract::GitCommit& commit : history.commits | std::views::drop(1)) {
    if (commit.parents.empty()) commit.files.clear();
  }
  if (history.commits.size() != 1) return;
  const std::string object = run_git(directory, {"cat-file", "commit", hash}).value_or("");
  for (const std::string_view line : split(object, '\n')) {
    if (line.empty()) break;
    if (line.starts_with("parent "))
      history.commits.front().parents.push_back(abbreviate_commit(line.substr(line.find(' ') + 1)));
  }
}

contract::CommitHistory commit_history_from_gitlab(const std::string& commit) {
  const std::string stated = ci_variable({"CI_COMMIT_TIMESTAMP"});
  const auto time = parse_time_option(stated, SystemClock().wall_time(), TimeDirection::past);
  if (stated.empty() || !time || commit != ci_variable({"CI_COMMIT_SHA"})) return {};
  return {.commits = {contract::GitCommit{
              .hash = abbreviate_commit(commit),
              .subject = escape_unprintable(ci_variable({"CI_COMMIT_TITLE"}), kMaxCommitTextBytes),
              .authors = {parse_commit_author(ci_variable({"CI_COMMIT_AUTHOR"}))}}},
          .time_seconds = std::chrono::floor<std::chrono::seconds>(*time).time_since_epoch().count()};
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
  if (sanitize_provenance({.commit = commit}).commit.empty()) return "";
  std::error_code error;
  const std::filesystem::path directory = std::filesystem::is_directory(path, error) ? path : path.parent_path();
  const auto title = run_git(directory, {"log", "-1", "--no-show-signature", "--format=%s (%an)", commit, "--"});
  return escape_unprintable(title.value_or(ci_variable({"CI_COMMIT_TITLE"})), kMaxCommitTextBytes);
}

contract::CommitHistory read_commit_history(const std::filesystem::path& directory, const std::string& commit,
                                            const std::string& scope) {
  if (sanitize_provenance({.commit = commit}).commit.empty()) return {};
  std::error_code error;
  const std::filesystem::path path = std::filesystem::absolute(directory, error);
  const bool is_directory = std::filesystem::is_directory(path, error);
  const bool is_tracked = is_directory && is_tracked_by_git(path);
  const std::filesystem::path place = is_directory ? path : path.parent_path();
  const auto log =
      run_git(place, {"log", "--max-count=" + std::to_string(kMaxKnownCommits), "--topo-order", "-z",
                      is_tracked ? "--raw" : "--no-patch", "--root", "--relative", "--no-renames", "--abbrev=12",
                      "--no-show-signature", "--no-color", "--encoding=UTF-8", kGitLogFormat, commit, "--"});
  if (!log) return commit_history_from_gitlab(commit);
  contract::CommitHistory history = parse_git_log(*log, scope);
  history.lists_files = is_tracked;
  if (run_git(place, {"rev-parse", "--is-shallow-repository"}) == "true")
    correct_shallow_history(place, commit, history);
  return history;
}

std::optional<std::vector<std::string>> list_files_changed_since(const std::filesystem::path& directory,
                                                                 const std::string& revision) {
  std::error_code error;
  if (revision.starts_with('-') || !is_tracked_by_git(std::filesystem::absolute(directory, error))) return std::nullopt;
  const auto base = run_git(directory, {"merge-base", revision, "HEAD"});
  if (!base) return std::nullopt;
  const auto changed = run_git(directory, {"diff", "--name-only", "-z", "--relative", "--no-renames", *base, "--"});
  const auto untracked = run_git(directory, {"ls-files", "--others", "-z"});
  if (!changed || !untracked) return std::nullopt;
  const std::string all = *changed + *untracked;
  std::vector<std::string> files;
  for (const std::string_view path : split(all, '\0')) {
    if (!path.empty()) files.emplace_back(path);
  }
  return files;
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
