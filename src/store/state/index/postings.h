// Stores which entries have which terms: an inverted index in immutable segments, built by sorting (Zobel and Moffat,
// "Inverted files for text search engines", 2006, section 5).
//
// A segment covers consecutive entries of one table. Its postings are sorted, delta-encoded and split into rows, so a
// query reads one row of each segment for a rare term. All functions block, and throw SQLite::Exception.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "store/state/index/terms.h"

namespace cc::state {

class Database;

// Creates the tables `segments` and `postings`. Only those without a prefix are searched.
void create_posting_tables(Database& index, std::string_view table_prefix);

// Collects the postings of a new segment. Not thread-safe.
class SegmentBuilder {
 public:
  // Returns false if the entry must wait for the next segment. An empty segment takes any entry.
  bool has_room_for(std::uint64_t entry_id) const;
  // REQUIRES: `entry_id` is that of the last call, or it is higher and has_room_for() it.
  void add(std::uint64_t entry_id, std::span<const Term> terms);

  // Stores the segment, unless it is empty. It absorbs the preceding segments that are not much larger, so their number
  // stays logarithmic until they are full.
  // REQUIRES: all stored entries of `table` have lower IDs.
  void write(Database& index, std::string_view table_prefix, IndexedTable table) &&;

 private:
  std::uint64_t first_id_ = 0, last_id_ = 0;
  std::vector<std::uint64_t> postings_;
};

struct SegmentMatches {
  std::uint64_t first_id = 0;      // of the segment
  std::vector<std::uint64_t> ids;  // ascending
};
// Searches the last segment that starts at or before `entry_id`. Returns nullopt if there is none.
// REQUIRES: `query` is not empty.
std::optional<SegmentMatches> search_segment(Database& index, IndexedTable table, std::uint64_t entry_id,
                                             const IndexQuery& query);

}  // namespace cc::state
