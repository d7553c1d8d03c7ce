// Tracks which users, access keys, teams and applications have changed, so that a node reads only those. Triggers on
// the writing connection record every changed row, so no handler can forget to. They write to a temporary table, which
// is not part of the file but is rolled back with the transaction.
#pragma once

#include <vector>

#include "store/state/sqlite/database.h"
#include "store/state/state.h"

namespace cc::state {

// Installs the triggers. Call it once per connection. Initially everything counts as changed.
void install_identity_change_triggers(Database& database);

// Reads what the triggers have recorded. An edit of one team or application needs a full IdentityUpdate, so this keeps
// a copy of them all. Replace it after a rollback, which may have undone what it has read. Not thread-safe.
class IdentityChanges {
 public:
  // See State::take_identity_update().
  Result<IdentityUpdate> take(Database& database, bool force_full_reload);

 private:
  bool is_loaded_ = false;
  // Both are sorted by name.
  std::vector<Application> applications_;
  std::vector<Team> teams_;
};

}  // namespace cc::state
