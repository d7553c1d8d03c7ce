#include "store/state/index/index_reader.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>
#include <sqlite3.h>

#include "base/crypto/crypto.h"
#include "store/state/queries/read_audit.h"
#include "store/state/sqlite/database.h"

namespace cc::state {
namespace {

std::uint64_t hash_of_witness(Database& state, std::uint64_t id) {
  Rows rows = state.query(CC_ALL_AUDITS("id = ?1"), id);
  if (!rows.next()) return 0;
  const AuditRecord record = kAuditTable.read(rows);
  return crc32(fmt::format("{} {} {} {}", milliseconds(record.time), record.request_id, record.action, record.target));
}

auto reading_index(const auto& read) {
  try {
    return read();
  } catch (const SQLite::Exception& failure) {
    if (failure.getErrorCode() == SQLITE_INTERRUPT) throw;
    throw IndexFailure{};
  }
}

struct NumberRange {
  std::uint64_t first = 0, last = 0;
};

// The parts of `all` that have entries of the selected times, newest first.
std::vector<NumberRange> ranges_of_times(Database& index, const IndexReader::Selection& selection, NumberRange all) {
  if (!selection.from && !selection.to) return {all};
  std::vector<NumberRange> ranges;
  Rows rows = index.query(
      "SELECT span FROM spans WHERE list = ? AND span BETWEEN ? AND ? AND newest >= ? AND oldest < ? ORDER BY span "
      "DESC",
      std::to_underlying(selection.list), all.first / kEntriesOfSpan, all.last / kEntriesOfSpan,
      milliseconds(selection.from.value_or(Wall::min())), milliseconds(selection.to.value_or(Wall::max())));
  while (rows.next()) {
    const std::uint64_t begin = rows.number(0) * kEntriesOfSpan;
    const NumberRange span{std::max(begin, all.first), std::min(begin + kEntriesOfSpan - 1, all.last)};
    if (ranges.empty() || ranges.back().first != span.last + 1) ranges.push_back(span);
    ranges.back().first = span.first;
  }
  return ranges;
}

}  // namespace

Path index_file_of(const Path& state_file) {
  return state_file.parent_path() / "index.db";
}

IndexPosition IndexPosition::newest_of(Database& state) {
  const std::uint64_t audit =
      std::max(state.number("SELECT max(id) FROM audit"), state.number("SELECT max(id) FROM attempt"));
  return {.until = {state.number("SELECT max(id) FROM release"), audit, state.number("SELECT revision FROM position")},
          .witness = audit,
          .witness_hash = hash_of_witness(state, audit)};
}

bool IndexPosition::is_of(Database& state) const {
  return hash_of_witness(state, witness) == witness_hash;
}

IndexReader::IndexReader(Database& index, Database& state) {
  const IndexPosition position = reading_index([&] {
    Rows rows = index.query("SELECT release, audit, revision, witness, witness_hash FROM position WHERE format = ?",
                            kIndexFormat);
    if (!rows.next()) return IndexPosition{};
    return IndexPosition{{rows.number(0), rows.number(1), rows.number(2)}, rows.number(3), rows.number(4)};
  });
  if (!position.is_of(state)) return;
  index_ = &index;
  until_ = position.until;
}

void IndexReader::find(const Selection& selection,
                       const std::function<bool(std::uint64_t first, std::uint64_t last)>& each) const {
  const std::uint64_t before = std::min(selection.before, kNoEnd), until = indexed_until(selection.list);
  if (before == 0 || selection.after >= before - 1) return;
  if (before - 1 > until && !each(std::max(until, selection.after) + 1, before - 1)) return;
  if (selection.after >= until) return;
  const NumberRange indexed{selection.after + 1, std::min(until, before - 1)};
  const std::uint64_t base = row_of_entry(selection.list, 0);
  for (const NumberRange range : reading_index([&] { return ranges_of_times(*index_, selection, indexed); })) {
    if (selection.query.empty()) {
      if (!each(range.first, range.last)) return;
      continue;
    }
    Rows rows = reading_index([&] {
      return index_->query("SELECT rowid FROM terms WHERE terms MATCH ? AND rowid BETWEEN ? AND ? ORDER BY rowid DESC",
                           selection.query, base + range.first, base + range.last);
    });
    while (reading_index([&] { return rows.next(); })) {
      const std::uint64_t number = rows.number(0) - base;
      if (!each(number, number)) return;
    }
  }
}

}  // namespace cc::state
