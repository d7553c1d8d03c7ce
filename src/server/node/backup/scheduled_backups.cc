#include "server/node/backup/scheduled_backups.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/async/interruptible_sleep.h"
#include "base/text/text.h"
#include "server/backup/local_storage.h"
#include "server/node/backup/postgres_history_backup.h"
#include "server/node/backup/restore.h"
#include "server/node/backup/trial_restore.h"
#include "server/node/logger.h"
#include "server/node/schedule.h"
#include "store/state/cluster_clock.h"
#include "store/state/sqlite/inspect_file.h"

namespace cc::node {
namespace {

constexpr std::chrono::milliseconds kFirstRetry = std::chrono::seconds(30);
constexpr std::chrono::milliseconds kLastRetry = std::chrono::minutes(15);
constexpr std::chrono::milliseconds kListEvery = std::chrono::minutes(15);

std::string in_environment(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

// Reads the environment variables that the programs of each provider use.
Result<std::string> credentials_in_environment(std::string_view type) {
  if (type == "s3") {
    return std::string(trim(fmt::format("{} {} {}", in_environment("AWS_ACCESS_KEY_ID"),
                                        in_environment("AWS_SECRET_ACCESS_KEY"), in_environment("AWS_SESSION_TOKEN"))));
  }
  if (type == "azure") return in_environment("AZURE_STORAGE_CONNECTION_STRING");
  const std::string file = type == "gcs" ? in_environment("GOOGLE_APPLICATION_CREDENTIALS") : "";
  if (file.empty()) return std::string();
  return read_file(file);
}

struct OutrankingCopy {
  std::string timeline{};  // empty: there is none
  Wall restored{};         // by the clock of the copy
};

// The cluster of the latest backup, if that was restored from `own`.
OutrankingCopy outranking_copy_in(const std::vector<backup::StoredBackup>& all, const state::Timeline& own) {
  const backup::StoredBackup* const latest = backup::latest_of(all);
  if (latest == nullptr) return {};
  const state::Timeline& its = latest->manifest->contents.timeline;
  const auto original = std::ranges::find(its.earlier, own.id, &state::Timeline::Earlier::id);
  if (original == its.earlier.end()) return {};
  return {.timeline = its.id, .restored = original->ended};
}

}  // namespace

Result<std::shared_ptr<backup::Storage>> open_storage(const Settings& settings, const Clock& clock,
                                                      const std::stop_token& stop) {
  const auto& from = settings.backup;
  backup::StorageOptions options{.type = from.type,
                                 .path = from.path,
                                 .endpoint = from.endpoint,
                                 .region = from.region,
                                 .addressing = from.addressing,
                                 .credentials = from.credentials,
                                 .ca_file = from.ca_file,
                                 .timeout = from.timeout};
  if (from.type == "local" && from.path.empty()) options.path = (settings.data_dir / "backups").string();
  if (options.credentials.empty()) {
    TRY(options.credentials, credentials_in_environment(from.type));
  }
  return backup::open_storage(options, clock, stop);
}

Result<backup::File> find_backup(const Settings& settings, const std::string& name, const Clock& clock,
                                 const std::stop_token& stop) {
  std::error_code error;
  const bool is_file = std::filesystem::exists(name, error);
  if (is_file) return backup::file_at(name);
  TRY(auto storage, open_storage(settings, clock, stop));
  std::string_view rest = name;
  if (const std::string above = storage->where(""); rest.starts_with(above)) rest.remove_prefix(above.size());
  if (rest.contains('/')) return backup::file_at(name);
  std::string in_storage(rest);
  if (!rest.ends_with(backup::kEnding)) in_storage += backup::kEnding;
  return backup::File{std::move(storage), std::move(in_storage)};
}

Result<std::vector<backup::StoredBackup>> own_backups(const std::shared_ptr<backup::Storage>& storage,
                                                      const std::string& key, const Path& state, Wall now) {
  TRY(auto all, backup::list(storage, key, now));
  TRY(const state::Timeline own, state::timeline_in(state));
  backup::leave_out_others(all, own);
  return all;
}

backup::Retention retention_of(const Settings& settings) {
  return {.max_backups = settings.backup.max_backups, .max_age = settings.backup.max_age};
}

backup::Age age_by(const Path& state) {
  auto ages = state::read_cluster_clock(state);
  if (!ages) kBackupLog.warn("cannot determine the age of backups: none is deleted by age", {{"reason", ages.error()}});
  return [ages = std::move(ages).value_or(state::ClusterClock())](Revision revision) { return ages.age_of(revision); };
}

ScheduledBackups::ScheduledBackups(const Settings& settings, const Path& state, const Clock& clock)
    : settings_(settings),
      state_(state),
      clock_(clock),
      lister_([this](const std::stop_token& stop) { list_regularly(stop); }) {}

// A backup in a local folder is known only to the node that has made it, which may no longer be the leader.
void ScheduledBackups::list_regularly(const std::stop_token& stop) {
  const auto storage = open_storage(settings_, clock_, stop);
  if (!storage) return;  // run() logs it
  while (!stop.stop_requested())
    interruptible_sleep(look(*storage) ? kListEvery : kFirstRetry, stop);
}

ScheduledBackups::Status ScheduledBackups::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

// Lists the backups and sets the status from the newest verified one, also after a start. Ignores backups with a time
// in the future, which were made while the clock was ahead: they would delay the next backup and the alert for
// missing backups.
Result<std::vector<backup::StoredBackup>> ScheduledBackups::look(const Storage& storage) {
  const std::uint64_t number = ++looks_begun_;
  const Wall now = clock_.wall();
  TRY(auto all, backup::list(storage, settings_.security.encryption_key, now));
  TRY(const state::Timeline own, state::timeline_in(state_));
  OutrankingCopy copy = outranking_copy_in(all, own);
  // Until its first backup, a restored cluster is protected by those from before the restore.
  std::erase_if(all, [&](const backup::StoredBackup& each) {
    return each.manifest && !backup::is_in_history_of(own, *each.manifest);
  });
  const auto newest = [&](auto time_of) {
    std::optional<Wall> last;
    for (const backup::StoredBackup& each : all) {
      if (const std::optional<Wall> time = each.good() ? time_of(each) : std::nullopt; time <= now)
        last = std::max(last, time);
    }
    return last;
  };
  const auto best = std::ranges::find_if(all, &backup::StoredBackup::good);
  const std::lock_guard lock(mutex_);
  if (number >= look_in_status_) {  // otherwise the other thread has a newer list
    look_in_status_ = number;
    status_.success = newest([](const backup::StoredBackup& each) { return std::optional(each.manifest->time); });
    status_.verified = newest([](const backup::StoredBackup& each) { return each.verified; });
    status_.bytes = best != all.end() ? best->bytes : 0;
    outranking_copy_ = std::move(copy.timeline);
    copy_restored_ = copy.restored;
  }
  backup::leave_out_others(all, own);
  return all;
}

// Only a backup from after the restore shows that the copy has not replaced this cluster. If the clock of the copy is
// ahead, earlier ones would not show it, and would only make the retention delete older ones.
bool ScheduledBackups::must_answer_copy() {
  const std::lock_guard lock(mutex_);
  if (outranking_copy_.empty()) return false;
  if (std::exchange(reported_copy_, outranking_copy_) != outranking_copy_) {
    kBackupLog.warn("a copy of this cluster makes backups in the same storage; give it another backup.storage.path",
                    {{"timeline", reported_copy_}});
  }
  return clock_.wall() > copy_restored_;
}

// A failed trial restore is logged and repeated with the next backup.
void ScheduledBackups::trial_restore_if_due(const std::vector<backup::StoredBackup>& all, const std::stop_token& stop) {
  const auto every = settings_.backup.restored_every;
  const auto newest = std::ranges::find_if(all, &backup::StoredBackup::good);
  const Wall now = clock_.wall();
  const auto is_recent = [&](const backup::StoredBackup& each) {
    return each.restored && *each.restored <= now && *each.restored + every > now;
  };
  if (every.count() == 0 || newest == all.end() || std::ranges::any_of(all, is_recent)) return;
  auto done = trial_restore(settings_, newest->file, settings_.temp_dir, clock_, {}, stop);
  if (stop.stop_requested()) return;  // the next leader repeats it
  Result<> noted;
  if (done) noted = backup::note_restored(newest->file, clock_.wall());
  if (!done || !noted) {
    kBackupLog.error("trial restore of a backup failed",
                     {{"file", newest->file.where()}, {"reason", done ? noted.error() : done.error()}});
    const std::lock_guard lock(mutex_);
    ++status_.failures;
    status_.restore_failure = clock_.wall();
    return;
  }
  kBackupLog.info("trial restore of a backup succeeded", {{"file", newest->file.where()}});
}

// A failure to delete old files does not make the new backup fail. It is retried after the next backup.
void ScheduledBackups::tidy(const Storage& storage, const std::stop_token& stop) {
  if (const auto tidied = backup::tidy(*storage); !tidied)
    kBackupLog.warn("cannot delete the files of interrupted backups", {{"reason", tidied.error()}});
  const auto all = look(storage);
  if (!all) return kBackupLog.warn("cannot list the backups", {{"reason", all.error()}});
  trial_restore_if_due(*all, stop);
  if (stop.stop_requested()) return;
  for (const backup::StoredBackup& old : backup::to_remove(*all, retention_of(settings_), age_by(state_))) {
    if (const auto removed = backup::remove(old); !removed) {
      kBackupLog.warn("cannot delete an old backup", {{"reason", removed.error()}});
    } else {
      kBackupLog.info("deleted an old backup", {{"file", old.file.where()}});
    }
  }
}

// A user may have verified the backup since its verification failed here.
void ScheduledBackups::remove_unless_verified(const Storage& storage, const std::string& name) {
  const auto all = look(storage);
  if (!all) return kBackupLog.warn("cannot list the backups", {{"reason", all.error()}});
  const auto old = std::ranges::find_if(*all, [&](const backup::StoredBackup& each) { return each.file.name == name; });
  if (old == all->end() || old->verified) return;
  if (const auto removed = backup::remove(*old); !removed)
    kBackupLog.warn("cannot delete a backup that was not verified", {{"reason", removed.error()}});
}

Result<> ScheduledBackups::make(const Storage& storage, const std::stop_token& stop) {
  const Mono began = clock_.now();
  const std::string& key = settings_.security.encryption_key;
  const auto create = [&]() -> Result<backup::Created> {
    TRY(const backup::Source source, source_of(settings_, state_, clock_, stop));
    return backup::create(source, storage, key, clock_.wall());  // releases the snapshot of the archive afterwards
  };
  TRY(const backup::Created made, create());
  // Otherwise each retry would leave a backup, until the disk is full.
  if (const std::string before = std::exchange(unverified_, made.file.name); !before.empty())
    remove_unless_verified(storage, before);
  if (const auto& of = made.manifest.history; of && !of->error.empty())
    kBackupLog.warn("cannot read the position of the archive for a backup", {{"reason", of->error}});
  TRYV(verify_backup(settings_, made.file, key, settings_.temp_dir, clock_, {}, stop));
  TRYV(backup::note_verified(made.file, clock_.wall()));
  unverified_.clear();
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(clock_.now() - began);
  kBackupLog.info("created and verified a backup", {{"file", made.file.where()},
                                                    {"revision", made.manifest.contents.position.revision},
                                                    {"bytes", made.bytes},
                                                    {"took_ms", took.count()}});
  {
    const std::lock_guard lock(mutex_);
    status_.took = took;
    ++status_.successes;
  }
  return {};
}

void ScheduledBackups::run(const std::stop_token& stop) {
  const auto cron = backup::Cron::parse(settings_.backup.cron);
  if (!cron) return kBackupLog.error("scheduled backups are disabled: invalid schedule", {{"reason", cron.error()}});
  const auto storage = open_storage(settings_, clock_, stop);
  if (!storage)
    return kBackupLog.error("scheduled backups are disabled: cannot open the storage", {{"reason", storage.error()}});
  if (const Path key = key_kept_here_alone(settings_); !key.empty()) {
    kBackupLog.warn("the encryption key of the backups exists only on this machine: store a copy of it elsewhere",
                    {{"key_file", key.string()}});
  }
  Wall since = clock_.wall();  // without backups the first one is made at the next scheduled time, not at each start
  std::chrono::milliseconds retry = kFirstRetry;
  if (const auto found = look(*storage); found && status().success) since = *status().success;
  Mono next_answer = clock_.now();  // if the list after a backup fails, the copy still seems to outrank it
  const auto is_answer_due = [&] { return must_answer_copy() && clock_.now() >= next_answer; };
  while (!stop.stop_requested()) {
    if (const auto due = sleep_until_due(*cron, since, clock_, stop, is_answer_due); !due)
      return kBackupLog.error("scheduled backups are disabled: the schedule has no next time",
                              {{"reason", due.error()}});
    if (stop.stop_requested()) return;
    const Wall now = clock_.wall();
    {
      const std::lock_guard lock(mutex_);
      status_.attempt = now;
    }
    if (const auto made = make(*storage, stop); !made) {
      if (stop.stop_requested()) return;
      kBackupLog.error("a backup failed and will be retried",
                       {{"reason", made.error()}, {"after_s", retry.count() / 1000}});
      {
        const std::lock_guard lock(mutex_);
        ++status_.failures;
      }
      // The delay ends at the next scheduled time at the latest. The next iteration reports an error of the schedule.
      const Mono retry_at = clock_.now() + retry;
      static_cast<void>(sleep_until_due(*cron, clock_.wall(), clock_, stop, [&] { return clock_.now() >= retry_at; }));
      retry = std::min(2 * retry, kLastRetry);
      continue;
    }
    retry = kFirstRetry;
    next_answer = clock_.now() + kListEvery;
    tidy(*storage, stop);
    since = clock_.wall();
    if (const auto next = cron->next(now); next && *next <= since)
      kBackupLog.warn("skipped a backup that was due while another was running", {{"due", format_time(*next)}});
  }
}

}  // namespace cc::node
