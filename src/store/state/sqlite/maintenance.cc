#include "store/state/sqlite/maintenance.h"

#include <chrono>

#include <sqlite3.h>

#include "base/async/interruptible_sleep.h"
#include "base/mutex.h"
#include "store/state/sqlite/database.h"
#include "store/state/sqlite/reader_pool.h"

namespace cc::state {
namespace {

constexpr std::uint64_t kMinVacuumBytes = 16u << 20;  // minimum size of unused space that is returned
constexpr std::uint64_t kReservedFreePages = 256;     // number of free pages that are kept for new data
constexpr auto kVacuumStepDelay = std::chrono::milliseconds(10);

FileUsage query_file_usage(Database& database) {
  const std::uint64_t page = database.query_uint("PRAGMA page_size");
  return {.total_bytes = database.query_uint("PRAGMA page_count") * page,
          .free_bytes = database.query_uint("PRAGMA freelist_count") * page};
}

void vacuum_in_steps(Database& database, std::uint64_t kept_pages, const std::stop_token& stop) {
  while (database.query_uint("PRAGMA freelist_count") > kept_pages && !stop.stop_requested()) {
    database.execute_script("PRAGMA incremental_vacuum(64)");
    // Copies the write-ahead log, so that it is reused as after commits.
    sqlite3_wal_checkpoint_v2(database.handle(), nullptr, SQLITE_CHECKPOINT_PASSIVE, nullptr, nullptr);
    interruptible_sleep(kVacuumStepDelay, stop);
  }
}

}  // namespace

bool FileUsage::should_vacuum() const {
  return free_bytes >= kMinVacuumBytes && free_bytes >= total_bytes / 4;
}

Result<FileUsage> read_file_usage(const Path& file) {
  return catch_sqlite_errors(file, [&]() -> Result<FileUsage> {
    const auto database = open_read_connection(file);
    return query_file_usage(*database);
  });
}

Result<FileUsage> analyze_and_vacuum(const Path& file, const std::stop_token& stop) {
  return catch_sqlite_errors(file, [&]() -> Result<FileUsage> {
    Database database(file, Database::OpenMode::write);
    database.execute_script("PRAGMA analysis_limit = 400; ANALYZE");
    if (const FileUsage space = query_file_usage(database); !space.should_vacuum()) return space;
    vacuum_in_steps(database, kReservedFreePages, stop);
    return query_file_usage(database);
  });
}

Result<> remove_free_pages(const Path& file, const std::stop_token& stop) {
  return catch_sqlite_errors(file, [&]() -> Result<> {
    const ReaderMutexLock lock(state_file_replacement_mutex());
    Database database(file, Database::OpenMode::write);
    vacuum_in_steps(database, 0, stop);
    return {};
  });
}

Result<bool> try_truncate_wal(const Path& file) {
  return catch_sqlite_errors(file, [&]() -> Result<bool> {
    const ReaderMutexLock lock(state_file_replacement_mutex());
    Database database(file, Database::OpenMode::checkpoint);
    static_cast<void>(database.query_uint("SELECT revision FROM position"));  // opens the write-ahead log
    sqlite3_busy_timeout(database.handle(), 0);
    // The second step blocks commits, so the first one does the copying.
    sqlite3_wal_checkpoint_v2(database.handle(), "main", SQLITE_CHECKPOINT_PASSIVE, nullptr, nullptr);
    return sqlite3_wal_checkpoint_v2(database.handle(), "main", SQLITE_CHECKPOINT_TRUNCATE, nullptr, nullptr) ==
           SQLITE_OK;
  });
}

}  // namespace cc::state
