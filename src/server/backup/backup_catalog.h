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
  File file;
  std::uint64_t bytes = 0;
  std::optional<Manifest> manifest;  // nothing if it is unreadable; then `error` has the reason
  std::string error;
  bool foreign = false;          // unreadable but not damaged: it has another key or another format
  std::optional<Wall> verified;  // time of the last successful verification of every row
  std::optional<Wall> restored;  // time of the last successful trial restore
  bool good() const { return manifest.has_value() && verified.has_value(); }
};

// Lists all files with the name of a backup; empty if the storage was never used. The newest come first: those with
// the highest revision, since clocks may be wrong. With the same revision, those with a time after `now` come last.
// Unreadable ones are at the end. Fails if the storage does not respond.
Result<std::vector<StoredBackup>> list(const std::shared_ptr<Storage>& storage, std::string_view key,
                                       Wall now = Wall::max());

// Whether the backup is of `timeline`, or of one that it descends from and older than the restore that ended that one.
// A backup that an original makes after a copy was restored from it is not in the history of the copy.
bool is_in_history_of(const state::Timeline& timeline, const Manifest& backup);

// The backup that has all readable ones in its history, with the highest revision of its timeline. Null if there is
// none: then several timelines have gone on side by side. `all`: from list().
const StoredBackup* latest_of(const std::vector<StoredBackup>& all);

// Removes the readable backups of other timelines from the list, so that they are neither counted nor deleted. Also
// those of earlier ones: a cluster cannot know whether it has replaced its original, or is a copy of it.
void leave_out_others(std::vector<StoredBackup>& all, const state::Timeline& own);

// Records in a file beside the backup that every row was verified, or also that a trial restore succeeded. not_found
// if the backup does not exist.
Result<> note_verified(const File& file, Wall now);
Result<> note_restored(const File& file, Wall now);

// Downloads the file to `to`, which must not exist. After an error there is no file `to`. Returns its size.
Result<std::uint64_t> download(const File& file, const Path& to, const Progress& progress = {});

struct Retention {
  std::size_t max_backups = 7;
  std::chrono::milliseconds max_age{};
};
// How long there has been a revision newer than the given one.
using Age = std::function<std::chrono::milliseconds(Revision)>;
// Selects the backups to delete from `all`, which must be ordered from the newest. Keeps at most max_backups. Of the
// backups older than max_age it keeps only the newest, so that a restore to that time is possible. Only verified
// backups count, and the newest of them is always kept. An unverified backup is kept as long as a verified one would
// be. A damaged one is deleted if there is a newer verified one.
std::vector<StoredBackup> to_remove(const std::vector<StoredBackup>& all, const Retention& retention, const Age& age);

// Also deletes the records of its verification.
Result<> remove(const StoredBackup& backup);

// Deletes the remains of uploads that were interrupted long ago, and records of backups that no longer exist.
Result<> tidy(Storage& storage);

}  // namespace cc::backup
