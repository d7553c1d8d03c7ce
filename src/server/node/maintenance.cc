#include "server/node/maintenance.h"

#include <sys/stat.h>

#include <algorithm>

#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/log.h"
#include "base/mutex.h"
#include "base/text/text.h"
#include "server/backup/cron.h"
#include "server/backup/scratch_directory.h"
#include "server/node/backup/restore.h"
#include "server/node/errors.h"
#include "server/node/schedule.h"
#include "server/node/state_quarantine.h"
#include "store/state/cluster_clock.h"

namespace cc::node {
namespace {

using namespace std::chrono_literals;

const Logger kMaintenanceLog{"maintenance"};

constexpr std::chrono::milliseconds kReclaimCooldown = 1min;
constexpr auto kDiskCheckInterval = 20s;  // the check may open the state
constexpr auto kAbandonedFileAge = 24h;   // no backup or restore runs longer than this
constexpr std::chrono::milliseconds kSetAsideRetention = 30 * 24h;

std::optional<Timestamp> modification_time(const Path& path) {
  struct stat found{};
  if (::lstat(path.c_str(), &found) != 0) return std::nullopt;
  return Timestamp(std::chrono::milliseconds(std::int64_t{found.st_mtim.tv_sec} * 1000));
}

std::uint64_t disk_usage(const Path& path) {
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) return directory_size_bytes(path);
  const auto size = std::filesystem::file_size(path, error);
  return error ? 0 : size;
}

// How long the data have been set aside. Measured by the cluster clock, since the clock of this machine may be wrong
// and these data may be the last copy. The time starts when they are first found; `write_marker` stores it in their
// directory.
std::chrono::milliseconds set_aside_age(const Path& directory, std::chrono::milliseconds now, bool write_marker) {
  const Path marker_path = directory / "set-aside-at";
  const auto text = read_file(marker_path);
  const auto marked_at = text ? parse_uint(trim(*text), "elapsed") : fail(text.error());
  if (marked_at) return now - std::chrono::milliseconds(*marked_at);
  if (write_marker)
    static_cast<void>(write_file(marker_path, fmt::format("{}\n", now.count()), 0600));  // or at the next run
  return std::chrono::milliseconds(0);
}

// Whether there is too little free space for changes, and compacting the state would release some.
bool should_reclaim_space(const Settings& settings) {
  const auto free = free_disk_bytes(settings.data_dir);
  if (!free || *free >= settings.server.min_free_disk) return false;
  const auto space = state::read_file_usage(settings.state_file());
  return space && space->should_vacuum();
}

std::vector<ObsoleteFile> find_obsolete_files(const Settings& settings, Timestamp now,
                                              std::chrono::milliseconds elapsed, bool write_marker) {
  std::vector<ObsoleteFile> found;
  const auto add_old = [&](const Path& path, std::chrono::milliseconds age, const LocalizedMessage& reason) {
    const auto changed = modification_time(path);
    if (changed && *changed <= now - age)
      found.push_back({.path = path, .size_bytes = disk_usage(path), .reason = reason});
  };
  backup::for_each_abandoned_scratch_dir(
      settings.temp_dir, [&](const Path& path) { add_old(path, kAbandonedFileAge, errors::LeftoverOfBackup{}); });
  std::error_code error;
  for (std::filesystem::directory_iterator it(settings.data_dir, error), end; !error && it != end;
       it.increment(error)) {
    const Path& path = it->path();
    const bool corrupt = path.filename().string() == kQuarantineDirectory;
    if (!corrupt && !path.filename().string().starts_with(kPreRestoreDirPrefix)) continue;
    if (set_aside_age(path, elapsed, write_marker) >= kSetAsideRetention)
      found.push_back({.path = path,
                       .size_bytes = disk_usage(path),
                       .reason = corrupt ? LocalizedMessage(errors::LeftoverCorruptState{})
                                         : LocalizedMessage(errors::LeftoverOfRestore{})});
  }
  std::ranges::sort(found, {}, &ObsoleteFile::path);
  return found;
}

Result<MaintenanceResult> plan_maintenance(const Settings& settings, Timestamp now, bool write_marker) {
  TRY(const Path state, find_state_file(settings));
  MaintenanceResult plan;
  TRY(plan.usage_before, state::read_file_usage(state));
  plan.usage_after = plan.usage_before;
  plan.removed_files = find_obsolete_files(
      settings, now, state::read_cluster_clock(state).value_or(state::ClusterClock()).uptime(), write_marker);
  return plan;
}

}  // namespace

Result<MaintenanceResult> preview_maintenance(const Settings& settings, Timestamp now) {
  return plan_maintenance(settings, now, false);
}

Result<MaintenanceResult> run_maintenance(const Settings& settings, Timestamp now, const std::stop_token& stop) {
  TRY(MaintenanceResult result, plan_maintenance(settings, now, true));
  TRY(const Path state, find_state_file(settings));
  TRY(result.usage_after, state::analyze_and_vacuum(state, stop));
  for (const ObsoleteFile& file : result.removed_files)
    TRYV(remove_tree(file.path));
  return result;
}

MaintenanceScheduler::Status MaintenanceScheduler::status() const {
  const MutexLock lock(mutex_);
  return status_;
}

void MaintenanceScheduler::run(const std::stop_token& stop) {
  const auto cron = backup::CronSchedule::parse(settings_.maintenance.cron);
  if (!cron) return kMaintenanceLog.error("maintenance is disabled: invalid schedule", {{"reason", cron.error()}});
  Timestamp since = clock_.wall_time();
  SteadyTime next_disk_check = clock_.now();
  const auto is_disk_low = [&] {
    if (clock_.now() < next_disk_check) return false;
    next_disk_check = clock_.now() + kDiskCheckInterval;
    return should_reclaim_space(settings_);
  };
  while (!stop.stop_requested()) {
    const auto due = sleep_until_due(*cron, since, clock_, stop, is_disk_low);
    if (!due)
      return kMaintenanceLog.error("maintenance is disabled: the schedule has no next time", {{"reason", due.error()}});
    if (stop.stop_requested()) return;
    const Timestamp now = clock_.wall_time();
    since = now;
    const bool was_disk_low = should_reclaim_space(settings_);
    const auto result = run_maintenance(settings_, now, stop);
    if (result) {
      kMaintenanceLog.info(
          "maintenance completed",
          {{"state_bytes", result->usage_after.total_bytes},
           {"given_back", result->usage_before.total_bytes -
                              std::min(result->usage_before.total_bytes, result->usage_after.total_bytes)},
           {"removed", result->removed_files.size()}});
    } else {
      kMaintenanceLog.error("maintenance failed and will be retried at the next scheduled time",
                            {{"reason", result.error()}});
    }
    {
      const MutexLock lock(mutex_);
      ++(result ? status_.success_count : status_.failure_count);
      if (result) status_.last_success_at = now;
    }
    if (!was_disk_low) continue;
    compact_log_();
    interruptible_sleep(kReclaimCooldown, stop);
  }
}

}  // namespace cc::node
