// Builds the terms under which entries are indexed, and the queries that find them. A query may have false positives,
// but never misses an entry that its filter selects.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "model/audit_filter.h"
#include "model/scopes.h"
#include "model/types.h"

namespace cc::state {

// Increment this whenever the terms or the tables change. Nodes then rebuild their index.
inline constexpr std::uint64_t kSearchIndexFormatVersion = 3;

// The kinds of indexed entries. IDs only increase within each kind.
enum class IndexedTable : unsigned char {
  releases,  // by release.id; only those that were published when they were indexed
  audit,     // by id
  changes,   // by state revision; a change leaves stale entries behind when that moves forward
};
inline constexpr std::size_t kIndexedTableCount = 3;
using LastIdsByTable = std::array<std::uint64_t, kIndexedTableCount>;  // indexed by IndexedTable

// Returns the entry's rowid in the table `terms`.
constexpr std::uint64_t index_row_id(IndexedTable table, std::uint64_t entry_id) {
  return std::uint64_t{std::to_underlying(table)} << 56 | entry_id;
}
// The index stores the oldest and the latest time for each span of this many consecutive IDs.
inline constexpr std::uint64_t kEntriesPerTimeIndexBlock = 256;

// Terms are separated by spaces. Queries are SQLite FTS5 expressions, and "" matches everything.

// Pass nullopt as the `content` of a secret config.
std::string build_config_index_terms(std::string_view address, std::optional<std::string_view> content);
// Matches the secret configs in `scopes`.
std::string build_secret_config_index_query(const ScopeSet& scopes);
// Matches the configs whose address or content contains all `search_texts`, ignoring case.
std::string build_config_index_query(const ScopeSet& scopes, std::span<const std::string> search_texts);

std::string build_audit_index_terms(const AuditRecord& record);
std::string build_audit_index_query(const AuditFilter& filter);

std::string build_change_index_terms(std::string_view environment, std::string_view application,
                                     std::string_view author);
std::string build_change_index_query(const ScopeSet& scopes, std::string_view author);

}  // namespace cc::state
