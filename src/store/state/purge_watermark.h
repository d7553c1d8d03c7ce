// Deleted configs that the state no longer has, because their deletion is older than the setting history.age. Whoever
// knows the configs only as they were before the latest of these deletions cannot catch up by the changes since.
#pragma once

#include <cstdint>
#include <string>

#include "base/clock.h"
#include "model/types.h"

namespace cc::state {

class Database;

// The latest forgotten deletion; zeros if there is none.
struct PurgeWatermark {
  std::uint64_t release_id = 0;  // id of its tombstone
  Revision revision = 0;
  Timestamp deleted_at{};
};
PurgeWatermark read_purge_watermark(Database& database);
void advance_purge_watermark(Database& database, const PurgeWatermark& watermark);

// A condition for the row `c` of config, and its latest release `r`. That a config was secret also hides its draft, and
// its contents in change requests.
#define CC_CAN_PURGE_CONFIG                                               \
  "c.deleted AND NOT EXISTS (SELECT 1 FROM draft WHERE key = c.key) AND " \
  "NOT (r.secret AND EXISTS (SELECT 1 FROM change_content WHERE key = c.key))"

// A condition for a row of change_request. The latest one stays, so that its number is not used again.
#define CC_CAN_PURGE_REQUEST \
  "status IN ('published', 'withdrawn') AND number < (SELECT max(number) FROM change_request)"

struct PurgedConfig {
  std::string address;
  Revision revision = 0;  // of its tombstone
};

}  // namespace cc::state
