// The part of the migration sql/state/0004_changes.sql that SQL cannot do. The result depends only on the rows, so it
// is equal on all nodes.
//
// * A change request becomes one change for each application. The first keeps its number.
// * The running gray releases that change together become a change in progress, which selects the same instances. If
//   they have the contents of an open request, they are that request's change.
// * The contents that gray releases had until they were abandoned or replaced become stopped changes.
// * The releases that one revision made in one application become a published change.
#pragma once

#include <cstdint>

#include "store/state/sqlite/database.h"

namespace cc::state {

inline constexpr std::int64_t kChangesSchemaVersion = 4;

// Converts the old tables and drops them. REQUIRES: It runs in the transaction of that migration, after its SQL.
void convert_to_changes(Database& db);

// The overlays of the converted changes are derived by the code that applies commands, which needs the latest schema.
// That is a step of its own, which is repeated if it was interrupted. It does not use a revision.
bool lacks_overlays(Database& db);
void build_missing_overlays(Database& db);

}  // namespace cc::state
