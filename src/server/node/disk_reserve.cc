#include "server/node/disk_reserve.h"

#include <fcntl.h>
#include <system_error>
#include <unistd.h>

namespace cc::node {
namespace {

constexpr std::uint64_t kStartupReserveBytes = 16u << 20;   // the log allocates 8 MiB at a time
constexpr std::uint64_t kDeletionReserveBytes = 20u << 20;  // the log rejects deletions below 16 MiB

Path startup_reserve_path(const Path& data_dir) {
  return data_dir / "reserve";
}
Path deletion_reserve_path(const Path& data_dir) {
  return data_dir / "reserve-for-deletions";
}

// Creates the file if it does not exist.
void allocate_reserve_file(const Path& file, std::uint64_t size) {
  const int fd = ::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd < 0) return;
  const bool allocated = ::fallocate(fd, 0, 0, static_cast<off_t>(size)) == 0;
  ::close(fd);
  std::error_code ignored;
  if (!allocated) std::filesystem::remove(file, ignored);  // not supported, or too little free space
}

}  // namespace

bool create_or_release_disk_reserve(const Path& data_dir, std::uint64_t min_free_bytes) {
  const auto free = free_disk_bytes(data_dir);
  std::error_code error;
  if (!free) return false;
  if (*free < kStartupReserveBytes) return std::filesystem::remove(startup_reserve_path(data_dir), error);
  if (*free >= min_free_bytes + 2 * kStartupReserveBytes)
    allocate_reserve_file(startup_reserve_path(data_dir), kStartupReserveBytes);
  // Small disks get no reserve for deletions.
  if (*free >= min_free_bytes + 4 * kDeletionReserveBytes)
    allocate_reserve_file(deletion_reserve_path(data_dir), kDeletionReserveBytes);
  return false;
}

bool free_disk_reserve_for_deletes(const Path& data_dir) {
  std::error_code error;
  return std::filesystem::remove(deletion_reserve_path(data_dir), error);
}

}  // namespace cc::node
