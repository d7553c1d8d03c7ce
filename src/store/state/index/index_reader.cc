#include "store/state/index/index_reader.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>
#include <sqlite3.h>

#include "base/crypto/crypto.h"
#include "store/state/tables/audit_columns.h"
#include "store/state/sqlite/database.h"

namespace cc::state {
namespace {

std::uint64_t hash_anchor_record(Database& state, std::uint64_t id) {
  Rows rows = state.query(CC_ALL_AUDITS("id = ?1"), id);
  if (!rows.next()) return 0;
  const AuditRecord record = kAuditTable.read(rows);
  return crc32(fmt::format("{} {} {} {}", to_unix_ms(record.time), record.request_id, record.action, record.target));
}

auto translate_index_errors(const auto& read) {
  try {
    return read();
  } catch (const SQLite::Exception& failure) {
    if (failure.getErrorCode() == SQLITE_INTERRUPT) throw;
    throw IndexReadError{};
  }
}

struct NumberRange {
  std::uint64_t first = 0, last = 0;
};

// The parts of `bounds` that have entries of the selected times, newest first.
std::vector<NumberRange> filter_ranges_by_time(Database& index, const IndexReader::Selection& selection, NumberRange bounds) {
  if (!selection.from && !selection.to) return {bounds};
  std::vector<NumberRange> ranges;
  Rows rows = index.query(
      "SELECT span FROM spans WHERE list = ? AND span BETWEEN ? AND ? AND newest >= ? AND oldest < ? ORDER BY span "
      "DESC",
      std::to_underlying(selection.list), bounds.first / kEntriesPerSpan, bounds.last / kEntriesPerSpan,
      to_unix_ms(selection.from.value_or(Timestamp::min())), to_unix_ms(selection.to.value_or(Timestamp::max())));
  while (rows.next()) {
    const std::uint64_t begin = rows.get_uint(0) * kEntriesPerSpan;
    const NumberRange span{std::max(begin, bounds.first), std::min(begin + kEntriesPerSpan - 1, bounds.last)};
    if (ranges.empty() || ranges.back().first != span.last + 1) ranges.push_back(span);
    ranges.back().first = span.first;
  }
  return ranges;
}

}  // namespace

Path index_file_path(const Path& state_file) {
  return state_file.parent_path() / "index.db";
}

IndexPosition IndexPosition::read_latest(Database& state) {
  const std::uint64_t audit =
      std::max(state.query_uint("SELECT max(id) FROM audit"), state.query_uint("SELECT max(id) FROM attempt"));
  return {.last_ids = {state.query_uint("SELECT max(id) FROM release"), audit, state.query_uint("SELECT revision FROM position")},
          .anchor_audit_id = audit,
          .anchor_hash = hash_anchor_record(state, audit)};
}

bool IndexPosition::matches(Database& state) const {
  return hash_anchor_record(state, anchor_audit_id) == anchor_hash;
}

IndexReader::IndexReader(Database& index, Database& state) {
  const IndexPosition position = translate_index_errors([&] {
    Rows rows = index.query("SELECT release, audit, revision, witness, witness_hash FROM position WHERE format = ?",
                            kIndexFormat);
    if (!rows.next()) return IndexPosition{};
    return IndexPosition{{rows.get_uint(0), rows.get_uint(1), rows.get_uint(2)}, rows.get_uint(3), rows.get_uint(4)};
  });
  if (!position.matches(state)) return;
  index_ = &index;
  last_ids_ = position.last_ids;
}

void IndexReader::for_each_candidate_range(const Selection& selection,
                       const std::function<bool(std::uint64_t first, std::uint64_t last)>& visitor) const {
  const std::uint64_t before = std::min(selection.before_id, kMaxEntryId), last_indexed = last_indexed_id(selection.list);
  if (before == 0 || selection.after_id >= before - 1) return;
  if (before - 1 > last_indexed && !visitor(std::max(last_indexed, selection.after_id) + 1, before - 1)) return;
  if (selection.after_id >= last_indexed) return;
  const NumberRange indexed{selection.after_id + 1, std::min(last_indexed, before - 1)};
  const std::uint64_t base = entry_row_id(selection.list, 0);
  for (const NumberRange range : translate_index_errors([&] { return filter_ranges_by_time(*index_, selection, indexed); })) {
    if (selection.query.empty()) {
      if (!visitor(range.first, range.last)) return;
      continue;
    }
    Rows rows = translate_index_errors([&] {
      return index_->query("SELECT rowid FROM terms WHERE terms MATCH ? AND rowid BETWEEN ? AND ? ORDER BY rowid DESC",
                           selection.query, base + range.first, base + range.last);
    });
    while (translate_index_errors([&] { return rows.next(); })) {
      const std::uint64_t number = rows.get_uint(0) - base;
      if (!visitor(number, number)) return;
    }
  }
}

}  // namespace cc::state
