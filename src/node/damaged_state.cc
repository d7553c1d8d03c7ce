#include "node/damaged_state.h"

#include <sys/stat.h>
#include <system_error>

#include <chrono>
#include <filesystem>

#include <fmt/format.h>

namespace cc::node {

Result<> set_damaged_state_aside(const DataFolder& folder, const std::string& why) {
  std::error_code error;
  if (!std::filesystem::exists(folder.path() / "raft" / "node", error)) {
    return fail(Code::corruption, fmt::format("{}, and there is no log in {}: restore a backup, or empty the folder "
                                              "and let the node join its group again",
                                              why, folder.path().string()));
  }
  const Path aside = folder.path() / kDamagedStateFolder;
  TRYV(remove_tree(aside));
  TRYV(make_directories(aside, 0700));
  TRYV(write_file(aside / "reason", why + "\n", 0600));
  // The file first: after a crash, SQLite deletes a write-ahead log without it.
  for (const char* name : {"state.db", "state.db-wal", "state.db-shm"}) {
    if (std::filesystem::exists(folder.path() / name, error)) TRYV(move_file(folder.path() / name, aside / name));
  }
  return sync_directory(folder.path());
}

std::optional<Wall> damaged_state_set_aside_at(const Path& data_dir) {
  struct stat found{};
  if (::stat((data_dir / kDamagedStateFolder / "reason").c_str(), &found) != 0) return std::nullopt;
  return Wall(std::chrono::seconds(found.st_mtim.tv_sec));
}

}  // namespace cc::node
