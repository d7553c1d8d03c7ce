// The counters and caches that applying commands keeps in memory. They persist across transactions, and are reloaded
// from the file after a rollback.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "store/state/apply/audit_quotas.h"
#include "store/state/apply/idempotency_store.h"
#include "store/state/apply/latest_release_cache.h"
#include "store/state/changes/policy_cache.h"
#include "store/state/feed/archive_progress.h"
#include "store/state/sqlite/database.h"
#include "store/state/state.h"

namespace cc::state {

ArchiveProgress read_archive_progress(Database& database);

// Numbers up to these may have been used before a restore, so new ones must be higher.
struct SequenceFloors {
  ReleaseNumber release_number = 0;
  std::uint64_t change_number = 0, release_id = 0;
};

// Not thread-safe. The log thread owns the node's instance; a dry run loads its own.
struct ApplyState {
  AppliedPosition position;
  std::string timeline_id;               // Timeline::id
  std::uint64_t keyring_generation = 0;  // 0 if there is no keyring, and so nothing is encrypted
  std::string keyring_key_ids;           // keyring_key_ids() of the keyring
  Revision schema_revision = 0;          // revision of the latest schema, or 0
  ArchiveProgress archive_progress;
  SequenceFloors sequence_floors;
  std::uint64_t last_release_id = 0;
  ChangeNumber last_change_number = 0;
  std::uint64_t last_audit_id = 0;
  AuditQuotas audit_quotas;
  IdempotencyStore idempotency_store;
  LatestReleaseCache latest_releases;
  PolicyCache policies;
  ChangeSet pending_changes;                     // changes since State::take_changes()
  std::set<std::string> addresses_with_overlay;  // the configs that have a row in `overlay`
};

AppliedPosition read_applied_position(Database& database);
void write_applied_position(Database& database, const AppliedPosition& position);
ApplyState read_apply_state(Database& database);
// Reads only the members that are needed to check a command, not the counters for writing.
ApplyState read_dry_run_apply_state(Database& database);

}  // namespace cc::state
