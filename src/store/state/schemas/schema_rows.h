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
  std::string address_pattern;  // pattern of config addresses: documents/search/address_pattern.h
  std::string content, author;
  Revision revision = 0;
  Timestamp updated_at{};
};

struct SchemaSet {
  SharedSortedList<Schema, &Schema::address_pattern> items{};
  Revision latest_revision = 0;  // 0 if there are no schemas
  // Points into `items`. Patterns with a wildcard in their application part are stored under "*".
  std::multimap<std::string_view, const Schema*> schemas_by_application{};

  // Returns the schemas that apply to `address`, sorted by pattern. The pointers are valid as long as this set.
  std::vector<const Schema*> find_matching(const ConfigAddress& address) const;
};

// Schemas are limited because every node keeps all of them in memory. Patterns that span applications share one extra
// quota.
inline constexpr std::uint64_t kMaxSchemasPerTeam = 1000;
inline constexpr std::uint64_t kMaxSchemaBytesPerTeam = 16u << 20;

// Returns all schemas, reading only those that are new or changed since `previous`.
SchemaSet load_schemas(Database& database, const SchemaSet& previous);
Revision read_latest_schema_revision(Database& database);

}  // namespace cc::state
