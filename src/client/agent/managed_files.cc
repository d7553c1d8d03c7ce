#include "client/agent/managed_files.h"

#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <list>
#include <utility>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "client/agent/content.h"
#include "client/agent/environment_variables.h"
#include "client/agent/errors.h"
#include "client/agent/logger.h"
#include "documents/keys/nested_keys.h"

namespace cc::agent {
namespace {

constexpr std::string_view kNotUpdated = "cannot update the file";
// A program that is just restarting cannot get a signal or a request.
constexpr std::chrono::seconds kUndeliveredFor{30};
constexpr std::chrono::seconds kReceiverWatchedFor{10};
// A pod that is deleted stops its program first, and the sidecar a moment later.
constexpr std::chrono::seconds kReceiverMissingFor{3};

bool is_meant_to_end(int signal) {
  return signal == SIGTERM || signal == SIGINT || signal == SIGQUIT || signal == SIGKILL;
}

// Not an error that is retried: a process that starts later reads the new files, and a signal could end it before it is
// set up.
bool has_found_no_process(const Result<>& result) {
  return !result && result.error().is<errors::AgentProcessNotFound>();
}

unsigned mode_of_new_files() {
  const mode_t mask = ::umask(0);
  ::umask(mask);
  return 0666 & ~mask;
}

bool belong_together(const FileSettings& one, const FileSettings& other, const Configs& configs) {
  if (one.path == other.path || (!one.on_change.is_none() && one.on_change == other.on_change)) return true;
  // Files with the same configs are independent: each has all of a revision.
  const auto of_one = select(configs, one.configs), of_other = select(configs, other.configs);
  return std::ranges::any_of(of_one, [&](const Config* a) {
    return std::ranges::any_of(of_other, [&](const Config* b) {
      return a->revision == b->revision && (std::ranges::count(of_other, a) == 0 || std::ranges::count(of_one, b) == 0);
    });
  });
}

}  // namespace

ManagedFiles::ManagedFiles(const AgentSettings& settings, Path marks)
    : settings_(settings), marks_(std::move(marks)), usual_mode_(mode_of_new_files()) {
  if (marks_.empty()) return;
  std::error_code error;
  for (const FileSettings& file : settings_.files)
    if (std::filesystem::exists(mark_of(file), error)) pending_.insert(file.path.string());
}

// The name depends only on the path, so that the mark stays valid when the settings change.
Path ManagedFiles::mark_of(const FileSettings& file) const {
  return marks_ / fmt::format("{}.owed", sha256_hex(file.path.string()).substr(0, 32));
}

void ManagedFiles::save_pending_commands() const {
  if (marks_.empty()) return;
  for (const FileSettings& file : settings_.files) {
    const Path mark = mark_of(file);
    std::error_code error;
    if (!pending_.contains(file.path.string())) {
      std::filesystem::remove(mark, error);
    } else if (!std::filesystem::exists(mark, error)) {
      const auto saved = write_file(mark, file.path.string() + "\n", 0600);
      if (!saved) log.debug("cannot save that a command is pending", {{"reason", saved.error()}});
    }
  }
}

// A check or a command can print all files of its program. The command line is not reported: it can contain a token.
void ManagedFiles::refuse(std::map<std::string, Outcome>& failures, const FileSettings& file, std::string reason,
                          const Error& cause) const {
  Outcome outcome{.state = Progress::refused, .reason = std::move(reason), .details = cause.message};
  for (const FileSettings& other : settings_.files) {
    if (other.path != file.path && (file.on_change.is_none() || other.on_change != file.on_change)) continue;
    outcome.quoted.insert(outcome.quoted.end(), other.configs.begin(), other.configs.end());
    if (with_variables_.contains(other.path)) outcome.details.clear();
  }
  failures.insert_or_assign(file.path.string(), std::move(outcome));
}

Outcome ManagedFiles::outcome_of(const FileSettings& file) const {
  const std::string path = file.path.string();
  if (const auto failed = failed_updates_.find(path); failed != failed_updates_.end()) return failed->second;
  if (pending_.contains(path)) {
    const auto failed = failed_commands_.find(path);
    return failed != failed_commands_.end() ? failed->second : Outcome{.state = Progress::applying};
  }
  const auto receiver = receivers_.find(&file);
  if (receiver == receivers_.end()) return {};
  if (receiver->second.has_ended) {
    return {.state = Progress::refused,
            .reason = fmt::format("{} was written, but the program ended after the signal", path),
            .is_late = true};
  }
  return receiver->second.missing_since ? Outcome{.state = Progress::applying, .is_late = true} : Outcome{};
}

// Returns nullopt if the file is up to date.
std::optional<ManagedFiles::Change> ManagedFiles::prepare(const FileSettings& file, const Configs& configs) {
  const auto resolve = [&](const FlatKeys& keys) {
    auto resolved = resolve_with_variables(keys, {});
    const auto plain = resolve_placeholders(keys);
    if (resolved && (!plain || *plain != *resolved)) with_variables_.insert(file.path);
    return resolved;
  };
  const ContentRules rules{.profiles = settings_.profiles, .resolve = resolve, .warn = [&](const std::string& warning) {
                             log.warn(warning, {{"file", file.path.string()}});
                           }};
  auto content = content_of(file, configs, rules);
  if (!content) {
    refuse(failed_updates_, file, fmt::format("cannot make {}", file.path.string()), content.error());
    return Change{&file, fail(std::move(content).error())};
  }
  Access access = file.access;
  const auto used = select(configs, file.configs);
  access.new_mode = std::ranges::any_of(used, &Config::secret) ? 0600 : usual_mode_;
  if (is_up_to_date(file.path, *content, access)) return std::nullopt;
  auto next = AtomicFile::write(file.path, *content, access);
  if (next && !file.check.is_none()) {
    const auto right =
        carry_out(file.check, settings_.command_timeout, {{"CONFIG_CENTER_FILE", next->path().string()}});
    if (!right) {
      refuse(failed_updates_, file, fmt::format("the check of {} failed", file.path.string()), right.error());
      return Change{&file, fail(errors::AgentCheckRejected{.check = file.check.text(), .cause = right.error()})};
    }
  }
  return Change{&file, std::move(next)};
}

// requires: one of them has failed
void ManagedFiles::report_failure(const std::vector<Change>& changes) {
  std::map<std::string, std::string> reasons;
  for (const Change& change : changes)
    if (!change.next) reasons.emplace(change.file->path.string(), change.next.error().message);
  // Errors of the file system quote no content.
  for (const auto& [path, reason] : reasons)
    failed_updates_.emplace(path, Outcome{.state = Progress::refused, .reason = reason});
  const std::string failed = reasons.begin()->first;
  for (const Change& change : changes) {
    const std::string path = change.file->path.string();
    reasons.emplace(path, fmt::format("it is replaced only together with {}", failed));
    failed_updates_.emplace(path, Outcome{.state = Progress::refused, .reason = fmt::format("waits for {}", failed)});
  }
  for (const auto& [path, reason] : reasons)
    problems_.failed(kNotUpdated, path, reason);
}

bool ManagedFiles::replace_together(std::vector<Change> changes, Revision revision) {
  if (!std::ranges::all_of(changes, [](const Change& change) { return change.next.has_value(); })) {
    report_failure(changes);
    return false;
  }
  // Saved first: if the process is killed now, it runs the commands after its restart.
  const std::set<std::string> before = pending_;
  for (const Change& change : changes)
    if (!change.file->on_change.is_none()) pending_.insert(change.file->path.string());
  if (pending_ != before) save_pending_commands();
  // A retry begins with the file that failed, so that the others are not replaced and restored each time.
  std::ranges::partition(changes, [&](const Change& each) { return not_replaceable_.contains(each.file->path); });
  std::set<Path> replaced;
  std::vector<FileBackup> backups;
  for (Change& change : changes) {
    const Path& path = change.file->path;
    // A file that is there twice, for two commands, has one new file beside it.
    if (!replaced.insert(path).second) continue;
    const auto done = [&]() -> Result<> {
      if (changes.size() > 1) {
        TRY(FileBackup backup, FileBackup::read(path));
        backups.push_back(std::move(backup));
      }
      return change.next->replace();
    }();
    if (done) continue;
    not_replaceable_.insert(path);
    change.next = fail(done.error());
    report_failure(changes);
    for (const FileBackup& backup : backups)
      if (const auto back = backup.restore(); !back) log.error("cannot restore a file", {{"reason", back.error()}});
    pending_ = before;
    save_pending_commands();
    return false;
  }
  for (const Path& path : replaced) {
    log.info("file replaced", {{"file", path.string()}, {"revision", revision}});
    problems_.succeeded(path.string());
    not_replaceable_.erase(path);
    failed_commands_.erase(path.string());
    undelivered_since_.erase(path.string());
  }
  return true;
}

void ManagedFiles::note_command(const FileSettings& file, const Result<>& result) {
  const Mono now = mono_now();
  const Action& action = file.on_change;
  if (result || has_found_no_process(result)) {
    if (action.signal == 0) return;
    receivers_.insert_or_assign(&file, Receiver{.watched_until = now + kReceiverWatchedFor,
                                                .missing_since = result ? std::nullopt : std::optional(now),
                                                .must_survive = result && !is_meant_to_end(action.signal)});
    return;
  }
  const std::string path = file.path.string();
  const bool is_undelivered = action.command.empty() && !result.error().is<errors::AgentRequestFailed>();
  if (is_undelivered && now < undelivered_since_.try_emplace(path, now).first->second + kUndeliveredFor) return;
  refuse(failed_commands_, file, fmt::format("{} was written, but the reload failed", path), result.error());
}

bool ManagedFiles::watch_receivers() {
  const Mono now = mono_now();
  for (auto& [file, receiver] : receivers_) {
    if (has_receiver(file->on_change)) {
      receiver.missing_since.reset();
      continue;
    }
    receiver.watched_until = now + kReceiverWatchedFor;
    if (!receiver.missing_since) receiver.missing_since = now;
    if (!receiver.must_survive || now < *receiver.missing_since + kReceiverMissingFor) continue;
    if (!std::exchange(receiver.has_ended, true))
      log.error("the program has ended after the signal", {{"file", file->path.string()}});
  }
  std::erase_if(receivers_, [&](const auto& each) { return now >= each.second.watched_until; });
  return !receivers_.empty();
}

bool ManagedFiles::run_pending_commands() {
  bool good = true;
  std::vector<std::pair<const Action*, Result<>>> tried;  // with their results
  std::set<std::string> left;
  for (const FileSettings& file : settings_.files) {
    const Action& action = file.on_change;
    if (!pending_.contains(file.path.string()) || action.is_none()) continue;
    auto before = std::ranges::find_if(tried, [&](const auto& other) { return *other.first == action; });
    if (before == tried.end()) {
      const std::string about = action.text();
      const auto carried_out = carry_out(action, settings_.command_timeout);
      if (carried_out) {
        log.info("command succeeded after a change", {{"command", about}});
        problems_.succeeded(about);
      } else if (has_found_no_process(carried_out)) {
        log.warn("no signal was sent after a change", {{"reason", carried_out.error()}});
      } else {
        problems_.failed("command failed; retrying later", about, carried_out.error().message);
      }
      before = tried.emplace(tried.end(), &action, carried_out);
    }
    note_command(file, before->second);
    if (before->second || has_found_no_process(before->second)) continue;
    left.insert(file.path.string());
    good = false;
  }
  if (left != pending_) {
    pending_ = std::move(left);
    save_pending_commands();
  }
  return good;
}

void ManagedFiles::cancel_pending_commands() {
  pending_.clear();
  save_pending_commands();
}

bool ManagedFiles::update(const Configs& configs) {
  failed_updates_.clear();
  std::list<Change> left;
  for (const FileSettings& file : settings_.files) {
    if (auto change = prepare(file, configs)) {
      left.push_back(*std::move(change));
    } else {
      problems_.succeeded(file.path.string());
    }
  }
  bool good = true;
  while (!left.empty()) {
    std::vector<Change> together;
    const auto take = [&](std::list<Change>::iterator change) {
      together.push_back(std::move(*change));
      return left.erase(change);
    };
    take(left.begin());
    for (std::size_t i = 0; i < together.size(); ++i) {
      for (auto other = left.begin(); other != left.end();)
        other = belong_together(*together[i].file, *other->file, configs) ? take(other) : std::next(other);
    }
    good &= replace_together(std::move(together), configs.position.revision);
  }
  return good;
}

}  // namespace cc::agent
