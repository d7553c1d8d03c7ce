#include "agent/file_reconciler.h"

#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <list>
#include <thread>
#include <utility>

#include <fmt/format.h>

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
constexpr std::chrono::milliseconds kConfirmationPollInterval{250};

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

bool share_hooks(const FileSettings& file, const FileSettings& other) {
  return (!file.on_change.empty() && file.on_change == other.on_change) ||
         (!file.confirm_hook.empty() && file.confirm_hook == other.confirm_hook);
}

ApplyStatus exit_refusal(const FileSettings& file) {
  return {.state = ApplyState::refused,
          .reason = fmt::format("{} was written, but the program ended after the signal", file.path.string()),
          .is_caused_by_last_change = true};
}

void restore_files(const std::map<Path, FileBackup>& backups) {
  for (const auto& [path, backup] : backups)
    if (const auto restored = backup.restore(); !restored)
      log.error("cannot restore a file", {{"reason", restored.error()}});
}

bool must_update_together(const FileSettings& file, const FileSettings& other, const ConfigSet& configs) {
  if (file.path == other.path || share_hooks(file, other)) return true;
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

FileReconciler::FileReconciler(const AgentSettings& settings, const DiskCache& cache)
    : settings_(settings),
      pending_hooks_dir_(cache.directory()),
      default_mode_(default_file_mode()),
      last_good_(cache) {
  if (pending_hooks_dir_.empty()) return;
  std::error_code error;
  for (const FileSettings& file : settings_.files) {
    if (!std::filesystem::exists(marker_path(file), error)) continue;
    pending_hook_paths_.insert(file.path.string());
    auto on_disk = read_file(file.path);
    auto good = render(file, last_good_.configs());
    auto backup = FileBackup::capture(file.path);
    if (!on_disk || !good || !backup) continue;
    backup->set_content(std::move(good->text));
    begin_trial(
        {.contents = {{file.path.string(), *std::move(on_disk)}}, .last_good = {{file.path, *std::move(backup)}}});
  }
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
      auto saved = make_directories(pending_hooks_dir_, 0700);
      if (saved) saved = write_file(marker, file.path.string() + "\n", 0600);
      if (!saved) log.debug("cannot save that a command is pending", {{"reason", saved.error()}});
    }
  }
}

// A check or a command can print all files of its program. The command line is not reported: it can contain a token.
void FileReconciler::record_refusal(std::map<std::string, ApplyStatus>& failures, const FileSettings& file,
                                    std::string reason, const Error& cause) const {
  ApplyStatus status{.state = ApplyState::refused, .reason = std::move(reason), .details = cause.message};
  for (const FileSettings& other : settings_.files) {
    if (other.path != file.path && !share_hooks(file, other)) continue;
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
  const auto outcome = outcomes_.find(&file);
  const bool is_confirmed = outcome != outcomes_.end() && outcome->second == Outcome::confirmed;
  ApplyStatus success{.state = is_confirmed ? ApplyState::applied : ApplyState::delivered};
  const auto target = signal_targets_.find(&file);
  if (target == signal_targets_.end()) return success;
  if (target->second.has_exited) return exit_refusal(file);
  if (target->second.missing_since) return {.state = ApplyState::applying, .is_caused_by_last_change = true};
  return success;
}

Result<RenderedContent> FileReconciler::render(const FileSettings& file, const ConfigSet& configs) {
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
  return render_content(file, configs, options);
}

// Returns nullopt if the file is up to date.
std::optional<FileReconciler::PendingUpdate> FileReconciler::prepare_update(const FileSettings& file,
                                                                            const ConfigSet& configs) {
  auto content = render(file, configs);
  if (!content) {
    record_refusal(failed_updates_, file, fmt::format("cannot make {}", file.path.string()), content.error());
    return PendingUpdate{&file, fail(std::move(content).error())};
  }
  FilePermissions permissions = file.permissions;
  permissions.default_mode = default_mode_;
  permissions.has_secret = content->has_secret;
  if (is_file_up_to_date(file.path, content->text, permissions)) return std::nullopt;
  if (!file.check_hook.empty()) {
    auto preview = PreviewDirectory::create(file.path, content->text);
    if (!preview) return PendingUpdate{&file, fail(std::move(preview).error())};
    const auto check_result =
        run_hook(file.check_hook, settings_.command_timeout, {{"CONFIG_CENTER_FILE", preview->file().string()}});
    if (!check_result) {
      record_refusal(failed_updates_, file, fmt::format("the check of {} failed", file.path.string()),
                     check_result.error());
      return PendingUpdate{
          &file, fail(errors::AgentCheckRejected{.check = file.check_hook.describe(), .cause = check_result.error()})};
    }
  }
  return PendingUpdate{&file, std::move(content->text), permissions};
}

// Requires that at least one of `updates` has failed.
void FileReconciler::report_failure(const std::vector<PendingUpdate>& updates, ApplyState state) {
  std::map<std::string, std::string> reasons;
  for (const PendingUpdate& change : updates)
    if (!change.content) reasons.emplace(change.file->path.string(), change.content.error().message);
  // Errors of the file system quote no content.
  for (const auto& [path, reason] : reasons)
    failed_updates_.emplace(path, ApplyStatus{.state = state, .reason = reason});
  const std::string failed = reasons.begin()->first;
  for (const PendingUpdate& change : updates) {
    const std::string path = change.file->path.string();
    reasons.emplace(path, fmt::format("it is replaced only together with {}", failed));
    failed_updates_.emplace(path, ApplyStatus{.state = state, .reason = fmt::format("waits for {}", failed)});
  }
  for (const auto& [path, reason] : reasons)
    failure_log_.record_failure(kUpdateFailedMessage, path, reason);
}

// Returns the paths of the files that have hooks.
std::set<std::string> FileReconciler::mark_hooks_pending(const Contents& contents) {
  std::set<std::string> paths;
  for (const FileSettings& file : settings_.files)
    if (contents.contains(file.path) && file.has_hooks_after_change()) paths.insert(file.path.string());
  pending_hook_paths_.insert(paths.begin(), paths.end());
  if (!paths.empty()) save_pending_hooks();
  return paths;
}

bool FileReconciler::commit_updates(std::vector<PendingUpdate> updates, Revision revision) {
  // A refusal stops a change or rolls it back, and a full disk would fail any content.
  const auto give_up = [&](PendingUpdate& change, const Error& error) {
    change.content = fail(error);
    report_failure(updates, ApplyState::applying);
    return false;
  };
  if (std::ranges::any_of(updates, [](const PendingUpdate& change) { return !change.content; })) {
    const auto is_refused = [&](const PendingUpdate& change) { return failed_updates_.contains(change.file->path); };
    report_failure(updates, std::ranges::any_of(updates, is_refused) ? ApplyState::refused : ApplyState::applying);
    return false;
  }
  // A retry begins with the file that failed, so that the others are not replaced and restored each time.
  std::ranges::partition(updates,
                         [&](const PendingUpdate& change) { return failed_replacements_.contains(change.file->path); });
  Trial trial;
  std::vector<std::pair<PendingUpdate*, AtomicFile>> staged_files;
  for (PendingUpdate& change : updates) {
    const Path& path = change.file->path;
    // A file that is listed twice, for two commands, is written only once.
    if (!trial.contents.emplace(path, *change.content).second) continue;
    auto staged = AtomicFile::stage(path, *change.content, change.permissions);
    if (!staged) return give_up(change, staged.error());
    staged_files.emplace_back(&change, *std::move(staged));
  }
  // Saved first: if the process is killed now, it runs the commands after its restart.
  const std::set<std::string> before = pending_hook_paths_;
  const bool needs_backups = !mark_hooks_pending(trial.contents).empty() || staged_files.size() > 1;
  for (auto& [change, staged] : staged_files) {
    const Path& path = change->file->path;
    const auto done = [&]() -> Result<> {
      if (needs_backups) {
        TRY(FileBackup backup, FileBackup::capture(path));
        trial.last_good.emplace(path, std::move(backup));
      }
      return staged.commit();
    }();
    if (done) continue;
    failed_replacements_.insert(path);
    restore_files(trial.last_good);
    pending_hook_paths_ = before;
    save_pending_hooks();
    return give_up(*change, done.error());
  }
  for (const auto& [path, content] : trial.contents) {
    log.info("file replaced", {{"file", path}, {"revision", revision}});
    failed_replacements_.erase(path);
    failed_hooks_.erase(path);
    undelivered_since_.erase(path);
  }
  std::erase_if(outcomes_, [&](const auto& entry) { return trial.contents.contains(entry.first->path); });
  begin_trial(std::move(trial));
  return true;
}

// Takes over the trials of related files. Their content is not good yet, so their backups win.
void FileReconciler::begin_trial(Trial trial) {
  const auto is_related = [&](const Trial& earlier) {
    for (const FileSettings& file : settings_.files) {
      if (!trial.contents.contains(file.path)) continue;
      for (const FileSettings& other : settings_.files)
        if (earlier.contents.contains(other.path) && (file.path == other.path || share_hooks(file, other))) return true;
    }
    return false;
  };
  trials_.remove_if([&](Trial& earlier) {
    if (!is_related(earlier)) return false;
    trial.contents.merge(earlier.contents);
    for (auto& [path, backup] : earlier.last_good)
      trial.last_good.insert_or_assign(path, std::move(backup));
    return true;
  });
  trials_.push_back(std::move(trial));
}

void FileReconciler::end_trials(const ConfigSet& configs, bool waits_for_signaled_processes) {
  trials_.remove_if([&](Trial& trial) { return is_over(trial, waits_for_signaled_processes); });
  std::vector<std::string> held_back;
  for (const FileSettings& file : settings_.files) {
    if (file_status(file).state == ApplyState::refused || failed_updates_.contains(file.path) ||
        pending_hook_paths_.contains(file.path) ||
        std::ranges::any_of(trials_, [&](const Trial& trial) { return trial.contents.contains(file.path); }))
      held_back.insert(held_back.end(), file.selectors.begin(), file.selectors.end());
  }
  last_good_.accept(configs, held_back);
}

bool FileReconciler::is_over(Trial& trial, bool waits_for_signaled_processes) {
  const bool can_go_back =
      std::ranges::any_of(trial.last_good, [](const auto& entry) { return entry.second.has_content(); });
  bool is_undecided = false;
  for (const FileSettings& file : settings_.files) {
    if (!trial.contents.contains(file.path)) continue;
    const auto target = signal_targets_.find(&file);
    const bool is_watched = target != signal_targets_.end() && target->second.must_survive;
    const auto outcome = outcomes_.find(&file);
    if (can_go_back && is_watched && target->second.has_exited) return go_back(trial, file, exit_refusal(file));
    if (can_go_back && outcome != outcomes_.end() && outcome->second >= Outcome::failed)
      return go_back(trial, file, ApplyStatus(failed_hooks_.at(file.path.string())));
    is_undecided |= pending_hook_paths_.contains(file.path.string()) || (is_watched && waits_for_signaled_processes);
  }
  return !is_undecided;
}

// Returns false, with the new content back on disk, if the last good content fails in the same way.
bool FileReconciler::go_back(Trial& trial, const FileSettings& refuser, const ApplyStatus& refusal) {
  std::map<Path, FileBackup> refused;
  for (const auto& [path, content] : trial.contents)
    if (auto backup = FileBackup::capture(path)) refused.emplace(path, *std::move(backup));
  std::set<std::string> to_notify = mark_hooks_pending(trial.contents);
  restore_files(trial.last_good);
  signal_targets_.erase(&refuser);
  const std::string path = refuser.path.string();
  if (const Outcome failure = outcomes_[&refuser]; failure >= Outcome::failed) {
    run_hooks({path});
    if (outcomes_[&refuser] == failure) {
      outcomes_.erase(&refuser);  // The next attempt to go back follows the next retry of the hooks.
      restore_files(refused);
      failed_hooks_.insert_or_assign(path, refusal);
      trial.was_program_down = true;
      return false;
    }
  } else {
    pending_hook_paths_.erase(path);  // The program has exited, and reads the file at its next start.
    save_pending_hooks();
  }
  to_notify.erase(path);
  run_hooks(to_notify);
  log.error("the configs are refused; the last good content is back", {{"file", path}, {"reason", refusal.reason}});
  for (const auto& [restored, content] : trial.contents)
    failed_updates_.insert_or_assign(restored, refusal);
  // A program that was down may have come back between the two attempts, so it gets the new content once more.
  if (!trial.was_program_down) last_good_.refuse(std::move(trial.contents), refusal);
  return true;
}

FileReconciler::Outcome FileReconciler::record_hook_result(const FileSettings& file, const Result<>& result) {
  const SteadyTime now = steady_now();
  const Hook& action = file.on_change;
  if (result || is_process_not_found(result)) {
    if (action.signal != 0) {
      signal_targets_.insert_or_assign(&file, SignalTarget{.watched_until = now + kSignalTargetWatchPeriod,
                                                           .missing_since = result ? std::nullopt : std::optional(now),
                                                           .must_survive = result && !is_fatal_signal(action.signal)});
    }
    // Only the program itself can answer a request.
    return action.url.empty() ? Outcome::delivered : Outcome::confirmed;
  }
  const std::string path = file.path.string();
  const bool is_undelivered = action.command.empty() && !result.error().is<errors::AgentRequestFailed>();
  if (!is_undelivered || now >= undelivered_since_.try_emplace(path, now).first->second + kDeliveryGracePeriod)
    record_refusal(failed_hooks_, file, fmt::format("the reload of {} failed", path), result.error());
  return is_undelivered ? Outcome::undelivered : Outcome::failed;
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

Result<> FileReconciler::run_logged(const Hook& action) {
  if (action.empty()) return {};
  const std::string subject = action.describe();
  auto result = run_hook(action, settings_.command_timeout);
  if (result) {
    log.info("command succeeded after a change", {{"command", subject}});
    failure_log_.record_success(subject);
  } else if (is_process_not_found(result)) {
    log.warn("no signal was sent after a change", {{"reason", result.error()}});
  } else {
    failure_log_.record_failure("command failed", subject, result.error().message);
  }
  return result;
}

Result<> FileReconciler::await_confirmation(const Hook& confirmation) {
  const SteadyTime deadline = steady_now() + settings_.confirm_timeout;
  auto result = run_hook(confirmation, settings_.command_timeout);
  while (!result && steady_now() < deadline) {
    std::this_thread::sleep_for(kConfirmationPollInterval);
    result = run_hook(confirmation, settings_.command_timeout);
  }
  if (result) {
    failure_log_.record_success(confirmation.describe());
  } else {
    failure_log_.record_failure("the program did not confirm a change", confirmation.describe(),
                                result.error().message);
  }
  return result;
}

// Runs each distinct hook of these files once. Returns false if any failed; those stay pending.
bool FileReconciler::run_hooks(const std::set<std::string>& paths) {
  using Results = std::list<std::pair<Hook, Result<>>>;
  const auto run_once = [this](Results& results, const Hook& hook, auto run) -> const Result<>& {
    const auto known = std::ranges::find(results, hook, &Results::value_type::first);
    return known != results.end() ? known->second : results.emplace_back(hook, (this->*run)(hook)).second;
  };
  Results actions, confirmations;
  // A confirmation can be shared by files with different actions, so all actions come first.
  for (const FileSettings& file : settings_.files)
    if (paths.contains(file.path)) run_once(actions, file.on_change, &FileReconciler::run_logged);
  std::set<std::string> failed;
  for (const FileSettings& file : settings_.files) {
    const std::string path = file.path.string();
    if (!paths.contains(path)) continue;
    const Result<>& result = run_once(actions, file.on_change, &FileReconciler::run_logged);
    Outcome outcome = record_hook_result(file, result);
    if (result && !file.confirm_hook.empty()) {
      const Result<>& confirmed = run_once(confirmations, file.confirm_hook, &FileReconciler::await_confirmation);
      outcome = confirmed ? Outcome::confirmed : Outcome::unconfirmed;
      if (!confirmed)
        record_refusal(failed_hooks_, file, fmt::format("the program did not confirm {}", path), confirmed.error());
    }
    outcomes_.insert_or_assign(&file, outcome);
    if (outcome >= Outcome::undelivered) failed.insert(path);
  }
  const auto is_done = [&](const std::string& path) { return paths.contains(path) && !failed.contains(path); };
  if (std::erase_if(pending_hook_paths_, is_done) != 0) save_pending_hooks();
  return failed.empty();
}

bool FileReconciler::run_pending_hooks() {
  return run_hooks(std::set(pending_hook_paths_));
}

void FileReconciler::cancel_pending_hooks() {
  pending_hook_paths_.clear();
  save_pending_hooks();
}

bool FileReconciler::sync_files(const ConfigSet& configs) {
  failed_updates_.clear();
  std::list<PendingUpdate> remaining;
  for (const FileSettings& file : settings_.files) {
    if (auto change = prepare_update(file, configs)) {
      remaining.push_back(*std::move(change));
    } else {
      failure_log_.record_success(file.path.string());
    }
  }
  bool ok = true;
  std::set<Contents> offered;
  while (!remaining.empty()) {
    std::vector<PendingUpdate> batch;
    Contents contents;
    const auto take = [&](std::list<PendingUpdate>::iterator change) {
      contents.emplace(change->file->path, change->content.value_or(""));
      batch.push_back(std::move(*change));
      return remaining.erase(change);
    };
    take(remaining.begin());
    for (std::size_t i = 0; i < batch.size(); ++i) {
      for (auto other = remaining.begin(); other != remaining.end();)
        other = must_update_together(*batch[i].file, *other->file, configs) ? take(other) : std::next(other);
    }
    const ApplyStatus* const refusal = last_good_.find_refusal(contents);
    for (const auto& [path, content] : contents)
      if (refusal != nullptr) failed_updates_.insert_or_assign(path, *refusal);
    if (refusal == nullptr && commit_updates(std::move(batch), configs.position.revision)) {
      for (const auto& [path, content] : contents)
        failure_log_.record_success(path);
    } else {
      ok = false;
    }
    offered.insert(std::move(contents));
  }
  last_good_.offer(offered);
  return ok;
}

bool FileReconciler::create_from_last_good(const ConfigSet& configs) {
  ConfigSet good = fill_in_secrets(last_good_.configs(), configs);
  std::erase_if(good.by_address, [&](const auto& entry) { return !configs.by_address.contains(entry.first); });
  const auto refusals = failed_updates_;
  std::vector<PendingUpdate> updates;
  std::error_code error;
  bool ok = true;
  for (const FileSettings& file : settings_.files) {
    if (!ok || !refusals.contains(file.path.string())) continue;
    if (std::filesystem::exists(file.path, error)) {
      const auto on_disk = read_file(file.path);
      const auto content = render(file, good);
      ok = on_disk && content && *on_disk == content->text;
    } else if (auto update = prepare_update(file, good)) {
      ok = update->content.has_value();
      // The earlier releases of a secret config are secret, too.
      update->permissions.has_secret |=
          std::ranges::any_of(select_configs(configs, file.selectors), &FetchedConfig::is_secret);
      updates.push_back(*std::move(update));
    }
  }
  if (ok && !updates.empty()) {
    ok = commit_updates(std::move(updates), good.position.revision);
    if (ok) log.error("cannot use the new configs; starting with the last good ones");
  }
  failed_updates_ = refusals;
  return ok;
}

}  // namespace cc::agent
