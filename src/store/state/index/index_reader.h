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

Path index_file_of(const Path& state_file);

// What an index has of a state.
struct IndexPosition {
  ListPositions until{};  // it has the entries up to these numbers
  // The newest audit record of the state at that time. A state without it has another history, or less of it: after a
  // restore, or a power failure.
  std::uint64_t witness = 0, witness_hash = 0;

  // Those that the state has now.
  static IndexPosition newest_of(Database& state);
  bool is_of(Database& state) const;
};

// Thrown in place of an error of the index's file. The query must be repeated without the index.
struct IndexFailure {};

class IndexReader {
 public:
  IndexReader() = default;  // without an index: each entry is a candidate
  // Both are in a read transaction, and outlive it. Nothing must have been read in that of `state` yet: it must not be
  // older than the index.
  IndexReader(Database& index, Database& state);

  // All newer entries are candidates.
  std::uint64_t indexed_until(IndexedList list) const { return until_[std::to_underlying(list)]; }

  struct Selection {
    IndexedList list;
    std::string query{};                       // terms.h
    std::optional<Wall> from{}, to{};          // from <= time < to
    std::uint64_t after = 0, before = kNoEnd;  // numbers, both exclusive
  };
  static constexpr std::uint64_t kNoEnd = row_of_entry(IndexedList::audit, 0);
  // Calls `each` for ranges of candidates, newest first, until it returns false. Their ends are inclusive, and their
  // numbers may have gaps. `each` must not use this object.
  void find(const Selection& selection, const std::function<bool(std::uint64_t first, std::uint64_t last)>& each) const;

 private:
  Database* index_ = nullptr;
  ListPositions until_{};
};

}  // namespace cc::state
