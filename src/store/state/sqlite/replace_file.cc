#include "store/state/sqlite/replace_file.h"

#include <filesystem>
#include <mutex>
#include <tuple>

#include <sqlite3.h>

#include "base/async/check_stop.h"
#include "store/state/sqlite/database.h"
#include "store/state/sqlite/errors.h"
#include "store/state/sqlite/migrations.h"
#include "store/state/sqlite/reader_pool.h"

namespace cc::state {
namespace {

Path with_suffix(const Path& file, const char* suffix) {
  return file.string() + suffix;
}
Path incoming(const Path& file) {
  return with_suffix(file, ".incoming");
}
Path restored(const Path& file) {
  return with_suffix(file, ".restored");
}

Result<> remove_file(const Path& file) {
  std::error_code error;
  std::filesystem::remove(file, error);
  if (error) return fail(errors::StateNotRemoved{.file = file.string(), .cause = error.message()});
  return {};
}

Result<> remove_with_companions(const Path& file) {
  TRYV(remove_file(file));
  TRYV(remove_file(with_suffix(file, "-wal")));
  return remove_file(with_suffix(file, "-shm"));
}

// Opens it as a state: an invalid file must not replace the current one.
Result<> verify(const Path& file, std::uint32_t known_version, const std::stop_token& stop) {
  auto verified = guarded(file, [&]() -> Result<> {
    Database database(file, Database::Access::write);
    const std::stop_callback end_query(stop, [&database] { sqlite3_interrupt(database.handle()); });
    TRYV(migrate(database, file, known_version));
    TRYV(check_stop(stop));
    if (Rows rows = database.query("PRAGMA integrity_check(1)"); !rows.next() || rows.view(0) != "ok")
      return fail(errors::StateSnapshotDamaged{});
    return {};
  });
  if (!verified) TRYV(check_stop(stop));  // instead of the error of the interrupted query
  return verified;
}

}  // namespace

Result<> prepare_replacement(const Path& file, const Path& other, std::uint32_t known_version,
                             const std::stop_token& stop) {
  const Path beside = incoming(file);
  TRYV(remove_with_companions(beside));
  auto fine = copy_file(other, beside, 0600, stop);
  if (fine) fine = verify(beside, known_version, stop);  // closing it writes back and removes its -wal
  if (fine) return move_file(beside, restored(file));
  std::ignore = remove_with_companions(beside);  // the original error is returned
  return fine;
}

Result<> put_replacement_in_place(const Path& file) {
  const std::unique_lock alone(state_file_mutex());
  TRYV(remove_file(with_suffix(file, "-wal")));
  TRYV(remove_file(with_suffix(file, "-shm")));
  return move_file(restored(file), file);
}

Result<> finish_replacement(const Path& file) {
  std::error_code error;
  const bool decided = std::filesystem::exists(restored(file), error);
  if (decided) TRYV(put_replacement_in_place(file));
  if (std::filesystem::exists(incoming(file), error)) return remove_with_companions(incoming(file));
  return {};
}

}  // namespace cc::state
