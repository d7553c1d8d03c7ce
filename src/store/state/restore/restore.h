// Makes an old state the state of a cluster again, in a way that clients notice. The revision continues above all
// earlier ones, versions are not reused, and all differences from what clients have seen become new releases. So each
// watcher is notified and gets the differences. Access that has ended since stays ended: access_snapshot.h.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "store/state/purge_watermark.h"
#include "store/state/restore/access_snapshot.h"
#include "store/state/state.h"

namespace cc::state {

// What a restore skips if it does not know the later changes. No client has seen numbers in this distance, except
// after an earlier restore of the same backup.
inline constexpr std::uint64_t kRestoreSequenceGap = 1'000'000'000;

// The changes in a later state of the same cluster, compared with an earlier state.
struct ChangesSinceBackup {
  std::string cluster_id;
  Revision backup_revision = 0;  // revision of the earlier state
  Timestamp compared_at{};       // time of the comparison
  // Of the later state: the last applied log entry, its revision, and the ids of its latest rows.
  LogIndex applied_index = 0;
  Revision revision = 0;
  std::uint64_t last_release_id = 0, last_audit_id = 0;
  std::uint64_t last_change_request_number = 0;
  ReleaseNumber release_number_floor = 0;  // of an earlier restore: new versions are higher
  struct ConfigChange {
    std::string address;
    ReleaseNumber release_number = 0;
    bool deleted = false;
    std::string author;
    Timestamp time{};
    bool gray_only = false;  // its release is the same, but clients may have seen other gray releases
  };
  std::vector<ConfigChange> config_changes;  // what a restore publishes again, by key
  // The number of those that were published or deleted since then.
  std::size_t changed_config_count() const;
  struct NonConfigChange {
    std::string action, target, actor;
    Timestamp time{};
  };
  std::vector<NonConfigChange> non_config_changes;  // other changes: users, environments, drafts, …; oldest first
  AccessSnapshot access_snapshot;
  // Set if the later state has forgotten deletions since then. `config_changes` lacks them, so a restore publishes all
  // again.
  PurgeWatermark purge_watermark{};
};

// `state_file`: the later state; its node may be running. conflict if the two belong to different clusters, or if
// `backup_position` is newer.
Result<ChangesSinceBackup> compute_changes_since_backup(const Path& state_file, const AppliedPosition& backup_position,
                                                        Timestamp now);

struct RestoreOptions {
  // The changes that clients may have seen.
  enum class LaterChanges {
    none,             // the state stays unchanged
    known,            // the changes in `known`
    unknown,          // all configs are published again, with much higher numbers
    partially_known,  // the changes in `known_changes`, and perhaps more: as `unknown`, but access stays ended
  };
  LaterChanges later_changes = LaterChanges::unknown;
  ChangesSinceBackup known_changes = {};
  std::string backup_name;  // name of the restored backup, for releases and the audit record
  Timestamp backup_time{};  // time of the backup
  // Position of the state that is replaced; empty if there is none. The new log begins above it, also when the replaced
  // log had begun with this backup.
  AppliedPosition replaced_position = {};
};
// Converts the state in `state_file`, which must not be open, to one with which a new log begins: its position is the
// beginning of that log, above every entry of the old one, and it begins a timeline (timeline.h). The same result on
// all nodes for the same input. Ends all sessions, cancels scheduled publishes and pauses the steps of gray releases
// when clients may have seen something newer. With a comparison, see also restrict_access_to_snapshot(). conflict when
// `since` belongs to another state, or when the replaced state has changes that `later_changes` does not include: their
// revisions would be used again, so clients would keep lost contents and miss later ones.
Result<AppliedPosition> restore_state(const Path& state_file, const RestoreOptions& options);

}  // namespace cc::state
