#include "store/state/index/search_index_reader.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>
#include <sqlite3.h>

#include "base/crypto/crypto.h"
#include "store/state/index/postings.h"
#include "store/state/sqlite/database.h"
#include "store/state/tables/audit_columns.h"

namespace cc::state {
namespace {

std::uint64_t hash_anchor_record(Database& state_db, std::uint64_t id) {
  RowCursor rows = state_db.query(CC_ALL_AUDITS("id = ?1"), id);
  if (!rows.next()) return 0;
  const AuditRecord record = kAuditTable.read(rows);
  return crc32(fmt::format("{} {} {} {}", to_unix_ms(record.time), record.request_id, record.action, record.target));
}

auto translate_index_errors(const auto& read) {
  try {
    return read();
  } catch (const SQLite::Exception& failure) {
    if (failure.getErrorCode() == SQLITE_INTERRUPT) throw;
    throw SearchIndexReadError{};
  }
}

struct NumberRange {
  std::uint64_t first = 0, last = 0;
};

// The parts of `bounds` that have entries of the selected times, latest first.
std::vector<NumberRange> filter_ranges_by_time(Database& index, const SearchIndexReader::CandidateFilter& filter,
                                               NumberRange bounds) {
  if (!filter.since && !filter.until) return {bounds};
  std::vector<NumberRange> ranges;
  RowCursor rows = index.query(
      "SELECT span FROM spans WHERE list = ? AND span BETWEEN ? AND ? AND newest >= ? AND oldest < ? ORDER BY span "
      "DESC",
      std::to_underlying(filter.table), bounds.first / kEntriesPerTimeIndexBlock,
      bounds.last / kEntriesPerTimeIndexBlock, to_unix_ms(filter.since.value_or(Timestamp::min())),
      to_unix_ms(filter.until.value_or(Timestamp::max())));
  while (rows.next()) {
    const std::uint64_t begin = rows.get_uint(0) * kEntriesPerTimeIndexBlock;
    const NumberRange span{std::max(begin, bounds.first), std::min(begin + kEntriesPerTimeIndexBlock - 1, bounds.last)};
    if (ranges.empty() || ranges.back().first != span.last + 1) ranges.push_back(span);
    ranges.back().first = span.first;
  }
  return ranges;
}

}  // namespace

Path search_index_path(const Path& state_file) {
  return state_file.parent_path() / "index.db";
}

SearchIndexPosition SearchIndexPosition::read_latest(Database& state_db) {
  const std::uint64_t audit =
      std::max(state_db.query_uint("SELECT max(id) FROM audit"), state_db.query_uint("SELECT max(id) FROM attempt"));
  return {.last_ids = {state_db.query_uint("SELECT max(id) FROM release"), audit,
                       state_db.query_uint("SELECT revision FROM position")},
          .head_audit_id = audit,
          .head_audit_hash = hash_anchor_record(state_db, audit)};
}

bool SearchIndexPosition::is_consistent_with(Database& state_db) const {
  return hash_anchor_record(state_db, head_audit_id) == head_audit_hash;
}

SearchIndexReader::SearchIndexReader(Database& index_db, Database& state_db) {
  const SearchIndexPosition position = translate_index_errors([&] {
    RowCursor rows =
        index_db.query("SELECT release, audit, revision, witness, witness_hash FROM position WHERE format = ?",
                       kSearchIndexFormatVersion);
    if (!rows.next()) return SearchIndexPosition{};
    return SearchIndexPosition{
        {rows.get_uint(0), rows.get_uint(1), rows.get_uint(2)}, rows.get_uint(3), rows.get_uint(4)};
  });
  if (!position.is_consistent_with(state_db)) return;
  index_ = &index_db;
  last_ids_ = position.last_ids;
}

void SearchIndexReader::for_each_candidate_range(
    const CandidateFilter& filter, const std::function<bool(std::uint64_t first, std::uint64_t last)>& visitor) const {
  const std::uint64_t before = std::min(filter.before_id, kMaxEntryId), last_indexed = last_indexed_id(filter.table);
  if (before == 0 || filter.after_id >= before - 1) return;
  if (before - 1 > last_indexed && !visitor(std::max(last_indexed, filter.after_id) + 1, before - 1)) return;
  if (filter.after_id >= last_indexed) return;
  const NumberRange indexed{filter.after_id + 1, std::min(last_indexed, before - 1)};
  std::optional<SegmentMatches> segment = SegmentMatches{.first_id = kMaxEntryId, .ids = {}};
  for (const NumberRange range :
       translate_index_errors([&] { return filter_ranges_by_time(*index_, filter, indexed); })) {
    if (filter.query.empty()) {
      if (!visitor(range.first, range.last)) return;
      continue;
    }
    for (std::uint64_t last = range.last; last >= range.first; last = segment->first_id - 1) {
      if (last < segment->first_id)
        segment = translate_index_errors([&] { return search_segment(*index_, filter.table, last, filter.query); });
      if (!segment) return;
      for (auto& ids = segment->ids; !ids.empty() && ids.back() >= range.first; ids.pop_back()) {
        if (ids.back() <= last && !visitor(ids.back(), ids.back())) return;
      }
    }
  }
}

}  // namespace cc::state
