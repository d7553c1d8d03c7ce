// The terms under which the index has an entry, and the queries that find it. A query finds each entry that its filter
// selects, and can find others.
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

// Raise it with each change of the terms or of the tables: nodes then build their index again.
inline constexpr std::uint64_t kIndexFormatVersion = 1;

// The entries of a list have numbers that only grow.
enum class IndexedList : unsigned char {
  releases,  // by release.id; only those that were published when they were indexed
  audit,     // by id
  changes,   // by revision
};
inline constexpr std::size_t kIndexedListCount = 3;
using LastIdsByList = std::array<std::uint64_t, kIndexedListCount>;  // by list

// The row of an entry in the table of terms.
constexpr std::uint64_t index_row_id(IndexedList list, std::uint64_t entry_id) {
  return std::uint64_t{std::to_underlying(list)} << 56 | entry_id;
}
// The index knows the oldest and the latest time of so many consecutive numbers.
inline constexpr std::uint64_t kIndexEntriesPerTimeSpan = 256;

// Terms are separated by blanks. Queries are expressions of FTS5; "" finds all.

// `content`: nothing for a secret config.
std::string build_config_index_terms(std::string_view address, std::optional<std::string_view> content);
std::string build_secret_index_query(const ScopeSet& scopes);
// For the configs that have each of `search_texts` in their key or content, in upper or lower case.
std::string build_config_index_query(const ScopeSet& scopes, std::span<const std::string> search_texts);

std::string build_audit_index_terms(const AuditRecord& record);
std::string build_audit_index_query(const AuditFilter& filter);

std::string build_change_index_terms(std::string_view environment, std::string_view application,
                                     std::string_view author);
std::string build_change_index_query(const ScopeSet& scopes, std::string_view author);

}  // namespace cc::state
