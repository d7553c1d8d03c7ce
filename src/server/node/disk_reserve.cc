#include "server/node/disk_reserve.h"

#include <fcntl.h>
#include <system_error>
#include <unistd.h>

namespace cc::node {
namespace {

constexpr std::uint64_t kForStart = 16u << 20;      // the log allocates 8 MiB at a time
constexpr std::uint64_t kForDeletions = 20u << 20;  // the log refuses deletions below 16 MiB

Path start_file(const Path& data_dir) {
  return data_dir / "reserve";
}
Path deletions_file(const Path& data_dir) {
  return data_dir / "reserve-for-deletions";
}

// Creates the file if it does not exist.
void take(const Path& file, std::uint64_t size) {
  const int made = ::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (made < 0) return;
  const bool taken = ::fallocate(made, 0, 0, static_cast<off_t>(size)) == 0;
  ::close(made);
  std::error_code ignored;
  if (!taken) std::filesystem::remove(file, ignored);  // not supported, or too little free space
}

}  // namespace

bool use_disk_reserve(const Path& data_dir, std::uint64_t min_free_disk) {
  const auto free = free_space(data_dir);
  std::error_code error;
  if (!free) return false;
  if (*free < kForStart) return std::filesystem::remove(start_file(data_dir), error);
  if (*free >= min_free_disk + 2 * kForStart) take(start_file(data_dir), kForStart);
  // Small disks get no reserve for deletions.
  if (*free >= min_free_disk + 4 * kForDeletions) take(deletions_file(data_dir), kForDeletions);
  return false;
}

bool release_deletion_reserve(const Path& data_dir) {
  std::error_code error;
  return std::filesystem::remove(deletions_file(data_dir), error);
}

}  // namespace cc::node
