// Tracks which users and access keys have changed, so that a node reloads only those. Triggers on the writing
// connection record every changed row, so no handler can forget to. They write to a temporary table, which is not part
// of the file but is rolled back with the transaction.
#pragma once

#include "store/state/sqlite/database.h"
#include "store/state/state.h"

namespace cc::state {

// Installs the triggers. Call it once per connection. Initially everything counts as changed.
void install_identity_change_triggers(Database& database);
// See State::take_identity_update().
Result<IdentityUpdate> take_identity_changes(Database& database, bool force_full_reload);

}  // namespace cc::state
