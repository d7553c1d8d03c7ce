#include "store/state/index/postings.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <utility>

#include <boost/dynamic_bitset.hpp>
#include <fmt/format.h>
#include <google/protobuf/io/coded_stream.h>
#include <sqlite3.h>

#include "base/check.h"
#include "store/state/sqlite/database.h"

namespace cc::state {
namespace {

// A term, followed by the offset of an entry's ID from the first ID of its segment.
using Posting = std::uint64_t;
constexpr unsigned kOffsetBits = 16;
constexpr std::uint64_t kMaxEntryOffset = (1u << kOffsetBits) - 1;
// Building a segment of this size takes some tens of milliseconds, and 16 MiB.
constexpr std::size_t kFullSegmentPostings = 1'000'000;
// A longer row would need an overflow page.
constexpr std::size_t kPostingRowBytes = 900;

// A least-significant-digit radix sort. It is stable, so the entries of a term stay in order.
void sort_by_term(std::vector<Posting>& postings) {
  constexpr unsigned kDigitBits = 11;
  std::vector<Posting> sorted(postings.size());
  for (unsigned shift = kOffsetBits; shift < kOffsetBits + kTermBits; shift += kDigitBits) {
    std::array<std::uint32_t, 1u << kDigitBits> starts{};
    for (const Posting posting : postings)
      ++starts[(posting >> shift) % starts.size()];
    std::uint32_t total = 0;
    for (std::uint32_t& start : starts)
      total += std::exchange(start, total);
    for (const Posting posting : postings)
      sorted[starts[(posting >> shift) % starts.size()]++] = posting;
    postings.swap(sorted);
  }
}

// A row is a sequence of varints, each the difference of a posting from the one before it.
void decode_postings(std::string_view row, std::vector<Posting>& postings) {
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(row.data()),
                                               static_cast<int>(row.size()));
  for (std::uint64_t posting = 0, delta = 0; input.ReadVarint64(&delta);)
    postings.push_back(posting += delta);
}

void insert_postings(Database& index, std::string_view prefix, std::int64_t segment,
                     std::span<const Posting> postings) {
  constexpr std::size_t kMaxVarintBytes = 10;
  SQLite::Statement insert = index.prepare(fmt::format("INSERT INTO {}postings VALUES ({}, ?, ?)", prefix, segment));
  std::array<std::uint8_t, kPostingRowBytes + kMaxVarintBytes> row{};
  for (auto next = postings.begin(); next != postings.end();) {
    std::uint8_t* end = row.data();
    Posting last = 0;
    for (; next != postings.end() && end < row.data() + kPostingRowBytes; last = *next++)
      end = google::protobuf::io::CodedOutputStream::WriteVarint64ToArray(*next - last, end);
    const RowCursor reset_after(insert);
    insert.bind(1, static_cast<std::int64_t>(last));
    insert.bindNoCopy(2, row.data(), static_cast<int>(end - row.data()));
    insert.exec();
  }
}

// Deletes the segment, and returns its postings.
std::vector<Posting> take_postings(Database& index, std::string_view prefix, std::int64_t segment) {
  std::vector<Posting> postings;
  SQLite::Statement select =
      index.prepare(fmt::format("SELECT deltas FROM {}postings WHERE segment = {} ORDER BY last", prefix, segment));
  for (RowCursor rows(select); rows.next();)
    decode_postings(rows.get_string_view(0), postings);
  index.execute_script(fmt::format(
      "DELETE FROM {0}postings WHERE segment = {1}; DELETE FROM {0}segments WHERE id = {1}", prefix, segment));
  return postings;
}

// Sets the bits of the entries that have any of the terms. Reads no row twice.
void mark_entries(Database& index, std::int64_t segment, const TermClause& clause, boost::dynamic_bitset<>& entries) {
  std::vector<Posting> row;
  for (const TermRange& terms : clause) {
    const Posting last = terms.last << kOffsetBits | kMaxEntryOffset;
    for (Posting next = terms.first << kOffsetBits; next <= last; next = row.back() + 1) {
      if (row.empty() || row.back() < next) {
        RowCursor rows =
            index.query("SELECT deltas FROM postings WHERE segment = ? AND last >= ? ORDER BY last", segment, next);
        if (!rows.next()) return;
        row.clear();
        decode_postings(rows.get_string_view(0), row);
        if (row.empty() || row.back() < next) throw SQLite::Exception("postings are missing", SQLITE_CORRUPT);
      }
      for (auto it = std::ranges::lower_bound(row, next); it != row.end() && *it <= last; ++it)
        entries.set(*it & kMaxEntryOffset);
    }
  }
}

}  // namespace

void create_posting_tables(Database& index, std::string_view table_prefix) {
  index.execute_script(
      fmt::format("CREATE TABLE {0}segments (id INTEGER PRIMARY KEY, list, first_id, size, UNIQUE (list, first_id));"
                  "CREATE TABLE {0}postings (segment, last, deltas, PRIMARY KEY (segment, last)) WITHOUT ROWID",
                  table_prefix));
}

bool SegmentBuilder::has_room_for(std::uint64_t entry_id) const {
  return postings_.empty() || (postings_.size() < kFullSegmentPostings && entry_id - first_id_ <= kMaxEntryOffset);
}

void SegmentBuilder::add(std::uint64_t entry_id, std::span<const Term> terms) {
  if (postings_.empty()) first_id_ = entry_id;
  CHECK(entry_id >= last_id_ && entry_id - first_id_ <= kMaxEntryOffset, entry_id, first_id_, last_id_);
  last_id_ = entry_id;
  // Pages that are never touched cost nothing, whereas growing would touch each twice.
  if (postings_.size() >= kFullSegmentPostings / 32)
    postings_.reserve(kFullSegmentPostings + kFullSegmentPostings / 32);
  const auto added = postings_.insert(postings_.end(), terms.begin(), terms.end());
  for (Posting& posting : std::span(added, terms.size()))
    posting = posting << kOffsetBits | (entry_id - first_id_);
}

void SegmentBuilder::write(Database& index, std::string_view table_prefix, IndexedTable table) && {
  if (postings_.empty()) return;
  sort_by_term(postings_);
  postings_.erase(std::ranges::unique(postings_).begin(), postings_.end());
  SQLite::Statement previous =
      index.prepare(fmt::format("SELECT id, first_id, size FROM {}segments WHERE list = {} ORDER BY first_id DESC",
                                table_prefix, std::to_underlying(table)));
  for (;;) {
    RowCursor rows(previous);
    if (!rows.next()) break;
    const std::uint64_t first_id = rows.get_uint(1), size = rows.get_uint(2);
    if (size > 2 * postings_.size() || size + postings_.size() > kFullSegmentPostings ||
        last_id_ - first_id > kMaxEntryOffset)
      break;
    for (Posting& posting : postings_)
      posting += first_id_ - first_id;
    first_id_ = first_id;
    const std::vector<Posting> older = take_postings(index, table_prefix, rows.get_int(0));
    std::vector<Posting> merged(older.size() + postings_.size());
    std::ranges::merge(older, postings_, merged.begin());
    postings_ = std::move(merged);
  }
  index.execute_script(fmt::format("INSERT INTO {}segments VALUES (NULL, {}, {}, {})", table_prefix,
                                   std::to_underlying(table), first_id_, postings_.size()));
  insert_postings(index, table_prefix, sqlite3_last_insert_rowid(index.handle()), postings_);
}

std::optional<SegmentMatches> search_segment(Database& index, IndexedTable table, std::uint64_t entry_id,
                                             const IndexQuery& query) {
  CHECK(!query.empty());
  RowCursor segment =
      index.query("SELECT id, first_id FROM segments WHERE list = ? AND first_id <= ? ORDER BY first_id DESC",
                  std::to_underlying(table), entry_id);
  if (!segment.next()) return std::nullopt;
  SegmentMatches matches{.first_id = segment.get_uint(1), .ids = {}};
  boost::dynamic_bitset<> found;
  for (const TermClause& clause : query) {
    boost::dynamic_bitset<> entries(kMaxEntryOffset + 1);
    mark_entries(index, segment.get_int(0), clause, entries);
    if (!found.empty()) entries &= found;
    if (entries.none()) return matches;
    found = std::move(entries);
  }
  for (std::size_t offset = found.find_first(); offset < found.size(); offset = found.find_next(offset))
    matches.ids.push_back(matches.first_id + offset);
  return matches;
}

}  // namespace cc::state
