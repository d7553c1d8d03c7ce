// JSON Schemas for published configs, as stored in the state.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/shared_sorted_list.h"
#include "model/types.h"

namespace cc::state {

class Database;

struct Schema {
  std::string pattern;  // pattern of config addresses: documents/search/address_pattern.h
  std::string content, author;
  Revision revision = 0;
  Timestamp time{};
};

struct SchemaSet {
  SharedSortedList<Schema, &Schema::pattern> items{};
  Revision latest_revision = 0;                                             // the highest revision; 0: no schemas
  std::multimap<std::string_view, const Schema*> schemas_by_application{};  // "*" for each pattern with a * there

  // Those whose pattern matches the key, by pattern.
  std::vector<const Schema*> find_matching(const ConfigAddress& address) const;
};

// Limits for each application, because each node has all schemas in memory. The patterns for several count as one more.
inline constexpr std::uint64_t kMaxSchemasPerApplication = 1000;
inline constexpr std::uint64_t kMaxSchemaBytesPerApplication = 16u << 20;  // total size in bytes

// Reads only those that `previous` does not have.
SchemaSet load_schemas(Database& database, const SchemaSet& previous);
Revision read_latest_schema_revision(Database& database);

}  // namespace cc::state
