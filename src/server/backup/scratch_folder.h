// A temporary folder in which a backup is created or verified. Each new one deletes the folders that killed processes
// have left.
#pragma once

#include <functional>
#include <utility>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::backup {

// Calls `take` for each folder that no running process uses, and locks the folder meanwhile.
void for_each_abandoned(const Path& in, const std::function<void(const Path&)>& take);

// Movable.
class ScratchFolder {
 public:
  static Result<ScratchFolder> make(const Path& in);
  ~ScratchFolder();
  ScratchFolder(ScratchFolder&& other) noexcept
      : path_(std::exchange(other.path_, {})), lock_(std::exchange(other.lock_, -1)) {}
  ScratchFolder& operator=(ScratchFolder&&) = delete;

  const Path& path() const { return path_; }
  Path state() const { return path_ / "state.db"; }
  Path dump() const { return path_ / "archive.dump"; }
  Path packed() const { return path_ / "packed"; }

 private:
  ScratchFolder(Path path, int lock) : path_(std::move(path)), lock_(lock) {}
  Path path_;
  int lock_;  // lock of the folder, which shows that it is in use
};

}  // namespace cc::backup
