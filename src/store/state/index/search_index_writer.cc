#include "store/state/index/search_index_writer.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <sqlite3.h>

#include "base/mutex.h"
#include "documents/search/text_search.h"
#include "store/state/index/postings.h"
#include "store/state/index/search_index_reader.h"
#include "store/state/sqlite/corruption_listener.h"
#include "store/state/sqlite/reader_pool.h"
#include "store/state/tables/audit_columns.h"
#include "store/state/tables/concealment_rows.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

// Limits for one batch.
constexpr std::uint64_t kRowsPerStep = 20'000, kBytesPerStep = 8u << 20;

constexpr std::uint64_t kEntryOverhead = 200;  // estimated bytes per entry, excluding content

// The tables of an index have one of these prefixes.
constexpr std::string_view kCurrentIndex = "", kNextIndex = "next_";
constexpr std::array kIndexTables{"segments", "postings", "spans", "position"};

// The row of the table `position`.
struct StoredIndex {
  SearchIndexPosition position{};
  std::uint64_t first_release = 0;   // the latest release when this index was created
  std::uint64_t weight = 0;          // approximate size in bytes of all indexed data
  std::uint64_t recheck_weight = 0;  // the weight at which it is next compared with that of the state
  bool needs_rebuild = false;
};

// What one step adds.
struct IndexBatch {
  SegmentBuilder releases, records, changes;
  std::map<std::pair<IndexedTable, std::uint64_t>, std::pair<Timestamp, Timestamp>> spans;  // oldest and latest time
  std::uint64_t entry_count = 0, content_bytes = 0;

  void add_time(IndexedTable list, std::uint64_t number, Timestamp time) {
    auto& [oldest, latest] = spans.try_emplace({list, number / kEntriesPerTimeIndexBlock}, time, time).first->second;
    oldest = std::min(oldest, time);
    latest = std::max(latest, time);
  }
};

// These three add the entries after `after` to the batch. They return the last ID that it covers, or nullopt if they
// reached the end.

std::optional<std::uint64_t> read_releases_to_index(Database& state, std::uint64_t after, IndexBatch& batch) {
  CompressedContentReader contents(state);
  Release release;
  RowCursor ids = state.query(
      "SELECT r.id, c.key, c.release = r.id AND NOT r.deleted, r.secret FROM release r CROSS JOIN config c "
      "ON c.number = r.config WHERE r.id > ? ORDER BY r.id",
      after);
  for (std::uint64_t count = 0; ids.next(); ++count) {
    const std::uint64_t id = ids.get_uint(0);
    if (count == kRowsPerStep || batch.content_bytes >= kBytesPerStep || !batch.releases.has_room_for(id))
      return id - 1;
    if (!ids.get_bool(2)) continue;
    std::optional<std::string> content;
    if (RowCursor row = select_releases<" FROM release WHERE id = ?">(state, id); !ids.get_bool(3) && row.next()) {
      read_release_or_mark(contents, row, ids.get_string_view(1), release);
      const std::string& bytes = release.content.unchecked_bytes();
      content = unescaped_strings(release.format, bytes) + bytes;
      batch.content_bytes += bytes.size();
    }
    batch.releases.add(id, build_config_index_terms(ids.get_string_view(1), content));
    ++batch.entry_count;
  }
  return std::nullopt;
}

std::optional<std::uint64_t> read_records_to_index(Database& state, std::uint64_t after, IndexBatch& batch) {
  AuditRecord record;
  RowCursor rows = state.query(CC_ALL_AUDITS("id > ?1") " ORDER BY id", after);
  for (std::uint64_t count = 0; rows.next(); ++count) {
    kAuditTable.read(rows, record);
    if (count == kRowsPerStep || !batch.records.has_room_for(record.id)) return record.id - 1;
    batch.records.add(record.id, build_audit_index_terms(record));
    batch.add_time(IndexedTable::audit, record.id, record.time);
    ++batch.entry_count;
  }
  return std::nullopt;
}

std::optional<std::uint64_t> read_changes_to_index(Database& state, Revision after, IndexBatch& batch) {
  std::uint64_t count = 0;
  RowCursor rows = state.query(
      "SELECT state_revision, environment, application, author, updated FROM change WHERE state_revision > ? "
      "ORDER BY state_revision",
      after);
  for (Revision last = after; rows.next(); ++count) {
    if (const Revision revision = rows.get_uint(0); revision != last) {
      if (count >= kRowsPerStep || !batch.changes.has_room_for(revision)) return last;
      last = revision;
      ++batch.entry_count;
    }
    batch.changes.add(
        last, build_change_index_terms(rows.get_string_view(1), rows.get_string_view(2), rows.get_string_view(3)));
    batch.add_time(IndexedTable::changes, last, rows.get_timestamp(4));
  }
  return std::nullopt;
}

// A secret release whose predecessor was purged counts too, to be safe.
bool has_config_that_became_secret(Database& state, std::uint64_t after, std::uint64_t last_id) {
  return state.has_row(
      "SELECT 1 FROM release r WHERE id > ? AND id <= ? AND secret AND coalesce((SELECT NOT secret FROM release "
      "WHERE config = r.config AND version <= r.version AND id < r.id ORDER BY version DESC, id DESC LIMIT 1), "
      "id <> config)",
      after, last_id);
}

// Estimates the weight of a freshly built index.
std::uint64_t estimate_index_weight(Database& state) {
  const std::uint64_t entries = state.query_uint("SELECT count(*) FROM config WHERE deleted = 0") +
                                state.query_uint("SELECT sum(records) FROM audit_share") +
                                state.query_uint("SELECT count(*) FROM change");
  return kEntryOverhead * entries +
         state.query_uint(
             "SELECT sum(r.size) FROM config c CROSS JOIN release r ON r.id = c.release WHERE NOT r.secret");
}

// Advances `stored` to the end of the batch.
IndexBatch read_index_batch(Database& state, const SearchIndexPosition& latest, std::uint64_t max_stale_bytes,
                            StoredIndex& stored) {
  IndexBatch batch;
  const auto [release, record, revision] = stored.position.last_ids;
  stored.position = latest;
  LastIdsByTable& last_ids = stored.position.last_ids;
  last_ids = {read_releases_to_index(state, release, batch).value_or(last_ids[0]),
              read_records_to_index(state, record, batch).value_or(last_ids[1]),
              read_changes_to_index(state, revision, batch).value_or(last_ids[2])};
  if (has_config_that_became_secret(state, std::max(release, stored.first_release), last_ids[0]))
    stored.needs_rebuild = true;
  stored.weight += kEntryOverhead * batch.entry_count + batch.content_bytes;
  if (stored.weight > stored.recheck_weight) {
    const std::uint64_t limit = 2 * estimate_index_weight(state) + max_stale_bytes;
    if (stored.weight > limit) stored.needs_rebuild = true;
    stored.recheck_weight = std::max(limit, stored.weight + stored.weight / 8);
  }
  return batch;
}

std::optional<StoredIndex> read_stored_index(Database& index, std::string_view prefix) {
  if (!index.has_row("SELECT 1 FROM sqlite_master WHERE name = ?", fmt::format("{}position", prefix)))
    return std::nullopt;
  SQLite::Statement statement = index.prepare(fmt::format("SELECT * FROM {}position", prefix));
  RowCursor rows(statement);
  if (!rows.next() || rows.get_uint(0) != kSearchIndexFormatVersion) return std::nullopt;
  return StoredIndex{
      .position = {{rows.get_uint(1), rows.get_uint(2), rows.get_uint(3)}, rows.get_uint(4), rows.get_uint(5)},
      .first_release = rows.get_uint(6),
      .weight = rows.get_uint(7),
      .recheck_weight = rows.get_uint(8),
      .needs_rebuild = rows.get_bool(9)};
}

void drop_index(Database& index, std::string_view prefix) {
  for (const auto* table : kIndexTables)
    index.execute_script(fmt::format("DROP TABLE IF EXISTS {}{}", prefix, table));
}

void create_index(Database& index, std::string_view prefix) {
  drop_index(index, prefix);
  create_posting_tables(index, prefix);
  index.execute_script(fmt::format(
      "CREATE TABLE {0}spans (list, span, oldest, newest, PRIMARY KEY (list, span)) WITHOUT ROWID;"
      "CREATE TABLE {0}position (format, release, audit, revision, witness, witness_hash, first_release, weight, "
      "weigh_at, needs_rebuild);",
      prefix));
}

void write_index_batch(Database& index, std::string_view prefix, IndexBatch batch, const StoredIndex& stored) {
  std::move(batch.releases).write(index, prefix, IndexedTable::releases);
  std::move(batch.records).write(index, prefix, IndexedTable::audit);
  std::move(batch.changes).write(index, prefix, IndexedTable::changes);
  for (const auto& [span, times] : batch.spans) {
    index.execute_script(fmt::format(
        "INSERT INTO {}spans VALUES ({}, {}, {}, {}) ON CONFLICT DO UPDATE "
        "SET oldest = min(oldest, excluded.oldest), newest = max(newest, excluded.newest)",
        prefix, std::to_underlying(span.first), span.second, to_unix_ms(times.first), to_unix_ms(times.second)));
  }
  const SearchIndexPosition& position = stored.position;
  index.execute_script(
      fmt::format("DELETE FROM {0}position; INSERT INTO {0}position VALUES ({1}, {2}, {3}, {4}, {5}, {6}, {7}, "
                  "{8}, {9}, {10})",
                  prefix, kSearchIndexFormatVersion, position.last_ids[0], position.last_ids[1], position.last_ids[2],
                  position.head_audit_id, position.head_audit_hash, stored.first_release, stored.weight,
                  stored.recheck_weight, stored.needs_rebuild));
}

void replace_current_index(Database& index) {
  drop_index(index, kCurrentIndex);
  for (const auto* table : kIndexTables)
    index.execute_script(fmt::format("ALTER TABLE {0}{1} RENAME TO {1}", kNextIndex, table));
  index.execute_script("PRAGMA incremental_vacuum");
}

// If the state is behind the index, it has a different history, and none of its entries count as indexed.
std::uint64_t entries_between(const LastIdsByTable& indexed, const LastIdsByTable& latest) {
  std::uint64_t count = 0;
  for (std::size_t list = 0; list < kIndexedTableCount; ++list)
    count += latest[list] - (indexed[list] <= latest[list] ? indexed[list] : 0);
  return count;
}

}  // namespace

struct SearchIndexWriter::Impl {
  Impl(Path state_file, std::uint64_t stale_limit) : states(std::move(state_file), 1), max_stale_bytes(stale_limit) {}

  Progress step();
  void open();
  void request_rebuild_if_concealed();
  // Adds a batch to one of the two indexes, recreating that first if it is missing or from another history.
  StoredIndex advance(std::string_view prefix, SearchIndexPosition& latest);

  ReaderPool states;
  const std::uint64_t max_stale_bytes;
  const Path file = search_index_path(states.file());
  std::atomic<bool> is_corrupt = false;  // query threads set it too
  const CorruptionListener corruption_listener{file, [this](const std::string&) { is_corrupt = true; }};
  std::unique_ptr<Database> index;  // null after an error
  LastIdsByTable indexed{};         // after the last step
};

void SearchIndexWriter::Impl::open() {
  if (is_corrupt.exchange(false)) {
    index.reset();
    const WriterMutexLock lock(state_file_replacement_mutex());
    std::error_code error;
    for (const auto* suffix : {"-wal", "-shm", ""})
      std::filesystem::remove(file.string() + suffix, error);
    if (error) throw SQLite::Exception(error.message(), SQLITE_IOERR);
  }
  if (std::error_code unknown; index && std::filesystem::exists(file, unknown)) return;
  index.reset();
  index = std::make_unique<Database>(file, Database::OpenMode::write);
  index->execute_script("PRAGMA secure_delete = ON; PRAGMA cache_size = -2000; PRAGMA journal_size_limit = 4194304");
  // Another format can have tables that this version would never drop.
  if (index->query_uint("SELECT count(*) FROM sqlite_master") != 0 && !read_stored_index(*index, kCurrentIndex)) {
    is_corrupt = true;
    open();
  }
}

StoredIndex SearchIndexWriter::Impl::advance(std::string_view prefix, SearchIndexPosition& latest) {
  std::optional<StoredIndex> stored = read_stored_index(*index, prefix);
  IndexBatch batch;
  bool is_new = false;
  {
    const auto state = states.acquire({});
    latest = SearchIndexPosition::read_latest(*state);
    is_new = !stored || !stored->position.is_consistent_with(*state);
    if (is_new) stored = StoredIndex{.first_release = latest.last_ids[0]};
    if (!is_new && stored->position.last_ids == latest.last_ids) return *stored;
    batch = read_index_batch(*state, latest, max_stale_bytes, *stored);
  }
  if (is_new) create_index(*index, prefix);
  write_index_batch(*index, prefix, std::move(batch), *stored);
  return *stored;
}

// An index keeps the terms of replaced releases, which may have been concealed since.
void SearchIndexWriter::Impl::request_rebuild_if_concealed() {
  const std::uint64_t generation = read_concealment_progress(*states.acquire({})).generation;
  if (generation == index->query_uint("PRAGMA user_version")) return;
  if (read_stored_index(*index, kCurrentIndex)) index->execute_script("UPDATE position SET needs_rebuild = 1");
  drop_index(*index, kNextIndex);
  index->execute_script(fmt::format("PRAGMA user_version = {}", generation));
}

SearchIndexWriter::Progress SearchIndexWriter::Impl::step() {
  open();
  index->execute_script("BEGIN");
  request_rebuild_if_concealed();
  SearchIndexPosition latest;
  const StoredIndex current = advance(kCurrentIndex, latest);
  Progress progress{.pending_entry_count = entries_between(current.position.last_ids, latest.last_ids),
                    .is_rebuilding = current.needs_rebuild};
  bool was_replaced = false;
  if (!progress.is_rebuilding) {
    drop_index(*index, kNextIndex);
  } else if (progress.pending_entry_count == 0 && advance(kNextIndex, latest).position.last_ids == latest.last_ids) {
    replace_current_index(*index);
    was_replaced = true;
  }
  index->execute_script("COMMIT");
  indexed = current.position.last_ids;
  if (was_replaced) index->execute_script("PRAGMA wal_checkpoint(TRUNCATE)");  // the WAL may hold terms of a secret
  return progress;
}

SearchIndexWriter::SearchIndexWriter(Path state_file, std::uint64_t max_stale_bytes)
    : impl_(std::make_unique<Impl>(std::move(state_file), max_stale_bytes)) {}
SearchIndexWriter::~SearchIndexWriter() = default;

Result<SearchIndexWriter::Progress> SearchIndexWriter::index_next_batch() {
  auto progress = catch_sqlite_errors(impl_->file, [&]() -> Result<Progress> { return impl_->step(); });
  if (progress) return progress;
  impl_->index.reset();
  if (progress.error().code == Code::corruption || progress.error().code == Code::internal) impl_->is_corrupt = true;
  return progress;
}

Result<std::uint64_t> SearchIndexWriter::count_pending_entries() const {
  return impl_->states.query({}, [&](Database& state) -> Result<std::uint64_t> {
    return entries_between(impl_->indexed, SearchIndexPosition::read_latest(state).last_ids);
  });
}

}  // namespace cc::state
