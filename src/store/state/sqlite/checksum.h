// A checksum of the replicated content of a state, to compare nodes.
#pragma once

#include <string>

#include "store/state/sqlite/database.h"

namespace cc::state {

// Returns the hex SHA-256 of all rows of all tables in primary key order. Excludes what is not replicated
// (store/state/README.md): columns named `message`, and the reason and values of stored outcomes. Contents are hashed
// uncompressed. A transaction must be open, so that all tables are read at the same commit.
// During a rolling upgrade, the result is that of the previous release, so that all nodes can be compared.
std::string compute_state_checksum(Database& database);

}  // namespace cc::state
