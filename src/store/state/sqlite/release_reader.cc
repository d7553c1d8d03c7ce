#include "store/state/sqlite/release_reader.h"

#include <deque>
#include <utility>

#include "base/mutex.h"
#include "store/state/changes/overlay_rows.h"
#include "store/state/sqlite/reader_pool.h"
#include "store/state/tables/release_rows.h"

namespace cc::state {
namespace {

// `end` is empty for the last shard.
Result<> read_shard_rows(Database& database, const std::string& start, std::string_view end,
                         const ReleaseReader::ReleaseVisitor& visitor) {
  std::deque<std::string> overlays;
  for (RowCursor rows = database.query("SELECT key FROM overlay WHERE key >= ? ORDER BY key", start);
       rows.next() && (end.empty() || rows.get_string_view(0) < end);)
    overlays.push_back(rows.get_string(0));
  const auto visit = [&](Release& release, std::string_view zstd_frame) {
    if (!overlays.empty() && overlays.front() == release.address_text) {
      overlays.pop_front();
      load_overlay_or_mark(database, release);
    }
    return visitor(release, zstd_frame);
  };
  Release release;
  CompressedContentReader contents(database);
  RowCursor rows = select_releases<
      ", c.key, c.created, c.flags FROM config c JOIN release ON release.id = c.release WHERE c.key >= ? ORDER BY "
      "c.key LIMIT ?">(database, start, ReleaseReader::kConfigsPerShard);
  while (rows.next()) {
    // A config that only a change has created has no row in `config`.
    while (!overlays.empty() && overlays.front() < rows.get_string_view(kReleaseColumnCount))
      TRYV(visit(*make_absent_release(overlays.front()), {}));
    read_release_or_mark(contents, rows, rows.get_string_view(kReleaseColumnCount), release);
    release.create_revision = rows.get_uint(kReleaseColumnCount + 1);
    release.consul_flags = rows.get_uint(kReleaseColumnCount + 2);
    release.overlay = nullptr;
    TRYV(visit(release, contents.cached_zstd_frame(rows.get_uint(kReleaseIdColumn))));
  }
  while (!overlays.empty())
    TRYV(visit(*make_absent_release(overlays.front()), {}));
  return {};
}

}  // namespace

ReleaseReader::ReleaseReader(Path file) : file_(std::move(file)) {}
ReleaseReader::~ReleaseReader() = default;

Result<std::unique_ptr<ReleaseReader>> ReleaseReader::open(const Path& file, std::size_t connection_count) {
  return catch_sqlite_errors(file, [&]() -> Result<std::unique_ptr<ReleaseReader>> {
    std::unique_ptr<ReleaseReader> reader(new ReleaseReader(file));
    const MutexLock lock(reader->mutex_);
    do {
      Database& database = *reader->idle_connections_.emplace_back(open_read_connection(file));
      database.execute_script("BEGIN");
      static_cast<void>(database.query_uint("SELECT revision FROM position"));  // pins the snapshot
    } while (reader->idle_connections_.size() < connection_count);
    Database& database = *reader->idle_connections_.front();
    reader->config_count_ = database.query_uint("SELECT count(*) FROM config WHERE deleted = 0");
    for (;;) {
      const std::string from = reader->shard_start_addresses_.back();
      RowCursor rows =
          database.query("SELECT key FROM config WHERE key >= ? ORDER BY key LIMIT 1 OFFSET ?", from, kConfigsPerShard);
      if (!rows.next()) return reader;
      reader->shard_start_addresses_.push_back(rows.get_string(0));
    }
  });
}

Result<> ReleaseReader::read_shard(std::size_t shard_index, const ReleaseVisitor& visitor) {
  MutexLock lock(mutex_);
  released_.wait(lock, [this]() REQUIRES(mutex_) { return !idle_connections_.empty(); });
  const auto return_to_pool = [this](Database* database) {
    const MutexLock return_lock(mutex_);
    idle_connections_.emplace_back(database);
    released_.notify_one();
  };
  const std::unique_ptr<Database, decltype(return_to_pool)> database(idle_connections_.back().release(),
                                                                     return_to_pool);
  idle_connections_.pop_back();
  lock.unlock();
  const std::string end =
      shard_index + 1 < shard_start_addresses_.size() ? shard_start_addresses_[shard_index + 1] : "";
  return catch_sqlite_errors(
      file_, [&] { return read_shard_rows(*database, shard_start_addresses_.at(shard_index), end, visitor); });
}

Result<> ReleaseReader::read_all(const ReleaseVisitor& visitor) {
  for (std::size_t shard_index = 0; shard_index < shard_start_addresses_.size(); ++shard_index)
    TRYV(read_shard(shard_index, visitor));
  return {};
}

}  // namespace cc::state
