// Finds out which users and access keys have changed, so that a node reloads only these. Triggers of the writing
// connection note each row that any statement changes: no command can forget it. The notes are not in the file, and a
// rollback undoes them.
#pragma once

#include "store/state/sqlite/database.h"
#include "store/state/state.h"

namespace cc::state {

// Call it once for a connection. At first, everything counts as changed.
void track_identity_changes(Database& database);
// See State::take_identity_update().
Result<IdentityUpdate> take_identity_changes(Database& database, bool force_full);

}  // namespace cc::state
