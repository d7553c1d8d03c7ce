// Reads the name mappings stored in the state.
#pragma once

#include "model/name_mappings.h"

namespace cc::state {

class Database;

struct MappingChange {
  Revision revision = 0;
  Timestamp changed_at{};
  Mapping previous_mapping{};  // its target is empty if there was none
};

NameMappings load_mappings(Database& database);

}  // namespace cc::state
