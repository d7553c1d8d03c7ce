// Finds candidates in the index, for one query of the state.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "base/clock.h"
#include "base/system/file.h"
#include "store/state/index/terms.h"

namespace cc::state {

class Database;

Path search_index_path(const Path& state_file);

// Describes how much of a state the index covers.
struct SearchIndexPosition {
  LastIdsByTable last_ids{};  // entries up to these IDs are indexed
  // Identifies the state's latest audit record at the time of indexing. A state without this record has a different or
  // shorter history, as after a restore or a power failure.
  std::uint64_t head_audit_id = 0, head_audit_hash = 0;

  // Returns the position of a fully caught-up index.
  static SearchIndexPosition read_latest(Database& state_db);
  // Returns true if the state contains the anchor record.
  bool is_consistent_with(Database& state_db) const;
};

// Thrown when the index file cannot be read. The caller must retry the query without the index.
struct SearchIndexReadError {};

// Not thread-safe. Ignores an index of another format or history, so it never misses a candidate.
class SearchIndexReader {
 public:
  SearchIndexReader() = default;  // no index, so every entry is a candidate
  // Both connections must be in a read transaction and outlive the reader. `state_db` must not have read anything yet:
  // its first read fixes its snapshot, which must not be older than the index.
  SearchIndexReader(Database& index_db, Database& state_db);

  // Entries after this ID are not indexed, so all of them are candidates.
  std::uint64_t last_indexed_id(IndexedTable table) const { return last_ids_[std::to_underlying(table)]; }

  struct CandidateFilter {
    IndexedTable table;
    IndexQuery query{};
    std::optional<Timestamp> since{}, until{};            // since <= time < until
    std::uint64_t after_id = 0, before_id = kMaxEntryId;  // both exclusive
  };
  static constexpr std::uint64_t kMaxEntryId = std::uint64_t{1} << 56;
  // Calls `visitor` with inclusive ranges of candidate IDs, latest first, until it returns false. Not every ID in a
  // range exists. `visitor` must not use this object.
  void for_each_candidate_range(const CandidateFilter& filter,
                                const std::function<bool(std::uint64_t first, std::uint64_t last)>& visitor) const;

 private:
  Database* index_ = nullptr;
  LastIdsByTable last_ids_{};
};

}  // namespace cc::state
