#include "store/state/sqlite/snapshot.h"

#include <sqlite3.h>

#include "base/async/check_stop.h"
#include "base/system/thread_priority.h"
#include "store/state/apply/apply_state.h"
#include "store/state/sqlite/database.h"
#include "store/state/sqlite/page_checksums.h"
#include "store/state/sqlite/reader_pool.h"

namespace cc::state {
namespace {

constexpr int kPagesPerStep = 256;  // one megabyte

class SqliteSnapshot final : public State::Snapshot {
 public:
  SqliteSnapshot(Path file, std::unique_ptr<Database> database, std::stop_token stop)
      : file_(std::move(file)), database_(std::move(database)), stop_(std::move(stop)) {
    database_->execute_script("BEGIN");
    position_ = read_applied_position(*database_);  // the transaction holds the state from its first query on
    bytes_ = database_->query_uint("PRAGMA page_count") * database_->query_uint("PRAGMA page_size");
  }

  const AppliedPosition& position() const override { return position_; }
  std::uint64_t size_bytes() const override { return bytes_; }

  // Copies page by page within the read transaction, so that later commits are not included.
  Result<> write_to(const Path& file) override {
    if (!database_) return fail(Code::internal, "the snapshot was written already");
    const auto source = std::move(database_);
    return catch_sqlite_errors(file, [&]() -> Result<> {
      SQLite::Database copy(file.string(), SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE | SQLite::OPEN_NOMUTEX, 0,
                            page_checksum_vfs_name());
      copy.exec("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF");  // after a crash the file is not used
      sqlite3_backup* const backup = sqlite3_backup_init(copy.getHandle(), "main", source->handle(), "main");
      if (backup == nullptr) throw SQLite::Exception(copy.getHandle());
      int outcome = SQLITE_OK;
      Result<> out;
      while (outcome == SQLITE_OK && out) {
        outcome = sqlite3_backup_step(backup, kPagesPerStep);
        out = flush_dirty_pages(file);
        if (out) out = check_not_stopped(stop_);
        throttle_background_work();
      }
      sqlite3_backup_finish(backup);
      if (outcome != SQLITE_DONE && out) throw SQLite::Exception(sqlite3_errstr(outcome), outcome);
      return out;
    });
  }

  // Everything that is no longer in SQLite's write-ahead log has been synced in the file itself, before the log was
  // reused. Closing the descriptor that is opened here releases no POSIX locks: there are none on that file.
  Result<> make_durable() override {
    database_.reset();
    TRYV(sync_file(file_.string() + "-wal"));
    return sync_directory(file_.parent_path());
  }

 private:
  Path file_;
  std::unique_ptr<Database> database_;  // null after it was written
  std::stop_token stop_;
  AppliedPosition position_;
  std::uint64_t bytes_ = 0;
};

}  // namespace

Result<std::unique_ptr<State::Snapshot>> open_snapshot(const Path& file, const std::stop_token& stop) {
  return catch_sqlite_errors(file, [&]() -> Result<std::unique_ptr<State::Snapshot>> {
    return std::make_unique<SqliteSnapshot>(file, open_read_connection(file), stop);
  });
}

}  // namespace cc::state
