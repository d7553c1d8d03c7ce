#include "base/system/file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <system_error>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <vector>

#include "base/async/check_stop.h"
#include "base/crypto/crypto.h"
#include "base/system/errors.h"
#include "base/system/unique_fd.h"

namespace cc {
namespace {

// Converts the error of a system call on `path` to an Error.
template <class Reason>
std::unexpected<Error> errno_error(const Path& path, int error) {
  Code code = Code::internal;
  if (error == ENOENT) code = Code::not_found;
  if (error == EEXIST) code = Code::already_exists;
  if (error == EACCES || error == EPERM || error == EROFS || error == ENOSPC || error == EDQUOT || error == EIO) {
    code = Code::unavailable;
  }
  return fail(code, Reason{.path = path.string(), .cause = std::system_category().message(error)});
}

// Returns 0, or the errno of the failed write.
int write_all(int fd, std::string_view rest) {
  while (!rest.empty()) {
    const ssize_t written = ::write(fd, rest.data(), rest.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno;
    rest.remove_prefix(static_cast<std::size_t>(written));
  }
  return 0;
}

constexpr std::size_t kFlushThresholdBytes = 1u << 20;

Result<> flush_dirty_pages(const Path& path, int fd) {
  if (::sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE_AND_WAIT) == 0) return {};
  if (errno == ENOSYS || errno == EINVAL) return {};  // not supported by this file system
  return errno_error<errors::FileWriteFailed>(path, errno);
}

Path parent_directory(const Path& path) {
  return path.has_parent_path() ? path.parent_path() : Path(".");
}

// The name is short and independent of the original, which may already be at the file system's length limit.
Path make_sibling_temp_path(const Path& path) {
  return parent_directory(path) / (".config-center-" + to_hex(random_bytes(6)));
}

// Follows symbolic links, also to a file that does not exist yet.
Path resolve_symlinks(Path path) {
  constexpr int kMaxLinks = 40;
  std::error_code error;
  for (int i = 0; i < kMaxLinks && std::filesystem::is_symlink(path, error); ++i) {
    const Path target = std::filesystem::read_symlink(path, error);
    if (error) break;
    path = target.is_absolute() ? target : path.parent_path() / target;
  }
  return path;
}

// Creates an empty file with the mode and owner of `existing`, which can then replace it; -1 if that is not possible.
int create_replacement_file(const Path& temp_path, const Path& path, const struct stat& existing) {
  const bool has_acl = ::getxattr(path.c_str(), "system.posix_acl_access", nullptr, 0) > 0;
  if (!S_ISREG(existing.st_mode) || existing.st_nlink > 1 || has_acl) return -1;
  const int fd = ::open(temp_path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (fd < 0) return -1;
  struct stat created{};
  const bool same_owner =
      ::fstat(fd, &created) == 0 && created.st_uid == existing.st_uid && created.st_gid == existing.st_gid;
  if ((same_owner || ::fchown(fd, existing.st_uid, existing.st_gid) == 0) &&
      ::fchmod(fd, existing.st_mode & 07777) == 0) {
    return fd;
  }
  ::close(fd);
  ::unlink(temp_path.c_str());
  return -1;
}

}  // namespace

Result<std::string> read_file(const Path& path) {
  std::string content;
  TRYV(read_file_in_chunks(path, [&](std::string_view chunk) { content += chunk; }));
  return content;
}

Result<> append_to_file(const Path& path, std::string_view bytes, unsigned mode) {
  // O_NONBLOCK: a named pipe without a reader is an error, and does not block the thread.
  const UniqueFd file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_NONBLOCK | O_CLOEXEC, mode));
  if (file.get() < 0) return errno_error<errors::FileWriteFailed>(path, errno);
  const off_t length = ::lseek(file.get(), 0, SEEK_END);
  if (length < 0) return errno_error<errors::FileWriteFailed>(path, errno);
  int error = write_all(file.get(), bytes);
  if (error == 0 && ::fdatasync(file.get()) != 0) error = errno;
  if (error != 0) {
    [[maybe_unused]] const int truncated = ::ftruncate(file.get(), length);
    return errno_error<errors::FileWriteFailed>(path, error);
  }
  return length == 0 ? sync_directory(parent_directory(path)) : Result<>();
}

Result<> read_file_in_chunks(const Path& path, const std::function<void(std::string_view chunk)>& on_chunk,
                             const std::stop_token& stop) {
  TRY(FileReader file, FileReader::open(path));
  std::vector<char> chunk(64 * 1024);
  for (;;) {
    TRYV(check_not_stopped(stop));
    TRY(const std::size_t bytes_read, file.read(chunk.data(), chunk.size()));
    if (bytes_read == 0) return {};
    on_chunk({chunk.data(), bytes_read});
  }
}

Result<FileReader> FileReader::open(const Path& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return errno_error<errors::FileReadFailed>(path, errno);
  return FileReader(path, fd);
}

FileReader::~FileReader() {
  if (fd_ >= 0) ::close(fd_);
}

Result<std::size_t> FileReader::read(char* buffer, std::size_t size) {
  for (;;) {
    const ssize_t bytes_read = ::read(fd_, buffer, size);
    if (bytes_read >= 0) return static_cast<std::size_t>(bytes_read);
    if (errno != EINTR) return errno_error<errors::FileReadFailed>(path_, errno);
  }
}

Result<FileWriter> FileWriter::create(const Path& path, unsigned mode) {
  const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  if (fd < 0) return errno_error<errors::FileWriteFailed>(path, errno);
  return FileWriter(path, fd);
}

FileWriter::~FileWriter() {
  if (fd_ < 0) return;
  ::close(fd_);
  ::unlink(path_.c_str());
}

Result<> FileWriter::write(std::string_view bytes) {
  if (const int error = write_all(fd_, bytes); error != 0) return errno_error<errors::FileWriteFailed>(path_, error);
  unflushed_bytes_ += bytes.size();
  if (unflushed_bytes_ < kFlushThresholdBytes) return {};
  unflushed_bytes_ = 0;
  return flush_dirty_pages(path_, fd_);
}

Result<> FileWriter::finish() {
  if (::fsync(fd_) != 0) return errno_error<errors::FileWriteFailed>(path_, errno);
  ::close(std::exchange(fd_, -1));
  auto synced = sync_directory(parent_directory(path_));
  if (!synced) ::unlink(path_.c_str());
  return synced;
}

Result<> write_file(const Path& path, std::string_view content, unsigned mode) {
  const Path temp_path = make_sibling_temp_path(path);
  const auto clean_up_and_fail = [&](int error) {
    ::unlink(temp_path.c_str());
    return errno_error<errors::FileWriteFailed>(path, error);
  };
  {
    const UniqueFd file(::open(temp_path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
    if (file.get() < 0) return errno_error<errors::FileWriteFailed>(path, errno);
    if (::fchmod(file.get(), mode) != 0) return clean_up_and_fail(errno);
    if (const int error = write_all(file.get(), content); error != 0) return clean_up_and_fail(error);
    if (::fsync(file.get()) != 0) return clean_up_and_fail(errno);
  }
  if (::rename(temp_path.c_str(), path.c_str()) != 0) return clean_up_and_fail(errno);
  return sync_directory(parent_directory(path));
}

Result<OutputFile> OutputFile::open(const Path& requested_path, unsigned mode) {
  const Path path = resolve_symlinks(requested_path);
  Path temp_path = make_sibling_temp_path(path);
  struct stat existing{};
  if (::stat(path.c_str(), &existing) != 0) {
    if (errno != ENOENT) return errno_error<errors::FileWriteFailed>(requested_path, errno);
    const int fd = ::open(temp_path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd < 0) return errno_error<errors::FileWriteFailed>(requested_path, errno);
    return OutputFile(path, std::move(temp_path), fd);
  }
  if (const int fd = create_replacement_file(temp_path, path, existing); fd >= 0)
    return OutputFile(path, std::move(temp_path), fd);
  const int fd = ::open(path.c_str(), O_WRONLY | O_TRUNC | O_NOCTTY | O_CLOEXEC);
  if (fd < 0) return errno_error<errors::FileWriteFailed>(requested_path, errno);
  return OutputFile(path, {}, fd);
}

OutputFile::OutputFile(OutputFile&& other) noexcept
    : path_(std::move(other.path_)),
      temp_path_(std::exchange(other.temp_path_, {})),
      fd_(std::exchange(other.fd_, -1)) {}

OutputFile::~OutputFile() {
  if (fd_ >= 0) ::close(fd_);
  if (!temp_path_.empty()) ::unlink(temp_path_.c_str());
}

Result<> OutputFile::write(std::string_view bytes) {
  if (const int error = write_all(fd_, bytes); error != 0) return errno_error<errors::FileWriteFailed>(path_, error);
  return {};
}

Result<> OutputFile::finish() {
  const bool synced = ::fsync(fd_) == 0 || errno == EINVAL || errno == EROFS;  // devices and pipes cannot be synced
  if (!synced || ::close(std::exchange(fd_, -1)) != 0) return errno_error<errors::FileWriteFailed>(path_, errno);
  if (temp_path_.empty()) return {};
  if (::rename(temp_path_.c_str(), path_.c_str()) == 0) {
    temp_path_.clear();
    return sync_directory(parent_directory(path_));
  }
  if (errno != EBUSY) return errno_error<errors::FileWriteFailed>(path_, errno);
  // A bind-mounted file, as in a container, cannot be replaced: overwrite it.
  TRY(const std::string content, read_file(temp_path_));
  const UniqueFd file(::open(path_.c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC));
  if (file.get() < 0) return errno_error<errors::FileWriteFailed>(path_, errno);
  if (const int error = write_all(file.get(), content); error != 0)
    return errno_error<errors::FileWriteFailed>(path_, error);
  if (::fsync(file.get()) != 0) return errno_error<errors::FileWriteFailed>(path_, errno);
  return {};
}

Result<> write_output_file(const Path& path, std::string_view content, unsigned mode) {
  TRY(OutputFile file, OutputFile::open(path, mode));
  TRYV(file.write(content));
  return file.finish();
}

Result<> copy_file(const Path& source_path, const Path& target_path, unsigned mode, const std::stop_token& stop) {
  TRY(FileWriter copy, FileWriter::create(target_path, mode));
  Result<> written;
  TRYV(read_file_in_chunks(
      source_path,
      [&](std::string_view chunk) {
        if (written) written = copy.write(chunk);
      },
      stop));
  TRYV(written);
  return copy.finish();
}

Result<> sync_file(const Path& path) {
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0 || ::fsync(file.get()) != 0) return errno_error<errors::FileSyncFailed>(path, errno);
  return {};
}

Result<> flush_dirty_pages(const Path& path) {
  const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.get() < 0) return errno_error<errors::FileWriteFailed>(path, errno);
  return flush_dirty_pages(path, file.get());
}

Result<> move_file(const Path& source_path, const Path& target_path) {
  if (::rename(source_path.c_str(), target_path.c_str()) != 0)
    return errno_error<errors::FileRenameFailed>(source_path, errno);
  return sync_directory(parent_directory(target_path));
}

Result<> remove_tree(const Path& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  if (error) return fail(errors::FileRemoveFailed{.path = path.string(), .cause = error.message()});
  return {};
}

Result<> make_directories(const Path& path, unsigned mode) {
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) return {};
  if (path.has_parent_path() && path.parent_path() != path) TRYV(make_directories(path.parent_path(), mode));
  if (::mkdir(path.c_str(), mode) != 0 && errno != EEXIST)
    return errno_error<errors::DirectoryCreateFailed>(path, errno);
  if (!std::filesystem::is_directory(path, error)) return errno_error<errors::DirectoryCreateFailed>(path, ENOTDIR);
  return sync_directory(parent_directory(path));
}

Result<> sync_directory(const Path& path) {
  const UniqueFd directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() < 0) return errno_error<errors::DirectoryOpenFailed>(path, errno);
  if (::fsync(directory.get()) != 0) return errno_error<errors::DirectorySyncFailed>(path, errno);
  return {};
}

Result<std::uint64_t> free_disk_bytes(const Path& path) {
  struct statvfs info{};
  if (::statvfs(path.c_str(), &info) != 0) return errno_error<errors::FreeDiskSpaceUnknown>(path, errno);
  return static_cast<std::uint64_t>(info.f_bavail) * info.f_frsize;
}

std::uint64_t directory_size_bytes(const Path& path) noexcept {
  std::uint64_t total = 0;
  std::error_code error;
  std::filesystem::recursive_directory_iterator it(path, error);
  const std::filesystem::recursive_directory_iterator end;
  while (!error && it != end) {
    std::error_code entry_error;  // files may disappear while the directory is read
    if (it->is_regular_file(entry_error)) {
      const auto size = it->file_size(entry_error);
      if (!entry_error) total += size;
    }
    it.increment(error);
  }
  return total;
}

Result<TempDirectory> TempDirectory::create() {
  const char* directory = std::getenv("TMPDIR");
  std::string pattern = Path(directory != nullptr && *directory != '\0' ? directory : "/tmp") / "config-center-XXXXXX";
  if (::mkdtemp(pattern.data()) == nullptr) return errno_error<errors::DirectoryCreateFailed>(pattern, errno);
  return TempDirectory(Path(pattern));
}

TempDirectory::~TempDirectory() {
  if (path_.empty()) return;
  std::error_code error;
  std::filesystem::remove_all(path_, error);
}

}  // namespace cc
