// Builds the terms under which entries are indexed, and the queries that find them. A query may have false positives,
// but never misses an entry that its filter selects.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "model/audit_filter.h"
#include "model/scopes.h"
#include "model/types.h"

namespace cc::state {

// Increment this whenever the terms or the tables change. Nodes then rebuild their index.
inline constexpr std::uint64_t kSearchIndexFormatVersion = 5;

// The kinds of indexed entries. IDs only increase within each kind.
enum class IndexedTable : unsigned char {
  releases,  // by release.id; only those that were published when they were indexed
  audit,     // by id
  changes,   // by state revision; a change leaves stale entries behind when that moves forward
};
inline constexpr std::size_t kIndexedTableCount = 3;
using LastIdsByTable = std::array<std::uint64_t, kIndexedTableCount>;  // indexed by IndexedTable

// The index stores the oldest and the latest time for each span of this many consecutive IDs.
inline constexpr std::uint64_t kEntriesPerTimeIndexBlock = 256;

// A hash of a part of a word, or of an attribute such as the author.
using Term = std::uint64_t;
inline constexpr unsigned kTermBits = 33;
using Terms = std::vector<Term>;  // in any order, and possibly repeated

struct TermRange {
  Term first = 0, last = 0;  // inclusive
  auto operator<=>(const TermRange&) const = default;
};
// Matches the entries that have any of these terms. The ranges are sorted, and do not overlap.
using TermClause = std::vector<TermRange>;
// Matches the entries that match all clauses, so an empty query matches everything.
using IndexQuery = std::vector<TermClause>;

// Pass nullopt as the `content` of a secret config.
Terms build_config_index_terms(std::string_view address, std::optional<std::string_view> content);
// Matches the secret configs in `scopes`.
IndexQuery build_secret_config_index_query(const ScopeSet& scopes);
// Matches the configs whose address or content contains all `search_texts`, ignoring case.
IndexQuery build_config_index_query(const ScopeSet& scopes, std::span<const std::string> search_texts);

Terms build_audit_index_terms(const AuditRecord& record);
IndexQuery build_audit_index_query(const AuditFilter& filter);

Terms build_change_index_terms(std::string_view environment, std::string_view application, std::string_view author);
IndexQuery build_change_index_query(const ScopeSet& scopes, std::string_view author);

}  // namespace cc::state
