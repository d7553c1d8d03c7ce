#include "store/state/sqlite/replace_file.h"

#include <filesystem>
#include <tuple>

#include <sqlite3.h>

#include "base/async/check_stop.h"
#include "base/mutex.h"
#include "store/state/sqlite/database.h"
#include "store/state/sqlite/errors.h"
#include "store/state/sqlite/migrations.h"
#include "store/state/sqlite/reader_pool.h"

namespace cc::state {
namespace {

Path with_suffix(const Path& file, const char* suffix) {
  return file.string() + suffix;
}
Path incoming_path(const Path& file) {
  return with_suffix(file, ".incoming");
}
Path restored_path(const Path& file) {
  return with_suffix(file, ".restored");
}

Result<> remove_file(const Path& file) {
  std::error_code error;
  std::filesystem::remove(file, error);
  if (error) return fail(errors::StateNotRemoved{.file = file.string(), .cause = error.message()});
  return {};
}

Result<> remove_database_files(const Path& file) {
  TRYV(remove_file(file));
  TRYV(remove_file(with_suffix(file, "-wal")));
  return remove_file(with_suffix(file, "-shm"));
}

// Opens it as a state: an invalid file must not replace the current one.
Result<> verify(const Path& file, std::uint32_t supported_command_version, const std::stop_token& stop) {
  auto verified = catch_sqlite_errors(file, [&]() -> Result<> {
    Database database(file, Database::OpenMode::write);
    const std::stop_callback end_query(stop, [&database] { sqlite3_interrupt(database.handle()); });
    TRYV(migrate_schema(database, file, supported_command_version));
    TRYV(check_not_stopped(stop));
    if (database.query_string("PRAGMA integrity_check(1)") != "ok") return fail(errors::StateSnapshotDamaged{});
    return {};
  });
  if (!verified) TRYV(check_not_stopped(stop));  // instead of the error of the interrupted query
  return verified;
}

}  // namespace

Result<> prepare_file_replacement(const Path& state_file, const Path& source_file,
                                  std::uint32_t supported_command_version, const std::stop_token& stop) {
  const Path staged = incoming_path(state_file);
  TRYV(remove_database_files(staged));
  auto result = copy_file(source_file, staged, 0600, stop);
  if (result) result = verify(staged, supported_command_version, stop);  // closing it writes back and removes its -wal
  if (result) return move_file(staged, restored_path(state_file));
  std::ignore = remove_database_files(staged);  // the original error is returned
  return result;
}

Result<> commit_file_replacement(const Path& state_file) {
  const WriterMutexLock lock(state_file_replacement_mutex());
  TRYV(remove_file(with_suffix(state_file, "-wal")));
  TRYV(remove_file(with_suffix(state_file, "-shm")));
  return move_file(restored_path(state_file), state_file);
}

Result<> recover_file_replacement(const Path& state_file) {
  std::error_code error;
  const bool decided = std::filesystem::exists(restored_path(state_file), error);
  if (decided) TRYV(commit_file_replacement(state_file));
  if (std::filesystem::exists(incoming_path(state_file), error))
    return remove_database_files(incoming_path(state_file));
  return {};
}

}  // namespace cc::state
