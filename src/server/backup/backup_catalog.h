// The backups in a storage: their list, which of them were verified, and which may be deleted by the retention
// settings.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "server/backup/backup.h"
#include "server/backup/manifest.h"
#include "server/backup/storage.h"

namespace cc::backup {

struct StoredBackup {
  StorageFileRef file;
  std::uint64_t size_bytes = 0;
  std::optional<Manifest> manifest;  // nullopt if unreadable; see `read_error`
  std::string read_error;
  bool is_incompatible = false;                // unreadable but not corrupt: it has another key or another format
  std::optional<Timestamp> verified_at;        // time of the last successful verification of every row
  std::optional<Timestamp> restore_tested_at;  // time of the last successful trial restore
  bool is_verified() const { return manifest.has_value() && verified_at.has_value(); }
};

// Lists all files with the name of a backup; empty if the storage was never used. The latest come first: those with
// the highest revision, since clocks may be wrong. With the same revision, those with a time after `now` come last.
// Unreadable ones are at the end. Fails if the storage does not respond.
Result<std::vector<StoredBackup>> list_backups(const std::shared_ptr<Storage>& storage, std::string_view encryption_key,
                                               Timestamp now = Timestamp::max());

// Returns true if the backup belongs to `timeline`, or to an ancestor and predates the restore that branched from it.
// So backups that a cluster makes after a clone was restored from it are not in the clone's history.
bool is_in_timeline_history(const state::Timeline& timeline, const Manifest& manifest);

// Returns the backup that has all readable ones in its history and the highest revision of its timeline. Returns null
// if there is none because timelines have diverged. `backups` must come from list_backups().
const StoredBackup* find_latest_backup(const std::vector<StoredBackup>& backups);

// Removes the readable backups of other timelines, so that they are neither counted nor deleted. This includes
// ancestors, because a cluster cannot know whether it replaced the original or is a clone of it.
void filter_by_timeline(std::vector<StoredBackup>& backups, const state::Timeline& timeline);

// These record a full verification or a successful trial restore in a file next to the backup. They fail with not_found
// if the backup does not exist.
Result<> mark_verified(const StorageFileRef& file, Timestamp now);
Result<> mark_restore_tested(const StorageFileRef& file, Timestamp now);

// Downloads the file to `destination`, which must not exist. After an error there is no file `destination`. Returns its
// size.
Result<std::uint64_t> download_backup(const StorageFileRef& file, const Path& destination,
                                      const ProgressCallback& on_progress = {});

struct RetentionPolicy {
  std::size_t max_backups = 7;
  std::chrono::milliseconds max_age{};
};
// Returns how long ago the given revision was superseded.
using RevisionAgeFn = std::function<std::chrono::milliseconds(Revision)>;
// Selects the backups to delete from `backups`, which must be ordered from the latest. Keeps at most max_backups. Of
// the backups older than max_age it keeps only the latest, so that a restore to that time is possible. Only verified
// backups count, and the latest of them is always kept. An unverified backup is kept as long as a verified one would
// be. A corrupt one is deleted if there is a newer verified one. The latest backup with the archive is kept for as long
// as the newer ones could not read the archive.
std::vector<StoredBackup> select_expired_backups(const std::vector<StoredBackup>& backups,
                                                 const RetentionPolicy& retention,
                                                 const RevisionAgeFn& get_revision_age);

// Also deletes the records of its verification.
Result<> remove_backup(const StoredBackup& backup);

// Deletes the remains of uploads that were interrupted long ago, and records of backups that no longer exist.
Result<> remove_orphaned_files(Storage& storage);

}  // namespace cc::backup
