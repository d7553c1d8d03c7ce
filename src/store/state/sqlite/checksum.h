// A checksum of the replicated content of a state, to compare nodes.
#pragma once

#include <string>

#include "store/state/sqlite/database.h"

namespace cc::state {

// SHA-256, hex, over all rows of all tables in order of their keys. Columns named `message` and the messages of stored
// outcomes are left out: they are not replicated (store/state/README.md). Compressed contents count as
// what they contain.
// requires: a transaction is open
std::string compute_state_checksum(Database& database);

}  // namespace cc::state
