#include "server/node/backup/new_cluster_guard.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <string>
#include <utility>

#include "base/async/interruptible_sleep.h"
#include "base/system/thread_name.h"
#include "server/backup/backup.h"
#include "server/node/backup/backup_scheduler.h"
#include "server/node/backup/errors.h"
#include "server/node/logger.h"
#include "server/node/systemd_notify.h"
#include "store/consensus/log.h"
#include "store/state/sqlite/inspect_file.h"

namespace cc::node {
namespace {

constexpr std::chrono::seconds kStorageRetryDelay{2};

// The state is read first, because that is much cheaper than loading the log.
bool has_cluster_data(const Settings& settings) {
  std::error_code error;
  if (std::filesystem::exists(settings.state_file(), error)) {
    const auto position = state::read_position_from_file(settings.state_file());
    if (position && !position->cluster_id.empty()) return true;
  }
  const auto log =
      consensus::Log::read_last_entry_id({.directory = settings.data_dir / "raft", .node_id = settings.raft.node_id});
  return log || log.error().code != Code::not_found;
}

// Any backup counts, since an empty node usually lacks the key to read it.
Result<bool> has_stored_backups(const Settings& settings, const std::stop_token& stop) {
  TRY(const auto storage, open_backup_storage(settings, stop));
  if (settings.backup.type == "local") {
    std::error_code error;
    const auto status = std::filesystem::status(storage->location(""), error);
    if (std::filesystem::status_known(status) && !std::filesystem::is_directory(status)) return false;
  }
  TRY(const auto files, storage->list_files());
  return std::ranges::any_of(files,
                             [](const backup::FileInfo& file) { return file.name.ends_with(backup::kFileExtension); });
}

}  // namespace

NewClusterGuard::NewClusterGuard(const Settings& settings) : settings_(settings) {
  if (!settings.backup.restore_from.empty() || settings.raft.join) return;
  Finding finding = Finding::unknown;
  if (settings.backup.type == "local") {
    if (const auto found = has_stored_backups(settings, {}))
      finding = *found ? Finding::has_backups : Finding::no_obstacle;
  }
  if (finding == Finding::no_obstacle || has_cluster_data(settings)) return;
  finding_ = finding;
  if (finding == Finding::has_backups) report_backups();
}

std::optional<LocalizedMessage> NewClusterGuard::obstacle() const {
  const Finding finding = finding_;
  if (finding == Finding::no_obstacle) return std::nullopt;
  if (finding == Finding::unknown) return LocalizedMessage(errors::WaitsForBackupStorage{});
  return LocalizedMessage(errors::WaitsBesideBackups{});
}

void NewClusterGuard::watch_storage(std::function<void()> on_no_backups) {
  if (finding_ != Finding::unknown) return;
  thread_ = std::jthread([this, callback = std::move(on_no_backups)](const std::stop_token& stop) {
    set_thread_name("cc-backup-check");
    ask_until_answered(callback, stop);
  });
}

void NewClusterGuard::release() {
  thread_.request_stop();
  if (finding_.exchange(Finding::no_obstacle) == Finding::has_backups) notify_systemd("STATUS=");
}

void NewClusterGuard::ask_until_answered(const std::function<void()>& on_no_backups, const std::stop_token& stop) {
  for (std::string logged; !stop.stop_requested(); interruptible_sleep(kStorageRetryDelay, stop)) {
    const Result<bool> found = has_stored_backups(settings_, stop);
    if (stop.stop_requested()) return;
    if (found && !*found) return on_no_backups();
    if (found) {
      Finding expected = Finding::unknown;  // unless it was released meanwhile
      if (finding_.compare_exchange_strong(expected, Finding::has_backups)) report_backups();
      return;
    }
    if (std::exchange(logged, found.error().message) == found.error().message) continue;
    kBackupLog.warn("cannot list the backups, so this empty node does not start a new cluster yet; retrying",
                    {{"reason", found.error()}});
  }
}

void NewClusterGuard::report_backups() const {
  const std::string reason = format_message(errors::WaitsBesideBackups{}, MessageLanguage::english);
  kBackupLog.warn("this node does not serve yet: " + reason, {{"data_dir", settings_.data_dir.string()}});
  notify_systemd("STATUS=not serving: " + reason);
}

}  // namespace cc::node
