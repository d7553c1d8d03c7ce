// Reads the name mappings stored in the state.
#pragma once

#include "model/name_mappings.h"

namespace cc::state {

class Database;

struct NameMappingChange {
  Revision revision = 0;
  Timestamp changed_at{};
  NameMappingEntry previous_mapping{};  // its target is empty if there was none
};

NameMappings load_name_mappings(Database& database);

}  // namespace cc::state
