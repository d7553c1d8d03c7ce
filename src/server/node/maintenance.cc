#include "server/node/maintenance.h"

#include <sys/stat.h>

#include <algorithm>

#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/log.h"
#include "base/text/text.h"
#include "server/backup/cron.h"
#include "server/backup/scratch_folder.h"
#include "server/node/backup/restore.h"
#include "server/node/damaged_state.h"
#include "server/node/errors.h"
#include "server/node/schedule.h"
#include "store/state/cluster_clock.h"

namespace cc::node {
namespace {

using namespace std::chrono_literals;

const Logger kMaintenanceLog{"maintenance"};

constexpr std::chrono::milliseconds kBeforeItMakesRoomAgain = 1min;
constexpr auto kDiskCheckInterval = 20s;  // the check may open the state
constexpr auto kCutOff = 24h;             // no backup or restore runs longer than this

std::optional<Wall> changed_at(const Path& path) {
  struct stat found{};
  if (::lstat(path.c_str(), &found) != 0) return std::nullopt;
  return Wall(std::chrono::milliseconds(std::int64_t{found.st_mtim.tv_sec} * 1000));
}

std::uint64_t bytes_below(const Path& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) {
    const auto size = std::filesystem::file_size(path, error);
    return error ? 0 : size;
  }
  std::uint64_t bytes = 0;
  for (std::filesystem::recursive_directory_iterator each(path, error), end; !error && each != end;
       each.increment(error)) {
    std::error_code gone;
    if (each->is_regular_file(gone)) bytes += each->file_size(gone);
  }
  return bytes;
}

// How long the data have been set aside. Measured by the cluster clock, since the clock of this machine may be wrong
// and these data may be the last copy. The time starts when they are first found; `note` stores it in their folder.
std::chrono::milliseconds set_aside_for(const Path& folder, std::chrono::milliseconds now, bool note) {
  const Path noted_in = folder / "set-aside-at";
  const auto text = read_file(noted_in);
  const auto noted = text ? parse_uint(trim(*text), "elapsed") : fail(text.error());
  if (noted) return now - std::chrono::milliseconds(*noted);
  if (note) static_cast<void>(write_file(noted_in, fmt::format("{}\n", now.count()), 0600));  // or at the next run
  return std::chrono::milliseconds(0);
}

// Whether there is too little free space for changes, and compacting the state would release some.
bool must_make_room(const Settings& settings) {
  const auto free = free_space(settings.data_dir);
  if (!free || *free >= settings.server.min_free_disk) return false;
  const auto room = state::file_space(settings.state_file());
  return room && room->has_much_unused();
}

std::vector<Leftover> leftovers(const Settings& settings, Wall now, std::chrono::milliseconds elapsed, bool note) {
  std::vector<Leftover> found;
  const auto add_old = [&](const Path& path, std::chrono::milliseconds age, const Phrase& why) {
    const auto changed = changed_at(path);
    if (changed && *changed <= now - age) found.push_back({.path = path, .bytes = bytes_below(path), .why = why});
  };
  backup::for_each_abandoned(settings.temp_dir,
                             [&](const Path& path) { add_old(path, kCutOff, errors::LeftoverOfBackup{}); });
  std::error_code error;
  for (std::filesystem::directory_iterator each(settings.data_dir, error), end; !error && each != end;
       each.increment(error)) {
    const Path& path = each->path();
    const bool damaged = path.filename().string() == kDamagedStateFolder;
    if (!damaged && !path.filename().string().starts_with(kSetAside)) continue;
    if (set_aside_for(path, elapsed, note) >= settings.maintenance.keep)
      found.push_back({.path = path,
                       .bytes = bytes_below(path),
                       .why = damaged ? Phrase(errors::LeftoverDamagedState{}) : Phrase(errors::LeftoverOfRestore{})});
  }
  std::ranges::sort(found, {}, &Leftover::path);
  return found;
}

Result<MaintenanceResult> look(const Settings& settings, Wall now, bool note) {
  TRY(const Path state, state_of(settings));
  MaintenanceResult seen;
  TRY(seen.before, state::file_space(state));
  seen.after = seen.before;
  seen.removed = leftovers(settings, now, state::read_cluster_clock(state).value_or(state::ClusterClock()).now(), note);
  return seen;
}

}  // namespace

Result<MaintenanceResult> preview_maintenance(const Settings& settings, Wall now) {
  return look(settings, now, false);
}

Result<MaintenanceResult> maintain_data_folder(const Settings& settings, Wall now, const std::stop_token& stop) {
  TRY(MaintenanceResult done, look(settings, now, true));
  TRY(const Path state, state_of(settings));
  TRY(done.after, state::maintain_file(state, stop));
  for (const Leftover& each : done.removed)
    TRYV(remove_tree(each.path));
  return done;
}

Maintenance::Status Maintenance::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

void Maintenance::run(const std::stop_token& stop) {
  const auto cron = backup::Cron::parse(settings_.maintenance.cron);
  if (!cron) return kMaintenanceLog.error("maintenance is disabled: invalid schedule", {{"reason", cron.error()}});
  Wall since = clock_.wall();
  Mono next_disk_check = clock_.now();
  const auto disk_is_tight = [&] {
    if (clock_.now() < next_disk_check) return false;
    next_disk_check = clock_.now() + kDiskCheckInterval;
    return must_make_room(settings_);
  };
  while (!stop.stop_requested()) {
    const auto due = sleep_until_due(*cron, since, clock_, stop, disk_is_tight);
    if (!due)
      return kMaintenanceLog.error("maintenance is disabled: the schedule has no next time", {{"reason", due.error()}});
    if (stop.stop_requested()) return;
    const Wall now = clock_.wall();
    since = now;
    const bool tight = must_make_room(settings_);
    const auto done = maintain_data_folder(settings_, now, stop);
    if (done) {
      kMaintenanceLog.info("maintenance completed",
                           {{"state_bytes", done->after.bytes},
                            {"given_back", done->before.bytes - std::min(done->before.bytes, done->after.bytes)},
                            {"removed", done->removed.size()}});
    } else {
      kMaintenanceLog.error("maintenance failed and will be retried at the next scheduled time",
                            {{"reason", done.error()}});
    }
    {
      const std::lock_guard lock(mutex_);
      ++(done ? status_.successes : status_.failures);
      if (done) status_.success = now;
    }
    if (!tight) continue;
    shrink_log_();
    interruptible_sleep(kBeforeItMakesRoomAgain, stop);
  }
}

}  // namespace cc::node
