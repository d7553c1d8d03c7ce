#include "server/backup/scratch_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/crypto/crypto.h"
#include "server/backup/errors.h"

namespace cc::backup {
namespace {

// Not shorter: in temp_dir, others may have folders such as "backup-2026-11", which must not be deleted.
constexpr std::string_view kPrefix = "config-center-backup-";

// Locks the folder until the descriptor is closed; -1 if another process has locked it.
int lock_of(const Path& folder) {
  const int fd = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd >= 0 && ::flock(fd, LOCK_EX | LOCK_NB) == 0) return fd;
  if (fd >= 0) ::close(fd);
  return -1;
}

}  // namespace

void for_each_abandoned(const Path& in, const std::function<void(const Path&)>& take) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(in, error), end; !error && at != end; at.increment(error)) {
    if (!at->path().filename().string().starts_with(kPrefix)) continue;
    const int lock = lock_of(at->path());
    if (lock < 0) continue;
    take(at->path());
    ::close(lock);
  }
}

Result<ScratchFolder> ScratchFolder::make(const Path& in) {
  for_each_abandoned(in, [](const Path& each) {
    std::error_code ignored;
    std::filesystem::remove_all(each, ignored);
  });
  Path path = in / (std::string(kPrefix) + to_hex(random_bytes(6)));
  TRYV(make_directories(path, 0700));
  const int lock = lock_of(path);
  if (lock < 0) return fail(errors::BackupFolderLocked{.folder = path.string()});
  return ScratchFolder(std::move(path), lock);
}

ScratchFolder::~ScratchFolder() {
  if (lock_ < 0) return;
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
  std::filesystem::remove(path_.parent_path(), ignored);  // only if it is empty
  ::close(lock_);
}

}  // namespace cc::backup
