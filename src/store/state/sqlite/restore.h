// Makes an old state the state of a cluster again, in a way that clients notice. The revision continues above all
// earlier ones, versions are not reused, and all differences from what clients have seen become new releases. So each
// watcher is notified and gets the differences. Access that has ended since stays ended: later_access.h.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "base/system/file.h"
#include "store/state/forgotten.h"
#include "store/state/sqlite/later_access.h"
#include "store/state/state.h"

namespace cc::state {

// What a restore skips if it does not know the later changes. No client has seen numbers in this distance, except
// after an earlier restore of the same backup.
inline constexpr std::uint64_t kFarAbove = 1'000'000'000;

// The changes in a later state of the same cluster, compared with an earlier state.
struct ChangesSince {
  std::string cluster_id;
  Revision from = 0;  // revision of the earlier state
  Wall found{};       // time of the comparison
  // Of the later state: the last applied log entry, its revision, and the ids of its newest rows.
  Index applied = 0;
  Revision revision = 0;
  std::uint64_t last_release = 0, last_audit = 0;
  std::uint64_t last_change_request = 0;
  Version version_floor = 0;  // of an earlier restore: new versions are higher
  struct Config {
    std::string key;
    Version version = 0;
    bool deleted = false;
    std::string author;
    Wall time{};
    bool only_gray = false;  // its release is the same, but clients may have seen other gray releases
  };
  std::vector<Config> configs;  // what a restore publishes again, by key
  // The number of those that were published or deleted since then.
  std::size_t changed_configs() const;
  struct Other {
    std::string action, target, actor;
    Wall time{};
  };
  std::vector<Other> others;  // other changes: users, environments, drafts, …; oldest first
  LaterAccess access;
  // Set if the later state has forgotten deletions since then. `configs` lacks them, so a restore publishes all again.
  Forgotten forgotten{};
};

// `file`: the later state; its node may be running. conflict if the two belong to different clusters, or if `earlier`
// is newer.
Result<ChangesSince> changed_since(const Path& file, const Position& earlier, Wall now);

struct RestoreOptions {
  // The changes that clients may have seen.
  enum class Seen {
    nothing_newer,  // the state stays unchanged
    since,          // the changes in `since`
    unknown,        // all configs are published again, with much higher numbers
    at_least,       // the changes in `since`, and perhaps more: as `unknown`, but access stays ended
  };
  Seen seen = Seen::unknown;
  ChangesSince since = {};
  std::string what;  // name of the restored backup, for releases and the audit record
  Wall made{};       // time of the backup
  // Position of the state that is replaced; empty if there is none. The new log begins above it, also when the replaced
  // log had begun with this backup.
  Position replaced = {};
};
// Converts the state in `file`, which must not be open, to one with which a new log begins: its position is the
// beginning of that log, above every entry of the old one, and it begins a timeline (timeline.h). The same result on
// all nodes for the same input. Ends all sessions, cancels scheduled publishes and pauses the steps of gray releases
// when clients may have seen something newer. With a comparison, see also limit_access_to(). conflict when `since`
// belongs to another state, or when the replaced state has changes that `seen` does not include: their revisions would
// be used again, so clients would keep lost contents and miss later ones.
Result<Position> restore_state(const Path& file, const RestoreOptions& how);

}  // namespace cc::state
