// Turns a backup into a cluster's current state in a way that clients notice. Revisions continue above all earlier
// ones, release numbers are not reused, and every difference from what clients have seen becomes a new release, which
// wakes their watchers. Only contents go back: access, rules, secrecy and the audit log are those of the present
// (present.h), if it is known.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "store/state/purge_watermark.h"
#include "store/state/state.h"

namespace cc::state {

// How far revisions and IDs jump when the changes since the backup are unknown. No client has seen numbers that far
// ahead, except after an earlier restore of the same backup.
inline constexpr std::uint64_t kRestoreSequenceGap = 1'000'000'000;

// The result of comparing a backup with a later state of the same cluster.
struct ChangesSinceBackup {
  std::string cluster_id;
  Revision backup_revision = 0;
  Timestamp compared_at{};
  // The position and the latest IDs of the later state.
  LogIndex applied_index = 0;
  Revision revision = 0;
  std::uint64_t last_release_id = 0, last_audit_id = 0;
  ChangeNumber last_change_number = 0;
  ReleaseNumber release_number_floor = 0;  // set by an earlier restore; new release numbers are higher
  struct ConfigChange {
    std::string address;
    ReleaseNumber release_number = 0;
    bool deleted = false;
    std::string author;
    Timestamp time{};
    bool only_overlay_changed = false;  // its release is the same, but clients may have seen other changes in progress
  };
  std::vector<ConfigChange> config_changes;  // the configs that a restore republishes, sorted by address
  // Counts the configs that were published or deleted since the backup.
  std::size_t changed_config_count() const;
  struct NonConfigChange {
    std::string action, target, actor;
    Timestamp time{};
  };
  std::vector<NonConfigChange> non_config_changes;  // other changes: users, environments, drafts, …; oldest first
  std::string present;                              // see export_present()
  std::string wrapped_keyring;                      // see store/encryption/keyring.h; empty if there is none
  // Set if the later state has purged deletions made after the backup. They are missing from `config_changes`, so the
  // restore republishes every config.
  PurgeWatermark purge_watermark{};
  // The name of the backup that was compared in place of a node's state, if any. Clients may have seen more than that.
  std::string later_backup{};
};

// Compares the later state in `state_file`, whose node may be running, with a backup. Fails with conflict if they
// belong to different clusters or the backup is newer.
Result<ChangesSinceBackup> compute_changes_since_backup(const Path& state_file, const AppliedPosition& backup_position,
                                                        Timestamp now);

// A content of the present that has encrypted values.
struct ContentWithSecrets {
  ConfigFormat format = ConfigFormat::text;
  std::string content;
  bool is_published = false;
};

struct RestoreOptions {
  // The changes that clients may have seen.
  enum class PostBackupChanges {
    none,             // the state stays unchanged
    known,            // exactly those in `known_changes`
    unknown,          // all configs are published again, with much higher numbers
    partially_known,  // `known_changes` and maybe more; like `unknown`, but their present is kept
  };
  PostBackupChanges post_backup_changes = PostBackupChanges::unknown;
  ChangesSinceBackup known_changes = {};
  std::string backup_name;  // appears in release comments and audit records
  Timestamp backup_time{};
  // The position of the state being replaced, if any. The new log starts above it, even if the replaced log started
  // from this same backup.
  AppliedPosition pre_restore_position = {};
  // Encrypts the content of a config that has become secret, with the latest key of the later state. It must be
  // deterministic. Required if that state has a keyring.
  std::function<std::string(std::string_view address, std::string_view content)> encrypt = {};
  // Returns a content with the secrets of its config encrypted, or nullopt if it has none in clear text. It must be
  // deterministic too.
  using Conceal = std::function<std::optional<std::string>(ConfigFormat format, const std::string& content)>;
  // Learns the secrets of a config from the contents that it has in the present.
  std::function<Conceal(const ConfigAddress& address, std::span<const ContentWithSecrets> contents)> learn_secrets = {};
  bool discards_new_access = false;  // see new_access.h
};

struct RestoreOutcome {
  AppliedPosition position;                // above every entry of the old log
  std::vector<AuditRecord> adjustments{};  // what was hidden again, closed again or discarded, oldest first
  bool has_new_administrator = false;      // see discard_new_access()
};

// Rewrites the backup in `state_file`, which must not be open, as the initial state of a new log and a new timeline
// (timeline.h). The result is deterministic, so each node can restore on its own.
//
// If clients may have seen later changes, this also ends all sessions, cancels pending publishes and pauses the steps
// of changes.
//
// Fails with conflict if `known_changes` was computed for another backup, or if the replaced state has changes that
// `post_backup_changes` does not cover. Their revisions would be reused, so clients would keep lost contents and miss
// later ones. Also fails with conflict unless Present::includes_backup().
Result<RestoreOutcome> restore_state(const Path& state_file, const RestoreOptions& options);

}  // namespace cc::state
