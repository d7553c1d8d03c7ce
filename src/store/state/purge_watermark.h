// Tracks the deleted configs that were purged because their deletion is older than the setting history.age. A reader
// whose position is before the watermark cannot catch up incrementally, because it would miss deletions.
#pragma once

#include <cstdint>
#include <string>

#include "base/clock.h"
#include "model/types.h"

namespace cc::state {

class Database;

// The latest deletion that was purged. All members are zero if there is none.
struct PurgeWatermark {
  std::uint64_t release_id = 0;  // id of its tombstone
  Revision revision = 0;
  Timestamp deleted_at{};
};
PurgeWatermark read_purge_watermark(Database& database);
// Raises each stored member to that of `watermark`. Never lowers one.
void advance_purge_watermark(Database& database, const PurgeWatermark& watermark);

// An SQL condition on a `config` row `c` and its latest release `r`. The tombstone records whether the config was
// secret, which also hides its draft, its unpublished edits and the comments on them, so it must outlive them. An
// active change relies on it in any case.
#define CC_CAN_PURGE_CONFIG                                                                                            \
  "c.deleted AND NOT EXISTS (SELECT 1 FROM draft WHERE key = c.key) AND NOT EXISTS (SELECT 1 FROM change_edit e "      \
  "CROSS JOIN change ON change.number = e.change WHERE e.key = c.key AND (active OR r.secret AND (e.content NOT NULL " \
  "OR EXISTS (SELECT 1 FROM change_event WHERE change = e.change AND key = c.key))))"

// An SQL condition on a `change` row. A change with releases is purged with the last of them. The latest change is kept
// so that its number is not reused. The archive gets the edits of a stopped one with the audit records of its revision.
#define CC_CAN_PURGE_CHANGE                                                                                     \
  "first_release = 0 AND NOT active AND number < (SELECT max(number) FROM change) AND (start_revision = 0 OR "  \
  "state_revision < ifnull((SELECT revision FROM audit WHERE id > (SELECT audit FROM archived WHERE used) AND " \
  "revision <> 0 ORDER BY id LIMIT 1), state_revision + 1))"

struct PurgedConfig {
  std::string address;
  Revision revision = 0;  // of its tombstone
};

}  // namespace cc::state
