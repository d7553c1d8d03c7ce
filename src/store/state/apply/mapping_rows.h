// The mappings of names, as stored in the state.
#pragma once

#include "model/name_mappings.h"

namespace cc::state {

class Database;

NameMappings load_mappings(Database& database);

}  // namespace cc::state
