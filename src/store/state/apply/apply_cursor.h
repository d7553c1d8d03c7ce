// The cursor for applying commands: data in memory that the next command needs. It is kept between transactions, and
// read from the file again after a rollback.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "store/state/apply/change_rules.h"
#include "store/state/apply/idempotency_keys.h"
#include "store/state/apply/latest_releases.h"
#include "store/state/feed/archive_progress.h"
#include "store/state/sqlite/database.h"
#include "store/state/state.h"

namespace cc::state {

ArchiveProgress read_archive_progress(Database& database);

// The first and the last number of rows that are numbered without gaps; first > last if there are none.
struct RowNumbers {
  std::uint64_t first = 1, last = 0;
  std::uint64_t count() const { return last + 1 - first; }
};

// Numbers up to these may have been used before a restore, so new ones are higher.
struct NumberFloors {
  Version version = 0;
  std::uint64_t change_request = 0, release = 0;
};

// The rows of the table `attempt` that share one limit.
struct AttemptRows {
  std::map<std::string, RowNumbers> by_actor;  // only actors that have rows
  std::uint64_t count = 0;
};

struct ApplyCursor {
  Position position;
  std::string timeline;       // Timeline::id
  std::uint64_t keyring = 0;  // number of the keyring; 0: there is none, and nothing is encrypted
  Revision schemas = 0;       // revision of the newest schema; 0: there is none
  ArchiveProgress archived;
  NumberFloors floors;
  std::uint64_t last_release = 0;  // ids
  std::uint64_t last_audit = 0;
  RowNumbers changes_audited, anonymous_audited;
  AttemptRows accesses_audited, attempts_audited;  // logins and reveals; the other rows
  bool audit_has_grown = false;                    // since delete_oldest_audited_changes()
  IdempotencyKeys idempotency_keys;
  LatestReleaseCache configs;
  AllChangeRules change_rules;
  Changes changes;             // changes since State::take_changes()
  std::set<std::string> gray;  // keys of configs in gray_history
};

Position read_position(Database& database);
void write_position(Database& database, const Position& position);
ApplyCursor read_cursor(Database& database);
// Reads accesses_audited and attempts_audited.
void read_attempt_rows(Database& database, ApplyCursor& cursor);
// Reads only the members that are needed to check a command, not the counters for writing.
ApplyCursor read_cursor_for_checks(Database& database);

}  // namespace cc::state
