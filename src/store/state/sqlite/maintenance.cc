#include "store/state/sqlite/maintenance.h"

#include <chrono>
#include <shared_mutex>

#include <sqlite3.h>

#include "base/async/interruptible_sleep.h"
#include "store/state/sqlite/database.h"
#include "store/state/sqlite/reader_pool.h"

namespace cc::state {
namespace {

constexpr std::uint64_t kLeast = 16u << 20;  // minimum size of unused space that is returned
constexpr std::uint64_t kAFew = 256;         // number of free pages that are kept for new data
constexpr auto kPause = std::chrono::milliseconds(10);

FileSpace space_of(Database& database) {
  const std::uint64_t page = database.number("PRAGMA page_size");
  return {.bytes = database.number("PRAGMA page_count") * page,
          .unused = database.number("PRAGMA freelist_count") * page};
}

}  // namespace

bool FileSpace::has_much_unused() const {
  return unused >= kLeast && unused >= bytes / 4;
}

Result<FileSpace> file_space(const Path& file) {
  return guarded(file, [&]() -> Result<FileSpace> {
    const auto database = open_reader(file);
    return space_of(*database);
  });
}

Result<FileSpace> maintain_file(const Path& file, const std::stop_token& stop) {
  return guarded(file, [&]() -> Result<FileSpace> {
    Database database(file, Database::Access::write);
    database.execute("PRAGMA analysis_limit = 400; ANALYZE");
    if (const FileSpace space = space_of(database); !space.has_much_unused()) return space;
    while (database.number("PRAGMA freelist_count") > kAFew && !stop.stop_requested()) {
      database.execute("PRAGMA incremental_vacuum(64)");
      // Copies the write-ahead log, so that it is reused as after commits.
      sqlite3_wal_checkpoint_v2(database.handle(), nullptr, SQLITE_CHECKPOINT_PASSIVE, nullptr, nullptr);
      interruptible_sleep(kPause, stop);
    }
    return space_of(database);
  });
}

Result<bool> empty_write_ahead_log(const Path& file) {
  return guarded(file, [&]() -> Result<bool> {
    const std::shared_lock in_place(state_file_mutex());
    Database database(file, Database::Access::checkpoint);
    static_cast<void>(database.number("SELECT revision FROM position"));  // opens the write-ahead log
    sqlite3_busy_timeout(database.handle(), 0);
    // The second step blocks commits, so the first one does the copying.
    sqlite3_wal_checkpoint_v2(database.handle(), "main", SQLITE_CHECKPOINT_PASSIVE, nullptr, nullptr);
    return sqlite3_wal_checkpoint_v2(database.handle(), "main", SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr) ==
           SQLITE_OK;
  });
}

}  // namespace cc::state
