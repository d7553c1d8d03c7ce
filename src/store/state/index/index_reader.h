// Finds candidates in the index, for one query of the state.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/system/file.h"
#include "store/state/index/terms.h"

namespace cc::state {

class Database;

Path index_file_path(const Path& state_file);

// What an index has of a state.
struct IndexPosition {
  LastIdsByList last_ids{};  // it has the entries up to these numbers
  // The latest audit record of the state at that time. A state without it has another history, or less of it: after a
  // restore, or a power failure.
  std::uint64_t anchor_audit_id = 0, anchor_hash = 0;

  // Those that the state has now.
  static IndexPosition read_latest(Database& state_db);
  bool matches_history(Database& state_db) const;
};

// Thrown in place of an error of the index's file. The query must be repeated without the index.
struct IndexReadError {};

class IndexReader {
 public:
  IndexReader() = default;  // without an index: each entry is a candidate
  // Both are in a read transaction, and outlive it. Nothing must have been read in that of `state_db` yet: it must not
  // be older than the index.
  IndexReader(Database& index_db, Database& state_db);

  // All newer entries are candidates.
  std::uint64_t last_indexed_id(IndexedList list) const { return last_ids_[std::to_underlying(list)]; }

  struct CandidateFilter {
    IndexedList list;
    std::string fts_query{};                              // terms.h
    std::optional<Timestamp> since{}, until{};            // from <= time < to
    std::uint64_t after_id = 0, before_id = kMaxEntryId;  // numbers, both exclusive
  };
  static constexpr std::uint64_t kMaxEntryId = index_row_id(IndexedList::audit, 0);
  // Calls `visitor` for ranges of candidates, latest first, until it returns false. Their ends are inclusive, and their
  // numbers may have gaps. `visitor` must not use this object.
  void for_each_candidate_range(const CandidateFilter& filter,
                                const std::function<bool(std::uint64_t first, std::uint64_t last)>& visitor) const;

 private:
  Database* index_ = nullptr;
  LastIdsByList last_ids_{};
};

}  // namespace cc::state
