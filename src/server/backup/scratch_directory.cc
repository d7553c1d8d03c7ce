#include "server/backup/scratch_directory.h"

#include <fcntl.h>
#include <sys/file.h>

#include "base/crypto/crypto.h"
#include "server/backup/errors.h"

namespace cc::backup {
namespace {

// Not shorter: in temp_dir, others may have directories such as "backup-2026-11", which must not be deleted.
constexpr std::string_view kPrefix = "config-center-backup-";

// Locks the directory until the descriptor is closed; -1 if another process has locked it.
UniqueFd try_lock_directory(const Path& directory) {
  UniqueFd fd(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return fd.get() >= 0 && ::flock(fd.get(), LOCK_EX | LOCK_NB) == 0 ? std::move(fd) : UniqueFd();
}

}  // namespace

void for_each_abandoned_scratch_dir(const Path& parent, const std::function<void(const Path&)>& callback) {
  std::error_code error;
  for (std::filesystem::directory_iterator it(parent, error), end; !error && it != end; it.increment(error)) {
    if (!it->path().filename().string().starts_with(kPrefix)) continue;
    const UniqueFd lock = try_lock_directory(it->path());
    if (lock.get() >= 0) callback(it->path());
  }
}

Result<ScratchDirectory> ScratchDirectory::create(const Path& parent) {
  for_each_abandoned_scratch_dir(parent, [](const Path& abandoned) {
    std::error_code ignored;
    std::filesystem::remove_all(abandoned, ignored);
  });
  Path path = parent / (std::string(kPrefix) + to_hex(random_bytes(6)));
  TRYV(make_directories(path, 0700));
  UniqueFd lock = try_lock_directory(path);
  if (lock.get() < 0) return fail(errors::BackupDirectoryLocked{.directory = path.string()});
  return ScratchDirectory(std::move(path), std::move(lock));
}

ScratchDirectory::~ScratchDirectory() {
  if (lock_.get() < 0) return;
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
  std::filesystem::remove(path_.parent_path(), ignored);  // only if it is empty
}

}  // namespace cc::backup
