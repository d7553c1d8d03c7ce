#include "server/node/state_quarantine.h"

#include <sys/stat.h>
#include <system_error>

#include <array>
#include <chrono>
#include <filesystem>

#include "server/node/errors.h"

namespace cc::node {
namespace {

// The database moves first. If we crash in between, SQLite deletes the orphaned write-ahead log.
constexpr std::array<std::string_view, 3> kStateFiles{"state.db", "state.db-wal", "state.db-shm"};
// Exists in the directory of the corrupt state until the node has started without that state.
constexpr std::string_view kNotReplacedMarker = "not-replaced";

}  // namespace

Result<> quarantine_state(const DataDirectory& directory, const std::string& reason) {
  std::error_code error;
  if (!std::filesystem::exists(directory.path() / "raft" / "node", error)) {
    return fail(errors::CorruptStateWithoutLog{.cause = reason, .directory = directory.path().string()});
  }
  const Path quarantine_dir = directory.path() / kQuarantineDirectory;
  TRYV(remove_tree(quarantine_dir));
  TRYV(make_directories(quarantine_dir, 0700));
  TRYV(write_file(quarantine_dir / "reason", reason + "\n", 0600));
  for (const std::string_view name : kStateFiles) {
    if (std::filesystem::exists(directory.path() / name, error))
      TRYV(move_file(directory.path() / name, quarantine_dir / name));
  }
  TRYV(write_file(quarantine_dir / kNotReplacedMarker, "", 0600));
  return sync_directory(directory.path());
}

Result<> finalize_state_quarantine(const Path& data_dir) {
  const Path marker = data_dir / kQuarantineDirectory / kNotReplacedMarker;
  std::error_code error;
  if (!std::filesystem::exists(marker, error)) return {};
  TRYV(remove_tree(marker));
  return sync_directory(marker.parent_path());
}

Result<bool> try_restore_quarantined_state(const DataDirectory& directory) {
  const Path quarantine_dir = directory.path() / kQuarantineDirectory;
  std::error_code error;
  if (!std::filesystem::exists(quarantine_dir / kNotReplacedMarker, error) ||
      !std::filesystem::exists(quarantine_dir / "state.db", error))
    return false;
  for (const std::string_view name : kStateFiles)  // of the failed attempt
    TRYV(remove_tree(directory.path() / name));
  for (const std::string_view name : kStateFiles) {
    if (std::filesystem::exists(quarantine_dir / name, error))
      TRYV(move_file(quarantine_dir / name, directory.path() / name));
  }
  TRYV(sync_directory(directory.path()));
  TRYV(remove_tree(quarantine_dir));
  return true;
}

std::optional<Timestamp> last_quarantine_time(const Path& data_dir) {
  struct stat found{};
  if (::stat((data_dir / kQuarantineDirectory / "reason").c_str(), &found) != 0) return std::nullopt;
  return Timestamp(std::chrono::seconds(found.st_mtim.tv_sec));
}

}  // namespace cc::node
