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
// secret, which also hides its draft and its contents in change requests, so it must outlive them.
#define CC_CAN_PURGE_CONFIG                                               \
  "c.deleted AND NOT EXISTS (SELECT 1 FROM draft WHERE key = c.key) AND " \
  "NOT (r.secret AND EXISTS (SELECT 1 FROM change_content WHERE key = c.key))"

// An SQL condition on a `change_request` row. The latest request is kept so that its number is not reused.
#define CC_CAN_PURGE_REQUEST \
  "status IN ('published', 'withdrawn') AND number < (SELECT max(number) FROM change_request)"

struct PurgedConfig {
  std::string address;
  Revision revision = 0;  // of its tombstone
};

}  // namespace cc::state
