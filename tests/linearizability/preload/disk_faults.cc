// Preloaded into a node (LD_PRELOAD), this injects disk faults into the files below one directory.
//
// The environment names a control file in DISK_FAULTS_CONTROL (struct Control, mapped by both sides) and the
// directories in DISK_FAULTS_LOG (files whose syncs can be blocked) and DISK_FAULTS_DATA (files that can run out of
// space).
//
// * block_syncs: fsync, fdatasync, synchronous writes and asynchronous synchronous writes do not complete any more.
//   Other writes go to the page cache as before. The test copies the files at that moment, kills the node later, and
//   restores the copy. The node then has what a power failure leaves: at least everything whose sync has completed.
// * full: 1 reports a full disk when the free space is read; 2 also fails each write that would need new blocks.
// * sync_milliseconds: each sync below DISK_FAULTS_DATA takes this time, or fails with EIO if it is negative. A sync
//   that waits notices a new value, so a disk can hang and return.
// * write_milliseconds: each pwrite below DISK_FAULTS_DATA that is not to the log takes this time.
//
// It handles only system calls, and does not depend on the storage engine. It must not allocate, because malloc itself
// calls syscall().
#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>

#include <limits.h>
#include <linux/aio_abi.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

namespace {

struct Control {
  std::atomic<std::int32_t> block_syncs;
  std::atomic<std::int32_t> full;
  std::atomic<std::int32_t> syncs_in_progress;
  std::atomic<std::int32_t> syncs_blocked;  // since the start of the process
  std::atomic<std::int32_t> sync_milliseconds;
  std::atomic<std::int32_t> syncs_disturbed;  // by sync_milliseconds
  std::atomic<std::int32_t> write_milliseconds;
};

Control default_control{};
Control* control = &default_control;
char log_directory[PATH_MAX], data_directory[PATH_MAX];

long raw_syscall(long number, long a = 0, long b = 0, long c = 0, long d = 0, long e = 0, long f = 0) {
#if defined(__x86_64__)
  long result = 0;
  register long r10 asm("r10") = d;
  register long r8 asm("r8") = e;
  register long r9 asm("r9") = f;
  asm volatile("syscall"
               : "=a"(result)
               : "a"(number), "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
               : "rcx", "r11", "memory");
  return result;
#elif defined(__aarch64__)
  register long x8 asm("x8") = number;
  register long x0 asm("x0") = a;
  register long x1 asm("x1") = b;
  register long x2 asm("x2") = c;
  register long x3 asm("x3") = d;
  register long x4 asm("x4") = e;
  register long x5 asm("x5") = f;
  asm volatile("svc 0" : "+r"(x0) : "r"(x8), "r"(x1), "r"(x2), "r"(x3), "r"(x4), "r"(x5) : "memory");
  return x0;
#else
#error "the system calls of this processor are not known here"
#endif
}

long with_errno(long result) {
  if (result >= 0 || result < -4095) return result;
  errno = static_cast<int>(-result);
  return -1;
}

long address(const void* pointer) {
  return reinterpret_cast<long>(pointer);
}

[[gnu::constructor]] void read_environment() {
  const char* file = getenv("DISK_FAULTS_CONTROL");
  const char* log = getenv("DISK_FAULTS_LOG");
  const char* data = getenv("DISK_FAULTS_DATA");
  if (file == nullptr || log == nullptr || data == nullptr) return;
  snprintf(log_directory, sizeof log_directory, "%s/", log);
  snprintf(data_directory, sizeof data_directory, "%s/", data);
  const long fd = raw_syscall(SYS_openat, AT_FDCWD, address(file), O_RDWR | O_CLOEXEC);
  if (fd < 0) return;
  void* mapped = mmap(nullptr, sizeof(Control), PROT_READ | PROT_WRITE, MAP_SHARED, static_cast<int>(fd), 0);
  raw_syscall(SYS_close, fd);
  if (mapped != MAP_FAILED) control = static_cast<Control*>(mapped);
}

bool is_below(int fd, const char* directory) {
  if (control == &default_control) return false;
  char link[40], path[PATH_MAX + 1];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  const long size = raw_syscall(SYS_readlinkat, AT_FDCWD, address(link), address(path), PATH_MAX);
  if (size < 0) return false;
  path[size] = '/';  // includes the directory itself
  return strncmp(path, directory, strlen(directory)) == 0;
}

// While it exists, the test waits for the sync to end before it copies the files. Does not return when syncs are
// blocked.
class SyncGuard {
 public:
  explicit SyncGuard(bool tracked) : tracked_(tracked) {
    if (!tracked_) return;
    ++control->syncs_in_progress;
    if (control->block_syncs == 0) return;
    --control->syncs_in_progress;
    ++control->syncs_blocked;
    while (true) {
      const timespec hour{3600, 0};
      raw_syscall(SYS_nanosleep, address(&hour), 0);
    }
  }
  ~SyncGuard() {
    if (tracked_) --control->syncs_in_progress;
  }
  SyncGuard(const SyncGuard&) = delete;
  SyncGuard& operator=(const SyncGuard&) = delete;

 private:
  const bool tracked_;
};

std::int64_t milliseconds_now() {
  timespec now{};
  raw_syscall(SYS_clock_gettime, CLOCK_MONOTONIC, address(&now));
  return now.tv_sec * 1000 + now.tv_nsec / 1'000'000;
}

// Notices a new value while it waits.
void wait_for(const std::atomic<std::int32_t>& milliseconds) {
  for (const std::int64_t started_at = milliseconds_now(); milliseconds_now() - started_at < milliseconds;) {
    const timespec interval{0, milliseconds < 10 ? 1'000'000 : 10'000'000};
    raw_syscall(SYS_nanosleep, address(&interval), 0);
  }
}

// Returns false if the sync fails.
bool wait_for_disk(int fd) {
  if (control->sync_milliseconds == 0 || !is_below(fd, data_directory)) return true;
  ++control->syncs_disturbed;
  wait_for(control->sync_milliseconds);
  return control->sync_milliseconds >= 0;
}

int sync_file(long number, int fd) {
  if (!wait_for_disk(fd)) return static_cast<int>(with_errno(-EIO));
  const SyncGuard sync(is_below(fd, log_directory));
  return static_cast<int>(with_errno(raw_syscall(number, fd)));
}

// `synchronously`: by writes_synchronously().
ssize_t write_file(bool synchronously, long number, int fd, long data, long size, long offset = 0, long flags = 0) {
  if (synchronously && !wait_for_disk(fd)) return with_errno(-EIO);
  const SyncGuard sync(synchronously);
  return with_errno(raw_syscall(number, fd, data, size, offset, 0, flags));
}

bool writes_synchronously(int fd, int flags = 0) {
  if (control == &default_control) return false;
  if ((flags & (RWF_DSYNC | RWF_SYNC)) == 0) {
    const long mode = raw_syscall(SYS_fcntl, fd, F_GETFL);
    if (mode < 0 || (mode & O_DSYNC) == 0) return false;  // O_SYNC includes it
  }
  return is_below(fd, log_directory);
}

// Whether a write of this size needs blocks that a full disk does not have. offset < 0: the current position.
bool is_out_of_space(int fd, std::size_t size, off_t offset) {
  if (control->full < 2 || size == 0 || !is_below(fd, data_directory)) return false;
  struct stat info{};
  if (fstat(fd, &info) != 0 || !S_ISREG(info.st_mode)) return false;
  if (offset < 0) {
    const long mode = raw_syscall(SYS_fcntl, fd, F_GETFL);
    offset = (mode & O_APPEND) != 0 ? info.st_size : raw_syscall(SYS_lseek, fd, 0, SEEK_CUR);
  }
  return offset + static_cast<off_t>(size) > info.st_size;
}

std::size_t total_size(const iovec* parts, int count) {
  std::size_t size = 0;
  for (int i = 0; i < count; ++i)
    size += parts[i].iov_len;
  return size;
}

ssize_t no_space() {
  errno = ENOSPC;
  return -1;
}

// Asynchronous writes that are synchronous to the disk. The test must know when they end, so they are counted until the
// process fetches their result; when syncs are blocked they are accepted, and never end.
bool is_sync(const iocb& request) {
  const int fd = static_cast<int>(request.aio_fildes);
  if (request.aio_lio_opcode == IOCB_CMD_FSYNC || request.aio_lio_opcode == IOCB_CMD_FDSYNC)
    return is_below(fd, log_directory);
  if (request.aio_lio_opcode != IOCB_CMD_PWRITE && request.aio_lio_opcode != IOCB_CMD_PWRITEV) return false;
  return writes_synchronously(fd, request.aio_rw_flags);
}

long submit(long context, long count, iocb** requests) {
  int syncs = 0;
  for (long i = 0; i < count; ++i)
    syncs += is_sync(*requests[i]) ? 1 : 0;
  if (syncs == 0) return raw_syscall(SYS_io_submit, context, count, address(requests));
  if (control->sync_milliseconds != 0) return -EAGAIN;  // as from a busy device: the caller writes on a thread
  control->syncs_in_progress += syncs;
  if (control->block_syncs != 0) {
    control->syncs_in_progress -= syncs;
    control->syncs_blocked += syncs;
    return count;
  }
  const long accepted = raw_syscall(SYS_io_submit, context, count, address(requests));
  control->syncs_in_progress -= syncs - static_cast<int>(accepted > 0 ? accepted : 0);
  return accepted;
}

long record_completions(long result) {
  if (result > 0) control->syncs_in_progress -= static_cast<int>(result);
  return result;
}

int apply_full_disk(long result, struct statvfs* info) {
  if (result == 0 && control->full != 0) info->f_bavail = info->f_bfree = 0;
  return static_cast<int>(result);
}

}  // namespace

#define EXPORT extern "C" __attribute__((visibility("default")))

EXPORT long syscall(long number, ...) noexcept {
  va_list list;
  va_start(list, number);
  long a[6];
  for (long& argument : a)
    argument = va_arg(list, long);
  va_end(list);
  if (control != &default_control) {
    if (number == SYS_io_submit) return with_errno(submit(a[0], a[1], reinterpret_cast<iocb**>(a[2])));
    if (number == SYS_io_getevents || number == SYS_io_pgetevents)
      return with_errno(record_completions(raw_syscall(number, a[0], a[1], a[2], a[3], a[4], a[5])));
  }
  return with_errno(raw_syscall(number, a[0], a[1], a[2], a[3], a[4], a[5]));
}

EXPORT int fsync(int fd) {
  return sync_file(SYS_fsync, fd);
}

EXPORT int fdatasync(int fd) {
  return sync_file(SYS_fdatasync, fd);
}

EXPORT ssize_t write(int fd, const void* data, size_t size) {
  if (is_out_of_space(fd, size, -1)) return no_space();
  return write_file(writes_synchronously(fd), SYS_write, fd, address(data), static_cast<long>(size));
}

EXPORT ssize_t pwrite(int fd, const void* data, size_t size, off_t offset) {
  if (is_out_of_space(fd, size, offset)) return no_space();
  if (control->write_milliseconds != 0 && is_below(fd, data_directory) && !is_below(fd, log_directory))
    wait_for(control->write_milliseconds);
  return write_file(writes_synchronously(fd), SYS_pwrite64, fd, address(data), static_cast<long>(size), offset);
}

EXPORT ssize_t writev(int fd, const iovec* parts, int count) {
  if (is_out_of_space(fd, total_size(parts, count), -1)) return no_space();
  return write_file(writes_synchronously(fd), SYS_writev, fd, address(parts), count);
}

EXPORT ssize_t pwritev2(int fd, const iovec* parts, int count, off_t offset, int flags) {
  if (is_out_of_space(fd, total_size(parts, count), offset)) return no_space();
  return write_file(writes_synchronously(fd, flags), SYS_pwritev2, fd, address(parts), count, offset, flags);
}

EXPORT ssize_t pwritev(int fd, const iovec* parts, int count, off_t offset) {
  return pwritev2(fd, parts, count, offset, 0);
}

EXPORT int fallocate(int fd, int mode, off_t offset, off_t size) {
  if ((mode & FALLOC_FL_PUNCH_HOLE) == 0 && is_out_of_space(fd, static_cast<std::size_t>(size), offset))
    return static_cast<int>(no_space());
  return static_cast<int>(with_errno(raw_syscall(SYS_fallocate, fd, mode, offset, size)));
}

// Replaces the system's function, which would write without these checks.
EXPORT int posix_fallocate(int fd, off_t offset, off_t size) {
  return fallocate(fd, 0, offset, size) == 0 ? 0 : errno;
}

EXPORT int statvfs(const char* path, struct statvfs* info) noexcept {
  const int fd = open(path, O_PATH | O_CLOEXEC);  // not raw_syscall(): the thread sanitizer must see the new descriptor
  if (fd < 0) return -1;
  const int result = apply_full_disk(fstatvfs(fd, info), info);
  close(fd);
  return result;
}

// Programs built with 64-bit offsets call these functions, if they are the same.
EXPORT ssize_t pwrite64(int fd, const void* data, size_t size, off_t offset) {
  return pwrite(fd, data, size, offset);
}
EXPORT ssize_t pwritev64(int fd, const iovec* parts, int count, off_t offset) {
  return pwritev(fd, parts, count, offset);
}
EXPORT ssize_t pwritev64v2(int fd, const iovec* parts, int count, off_t offset, int flags) {
  return pwritev2(fd, parts, count, offset, flags);
}
EXPORT int fallocate64(int fd, int mode, off_t offset, off_t size) {
  return fallocate(fd, mode, offset, size);
}
EXPORT int posix_fallocate64(int fd, off_t offset, off_t size) {
  return posix_fallocate(fd, offset, size);
}
EXPORT int statvfs64(const char* path, struct statvfs64* info) noexcept {
  static_assert(sizeof(struct statvfs64) == sizeof(struct statvfs));
  return statvfs(path, reinterpret_cast<struct statvfs*>(info));
}
