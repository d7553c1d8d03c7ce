#include "server/node/damaged_state.h"

#include <sys/stat.h>
#include <system_error>

#include <array>
#include <chrono>
#include <filesystem>

#include "server/node/errors.h"

namespace cc::node {
namespace {

// The file first: after a crash, SQLite deletes a write-ahead log without it.
constexpr std::array<std::string_view, 3> kFilesOfState{"state.db", "state.db-wal", "state.db-shm"};
// Exists in the folder of the damaged state until the node has started without that state.
constexpr std::string_view kNotReplacedMarker = "not-replaced";

}  // namespace

Result<> set_damaged_state_aside(const DataFolder& folder, const std::string& why) {
  std::error_code error;
  if (!std::filesystem::exists(folder.path() / "raft" / "node", error)) {
    return fail(errors::DamagedStateWithoutLog{.damage = why, .folder = folder.path().string()});
  }
  const Path aside = folder.path() / kDamagedStateFolder;
  TRYV(remove_tree(aside));
  TRYV(make_directories(aside, 0700));
  TRYV(write_file(aside / "reason", why + "\n", 0600));
  for (const std::string_view name : kFilesOfState) {
    if (std::filesystem::exists(folder.path() / name, error)) TRYV(move_file(folder.path() / name, aside / name));
  }
  TRYV(write_file(aside / kNotReplacedMarker, "", 0600));
  return sync_directory(folder.path());
}

Result<> confirm_state_replaced(const Path& data_dir) {
  const Path marker = data_dir / kDamagedStateFolder / kNotReplacedMarker;
  std::error_code error;
  if (!std::filesystem::exists(marker, error)) return {};
  TRYV(remove_tree(marker));
  return sync_directory(marker.parent_path());
}

Result<bool> put_damaged_state_back(const DataFolder& folder) {
  const Path aside = folder.path() / kDamagedStateFolder;
  std::error_code error;
  if (!std::filesystem::exists(aside / kNotReplacedMarker, error) ||
      !std::filesystem::exists(aside / "state.db", error))
    return false;
  for (const std::string_view name : kFilesOfState)  // of the failed attempt
    TRYV(remove_tree(folder.path() / name));
  for (const std::string_view name : kFilesOfState) {
    if (std::filesystem::exists(aside / name, error)) TRYV(move_file(aside / name, folder.path() / name));
  }
  TRYV(sync_directory(folder.path()));
  TRYV(remove_tree(aside));
  return true;
}

std::optional<Wall> damaged_state_set_aside_at(const Path& data_dir) {
  struct stat found{};
  if (::stat((data_dir / kDamagedStateFolder / "reason").c_str(), &found) != 0) return std::nullopt;
  return Wall(std::chrono::seconds(found.st_mtim.tv_sec));
}

}  // namespace cc::node
