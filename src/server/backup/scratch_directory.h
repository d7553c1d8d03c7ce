// A temporary directory in which a backup is created or verified. Each new one deletes the directories that killed
// processes have left.
#pragma once

#include <functional>
#include <utility>

#include "base/result.h"
#include "base/system/file.h"
#include "base/system/unique_fd.h"

namespace cc::backup {

// Calls `callback` for each directory that no running process uses, and locks the directory meanwhile.
void for_each_abandoned_scratch_dir(const Path& parent, const std::function<void(const Path&)>& callback);

// Movable.
class ScratchDirectory {
 public:
  static Result<ScratchDirectory> create(const Path& parent);
  ~ScratchDirectory();
  ScratchDirectory(ScratchDirectory&& other) noexcept
      : path_(std::exchange(other.path_, {})), lock_(std::move(other.lock_)) {}
  ScratchDirectory& operator=(ScratchDirectory&&) = delete;

  const Path& path() const { return path_; }
  Path state_file() const { return path_ / "state.db"; }
  Path dump_file() const { return path_ / "archive.dump"; }
  Path backup_file() const { return path_ / "packed"; }

 private:
  ScratchDirectory(Path path, UniqueFd lock) : path_(std::move(path)), lock_(std::move(lock)) {}
  Path path_;
  UniqueFd lock_;  // lock of the directory, which shows that it is in use
};

}  // namespace cc::backup
