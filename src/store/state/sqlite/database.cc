#include "store/state/sqlite/database.h"

#include <system_error>

#include <fmt/format.h>
#include <sqlite3.h>

#include "store/state/sqlite/errors.h"
#include "store/state/sqlite/page_checksums.h"

namespace cc::state {
namespace {

constexpr int kBusyTimeoutMs = 5000;
constexpr int kPrimaryCode = 0xff;  // of an extended result code

// The Raft log makes commits durable: it is synced on a majority before a command is applied here, and replays what
// this file lacks. So synchronous=NORMAL is enough in WAL mode: it never damages the file, and a power failure can only
// remove the latest commits since the last checkpoint.
constexpr auto kWriterPragmas =
    "PRAGMA synchronous = NORMAL;"  // checkpoints: store/state/sqlite/checkpointer.h
    "PRAGMA journal_size_limit = 67108864; PRAGMA cache_size = -16000; PRAGMA secure_delete = FAST;";
constexpr auto kReaderPragmas = "PRAGMA query_only = ON; PRAGMA cache_size = -2000;";
constexpr auto kPragmas = "PRAGMA temp_store = MEMORY; PRAGMA trusted_schema = OFF; PRAGMA cell_size_check = ON;";

// For the whole process, before the first connection: disables the memory statistics, which need a global lock for each
// allocation.
const char* configured_vfs() {
  static const int done = sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
  static_cast<void>(done);
  return page_checksum_vfs_name();
}

int open_flags(Database::OpenMode open_mode) {
  if (open_mode == Database::OpenMode::read) return SQLite::OPEN_READONLY | SQLite::OPEN_NOMUTEX;
  if (open_mode == Database::OpenMode::checkpoint) return SQLite::OPEN_READWRITE | SQLite::OPEN_NOMUTEX;
  return SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE | SQLite::OPEN_NOMUTEX;
}

}  // namespace

Database::Database(const Path& file, OpenMode open_mode)
    : database_(file.string(), open_flags(open_mode), kBusyTimeoutMs, configured_vfs()) {
  sqlite3_extended_result_codes(handle(), 1);
  if (open_mode == OpenMode::write) {
    if (sqlite3_db_readonly(handle(), "main") != 0)
      throw SQLite::Exception("attempt to write a readonly database", SQLITE_READONLY);
    // The file contains password hashes. SQLite creates the -wal and the -shm with the same permissions.
    std::error_code ignored;
    std::filesystem::permissions(file, std::filesystem::perms::owner_read | std::filesystem::perms::owner_write,
                                 ignored);
    // In a new file, reserve space for the page checksums.
    execute_script(fmt::format("PRAGMA page_size = {}", kSqlitePageBytes));
    int reserved = kReservedPageBytes;
    sqlite3_file_control(handle(), "main", SQLITE_FCNTL_RESERVE_BYTES, &reserved);
    // For a new file: unused space can be returned to the disk later; see store/state/sqlite/maintenance.h.
    execute_script("PRAGMA auto_vacuum = INCREMENTAL");
    // The result is checked: without an error, SQLite may keep the old mode.
    if (RowCursor mode = query("PRAGMA journal_mode = WAL"); !mode.next() || mode.get_string_view(0) != "wal")
      throw SQLite::Exception("the file system lacks the shared memory that a write-ahead log needs", SQLITE_CANTOPEN);
  }
  execute_script(open_mode == OpenMode::read ? kReaderPragmas : kWriterPragmas);
  execute_script(kPragmas);
}

SQLite::Statement& Database::cached_statement(const char* sql) {
  deferred_writes_.flush_referenced_tables(sql);
  const auto found = statement_cache_.find(sql);
  if (found != statement_cache_.end()) return found->second;
  return statement_cache_.emplace(sql, SQLite::Statement(database_, sql)).first->second;
}

// Always false on a read-only connection. Writes must fail immediately there, which dry runs rely on.
bool Database::is_writing() const {
  return sqlite3_txn_state(handle(), nullptr) == SQLITE_TXN_WRITE;
}

void Database::defer_insert(std::string_view table, std::initializer_list<ColumnValue> row) {
  notify_before_write();
  deferred_writes_.insert(table, row);
  if (!is_writing()) deferred_writes_.flush_all();
}

void Database::defer_update(std::string_view table, std::string_view sql, const std::string& row_key,
                            std::initializer_list<std::uint64_t> values) {
  notify_before_write();
  deferred_writes_.update(table, sql, row_key, values);
  if (!is_writing()) deferred_writes_.flush_all();
}

void Database::roll_back() {
  deferred_writes_.discard_all();
  if (in_transaction()) execute_script("ROLLBACK");
}

bool Database::in_transaction() const {
  return sqlite3_get_autocommit(handle()) == 0;
}

bool is_local_failure(const std::exception& exception) {
  const auto* const sqlite = dynamic_cast<const SQLite::Exception*>(&exception);
  if (sqlite == nullptr) {
    return dynamic_cast<const std::bad_alloc*>(&exception) != nullptr ||
           dynamic_cast<const std::system_error*>(&exception) != nullptr;
  }
  if (sqlite->getErrorCode() < 0) return false;  // SQLiteCpp has detected a misuse, such as reading a missing column
  switch (sqlite->getErrorCode() & kPrimaryCode) {
    case SQLITE_ERROR:  // of a statement, such as an integer overflow or malformed JSON
    case SQLITE_CONSTRAINT:
    case SQLITE_MISMATCH:
    case SQLITE_RANGE:
    case SQLITE_TOOBIG:
      return false;
    default:
      return true;
  }
}

Error sqlite_exception_to_error(const SQLite::Exception& exception, const Path& file) {
  const std::string name = file.string();
  const std::string_view cause = exception.what();
  switch (exception.getErrorCode() & kPrimaryCode) {
    case SQLITE_FULL:
      return errors::StateDiskFull{.file = name, .cause = cause};
    case SQLITE_IOERR:
      return errors::StateDiskFailed{.file = name, .cause = cause};
    case SQLITE_READONLY:
    case SQLITE_CANTOPEN:
    case SQLITE_PERM:
      return errors::StateNotWritable{.file = name, .cause = cause};
    case SQLITE_BUSY:
    case SQLITE_LOCKED:
      return errors::StateLocked{.file = name, .cause = cause};
    case SQLITE_INTERRUPT:
      return errors::QueryTooSlow{};
    case SQLITE_NOMEM:
      return {Code::exhausted, fmt::format("{}: {}", name, cause)};
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB:
      return errors::StateDamaged{.file = name, .cause = cause};
    default:
      return {Code::internal, fmt::format("{}: {}", name, cause)};
  }
}

}  // namespace cc::state
