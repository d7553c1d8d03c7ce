#include "agent/file_reconciler.h"

#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <list>
#include <utility>

#include <fmt/format.h>

#include "agent/content.h"
#include "agent/environment_variables.h"
#include "agent/errors.h"
#include "agent/logger.h"
#include "base/crypto/crypto.h"
#include "documents/keys/nested_keys.h"

namespace cc::agent {
namespace {

constexpr std::string_view kUpdateFailedMessage = "cannot update the file";
// A program that is just restarting cannot get a signal or a request.
constexpr std::chrono::seconds kDeliveryGracePeriod{30};
constexpr std::chrono::seconds kSignalTargetWatchPeriod{10};
// A pod that is deleted stops its program first, and the sidecar a moment later.
constexpr std::chrono::seconds kSignalTargetGracePeriod{3};

bool is_fatal_signal(int signal) {
  return signal == SIGTERM || signal == SIGINT || signal == SIGQUIT || signal == SIGKILL;
}

// This error is not retried: a process that starts later reads the new files anyway, and a signal could kill it before
// it has initialized.
bool is_process_not_found(const Result<>& result) {
  return !result && result.error().is<errors::AgentProcessNotFound>();
}

unsigned default_file_mode() {
  const mode_t mask = ::umask(0);
  ::umask(mask);
  return 0666 & ~mask;
}

bool must_update_together(const FileSettings& file, const FileSettings& other, const ConfigSet& configs) {
  if (file.path == other.path || (!file.on_change.empty() && file.on_change == other.on_change)) return true;
  // Files rendered from the same configs are independent, because each contains the whole revision.
  const auto file_configs = select_configs(configs, file.selectors),
             other_configs = select_configs(configs, other.selectors);
  return std::ranges::any_of(file_configs, [&](const FetchedConfig* a) {
    return std::ranges::any_of(other_configs, [&](const FetchedConfig* b) {
      return a->revision == b->revision &&
             (std::ranges::count(other_configs, a) == 0 || std::ranges::count(file_configs, b) == 0);
    });
  });
}

}  // namespace

FileReconciler::FileReconciler(const AgentSettings& settings, Path pending_hooks_dir)
    : settings_(settings), pending_hooks_dir_(std::move(pending_hooks_dir)), default_mode_(default_file_mode()) {
  if (pending_hooks_dir_.empty()) return;
  std::error_code error;
  for (const FileSettings& file : settings_.files)
    if (std::filesystem::exists(marker_path(file), error)) pending_hook_paths_.insert(file.path.string());
}

// The name depends only on the path, so that the marker stays valid when the settings change.
Path FileReconciler::marker_path(const FileSettings& file) const {
  return pending_hooks_dir_ / fmt::format("{}.owed", sha256_hex(file.path.string()).substr(0, 32));
}

void FileReconciler::save_pending_hooks() const {
  if (pending_hooks_dir_.empty()) return;
  for (const FileSettings& file : settings_.files) {
    const Path marker = marker_path(file);
    std::error_code error;
    if (!pending_hook_paths_.contains(file.path.string())) {
      std::filesystem::remove(marker, error);
    } else if (!std::filesystem::exists(marker, error)) {
      const auto saved = write_file(marker, file.path.string() + "\n", 0600);
      if (!saved) log.debug("cannot save that a command is pending", {{"reason", saved.error()}});
    }
  }
}

// A check or a command can print all files of its program. The command line is not reported: it can contain a token.
void FileReconciler::record_refusal(std::map<std::string, ApplyStatus>& failures, const FileSettings& file,
                                    std::string reason, const Error& cause) const {
  ApplyStatus status{.state = ApplyState::refused, .reason = std::move(reason), .details = cause.message};
  for (const FileSettings& other : settings_.files) {
    if (other.path != file.path && (file.on_change.empty() || other.on_change != file.on_change)) continue;
    if (files_with_env_values_.contains(other.path)) status.details.clear();
  }
  failures.insert_or_assign(file.path.string(), std::move(status));
}

ApplyStatus FileReconciler::file_status(const FileSettings& file) const {
  const std::string path = file.path.string();
  if (const auto failed = failed_updates_.find(path); failed != failed_updates_.end()) return failed->second;
  if (pending_hook_paths_.contains(path)) {
    const auto failed = failed_hooks_.find(path);
    return failed != failed_hooks_.end() ? failed->second : ApplyStatus{.state = ApplyState::applying};
  }
  const auto target = signal_targets_.find(&file);
  if (target == signal_targets_.end()) return {};
  if (target->second.has_exited) {
    return {.state = ApplyState::refused,
            .reason = fmt::format("{} was written, but the program ended after the signal", path),
            .is_caused_by_last_change = true};
  }
  return target->second.missing_since ? ApplyStatus{.state = ApplyState::applying, .is_caused_by_last_change = true}
                                      : ApplyStatus{};
}

// Returns nullopt if the file is up to date.
std::optional<FileReconciler::PendingUpdate> FileReconciler::stage_update(const FileSettings& file,
                                                                          const ConfigSet& configs) {
  const auto resolve = [&](const FlatKeyValues& keys) {
    auto resolved = resolve_placeholders_with_env(keys, {});
    const auto plain = resolve_placeholders(keys);
    if (resolved && (!plain || *plain != *resolved)) files_with_env_values_.insert(file.path);
    return resolved;
  };
  const RenderOptions options{
      .profiles = settings_.profiles, .resolve_placeholders = resolve, .on_warning = [&](const std::string& warning) {
        log.warn(warning, {{"file", file.path.string()}});
      }};
  auto content = render_content(file, configs, options);
  if (!content) {
    record_refusal(failed_updates_, file, fmt::format("cannot make {}", file.path.string()), content.error());
    return PendingUpdate{&file, fail(std::move(content).error())};
  }
  FilePermissions permissions = file.permissions;
  const auto used = select_configs(configs, file.selectors);
  permissions.default_mode = std::ranges::any_of(used, &FetchedConfig::is_secret) ? 0600 : default_mode_;
  if (is_file_up_to_date(file.path, *content, permissions)) return std::nullopt;
  auto staged = AtomicFile::stage(file.path, *content, permissions);
  if (staged && !file.check_hook.empty()) {
    const auto check_result =
        run_hook(file.check_hook, settings_.command_timeout, {{"CONFIG_CENTER_FILE", staged->temp_path().string()}});
    if (!check_result) {
      record_refusal(failed_updates_, file, fmt::format("the check of {} failed", file.path.string()),
                     check_result.error());
      return PendingUpdate{
          &file, fail(errors::AgentCheckRejected{.check = file.check_hook.describe(), .cause = check_result.error()})};
    }
  }
  return PendingUpdate{&file, std::move(staged)};
}

// Requires that at least one of `updates` has failed.
void FileReconciler::report_failure(const std::vector<PendingUpdate>& updates) {
  std::map<std::string, std::string> reasons;
  for (const PendingUpdate& change : updates)
    if (!change.staged_file) reasons.emplace(change.file->path.string(), change.staged_file.error().message);
  // Errors of the file system quote no content.
  for (const auto& [path, reason] : reasons)
    failed_updates_.emplace(path, ApplyStatus{.state = ApplyState::refused, .reason = reason});
  const std::string failed = reasons.begin()->first;
  for (const PendingUpdate& change : updates) {
    const std::string path = change.file->path.string();
    reasons.emplace(path, fmt::format("it is replaced only together with {}", failed));
    failed_updates_.emplace(path,
                            ApplyStatus{.state = ApplyState::refused, .reason = fmt::format("waits for {}", failed)});
  }
  for (const auto& [path, reason] : reasons)
    failure_log_.record_failure(kUpdateFailedMessage, path, reason);
}

bool FileReconciler::commit_updates(std::vector<PendingUpdate> updates, Revision revision) {
  if (!std::ranges::all_of(updates, [](const PendingUpdate& change) { return change.staged_file.has_value(); })) {
    report_failure(updates);
    return false;
  }
  // Saved first: if the process is killed now, it runs the commands after its restart.
  const std::set<std::string> before = pending_hook_paths_;
  for (const PendingUpdate& change : updates)
    if (!change.file->on_change.empty()) pending_hook_paths_.insert(change.file->path.string());
  if (pending_hook_paths_ != before) save_pending_hooks();
  // A retry begins with the file that failed, so that the others are not replaced and restored each time.
  std::ranges::partition(updates,
                         [&](const PendingUpdate& change) { return failed_replacements_.contains(change.file->path); });
  std::set<Path> replaced;
  std::vector<FileBackup> backups;
  for (PendingUpdate& change : updates) {
    const Path& path = change.file->path;
    // A file that is listed twice, for two commands, has only one staged file.
    if (!replaced.insert(path).second) continue;
    const auto done = [&]() -> Result<> {
      if (updates.size() > 1) {
        TRY(FileBackup backup, FileBackup::capture(path));
        backups.push_back(std::move(backup));
      }
      return change.staged_file->commit();
    }();
    if (done) continue;
    failed_replacements_.insert(path);
    change.staged_file = fail(done.error());
    report_failure(updates);
    for (const FileBackup& backup : backups)
      if (const auto restored = backup.restore(); !restored)
        log.error("cannot restore a file", {{"reason", restored.error()}});
    pending_hook_paths_ = before;
    save_pending_hooks();
    return false;
  }
  for (const Path& path : replaced) {
    log.info("file replaced", {{"file", path.string()}, {"revision", revision}});
    failure_log_.record_success(path.string());
    failed_replacements_.erase(path);
    failed_hooks_.erase(path.string());
    undelivered_since_.erase(path.string());
  }
  return true;
}

void FileReconciler::record_hook_result(const FileSettings& file, const Result<>& result) {
  const SteadyTime now = steady_now();
  const Hook& action = file.on_change;
  if (result || is_process_not_found(result)) {
    if (action.signal == 0) return;
    signal_targets_.insert_or_assign(&file, SignalTarget{.watched_until = now + kSignalTargetWatchPeriod,
                                                         .missing_since = result ? std::nullopt : std::optional(now),
                                                         .must_survive = result && !is_fatal_signal(action.signal)});
    return;
  }
  const std::string path = file.path.string();
  const bool is_undelivered = action.command.empty() && !result.error().is<errors::AgentRequestFailed>();
  if (is_undelivered && now < undelivered_since_.try_emplace(path, now).first->second + kDeliveryGracePeriod) return;
  record_refusal(failed_hooks_, file, fmt::format("{} was written, but the reload failed", path), result.error());
}

bool FileReconciler::poll_signaled_processes() {
  const SteadyTime now = steady_now();
  for (auto& [file, target] : signal_targets_) {
    if (has_signal_target(file->on_change)) {
      target.missing_since.reset();
      continue;
    }
    target.watched_until = now + kSignalTargetWatchPeriod;
    if (!target.missing_since) target.missing_since = now;
    if (!target.must_survive || now < *target.missing_since + kSignalTargetGracePeriod) continue;
    if (!std::exchange(target.has_exited, true))
      log.error("the program has ended after the signal", {{"file", file->path.string()}});
  }
  std::erase_if(signal_targets_, [&](const auto& entry) { return now >= entry.second.watched_until; });
  return !signal_targets_.empty();
}

bool FileReconciler::run_pending_hooks() {
  bool ok = true;
  std::vector<std::pair<const Hook*, Result<>>> tried;  // with their results
  std::set<std::string> remaining;
  for (const FileSettings& file : settings_.files) {
    const Hook& action = file.on_change;
    if (!pending_hook_paths_.contains(file.path.string()) || action.empty()) continue;
    auto attempt = std::ranges::find_if(tried, [&](const auto& other) { return *other.first == action; });
    if (attempt == tried.end()) {
      const std::string subject = action.describe();
      const auto result = run_hook(action, settings_.command_timeout);
      if (result) {
        log.info("command succeeded after a change", {{"command", subject}});
        failure_log_.record_success(subject);
      } else if (is_process_not_found(result)) {
        log.warn("no signal was sent after a change", {{"reason", result.error()}});
      } else {
        failure_log_.record_failure("command failed; retrying later", subject, result.error().message);
      }
      attempt = tried.emplace(tried.end(), &action, result);
    }
    record_hook_result(file, attempt->second);
    if (attempt->second || is_process_not_found(attempt->second)) continue;
    remaining.insert(file.path.string());
    ok = false;
  }
  if (remaining != pending_hook_paths_) {
    pending_hook_paths_ = std::move(remaining);
    save_pending_hooks();
  }
  return ok;
}

void FileReconciler::cancel_pending_hooks() {
  pending_hook_paths_.clear();
  save_pending_hooks();
}

bool FileReconciler::sync_files(const ConfigSet& configs) {
  failed_updates_.clear();
  std::list<PendingUpdate> remaining;
  for (const FileSettings& file : settings_.files) {
    if (auto change = stage_update(file, configs)) {
      remaining.push_back(*std::move(change));
    } else {
      failure_log_.record_success(file.path.string());
    }
  }
  bool ok = true;
  while (!remaining.empty()) {
    std::vector<PendingUpdate> batch;
    const auto take = [&](std::list<PendingUpdate>::iterator change) {
      batch.push_back(std::move(*change));
      return remaining.erase(change);
    };
    take(remaining.begin());
    for (std::size_t i = 0; i < batch.size(); ++i) {
      for (auto other = remaining.begin(); other != remaining.end();)
        other = must_update_together(*batch[i].file, *other->file, configs) ? take(other) : std::next(other);
    }
    ok &= commit_updates(std::move(batch), configs.position.revision);
  }
  return ok;
}

}  // namespace cc::agent
