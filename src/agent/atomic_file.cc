#include "agent/atomic_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstdlib>

#include <grp.h>
#include <pwd.h>

#include "agent/errors.h"
#include "base/text/text.h"

namespace cc::agent {
namespace {

constexpr unsigned kModeBits = 07777;

std::unexpected<Error> file_error(const MessageArg& operation, const Path& path, int error) {
  const Code code = error == ENOSPC || error == EDQUOT    ? Code::exhausted
                    : error == EACCES || error == EPERM   ? Code::permission_denied
                    : error == ENOENT || error == ENOTDIR ? Code::not_found
                                                          : Code::internal;
  return fail(code, errors::AgentFileFailed{
                        .doing = operation, .path = path.string(), .cause = std::system_category().message(error)});
}

// Resolves a symbolic link. Returns the path itself if nothing exists there.
Path resolve_symlinks(const Path& path) {
  std::error_code error;
  Path target = std::filesystem::weakly_canonical(path, error);
  return error ? path : target;
}

Result<> write_all(int fd, std::string_view content, const Path& path) {
  while (!content.empty()) {
    const ssize_t count = ::write(fd, content.data(), content.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return file_error(errors::AgentFileWrite{}, path, errno);
    content.remove_prefix(static_cast<std::size_t>(count));
  }
  return {};
}

// Returns the mode for the new content of a file that has `existing_mode`.
unsigned next_file_mode(unsigned existing_mode, const FilePermissions& permissions) {
  if (permissions.mode) return *permissions.mode;
  const unsigned mode = existing_mode & kModeBits;
  if (!permissions.has_secret) return mode;
  const bool is_group_intended = permissions.gid || (mode & S_IROTH) == 0;
  return mode & ~static_cast<unsigned>(is_group_intended ? S_IRWXO : S_IRWXG | S_IRWXO);
}

// Fills in what `permissions` does not set from the file `target`, if it exists. The mode of the result is set.
FilePermissions effective_permissions(const Path& target, FilePermissions permissions) {
  struct stat existing{};
  if (::stat(target.c_str(), &existing) != 0) {
    permissions.mode = permissions.mode.value_or(permissions.has_secret ? 0600 : permissions.default_mode);
    return permissions;
  }
  return {.mode = next_file_mode(existing.st_mode, permissions),
          .uid = permissions.uid.value_or(existing.st_uid),
          .gid = permissions.gid.value_or(existing.st_gid)};
}

Result<> apply_permissions(int fd, const FilePermissions& permissions, const Path& path) {
  struct stat created{};
  if (::fstat(fd, &created) != 0) return file_error(errors::AgentFileRead{}, path, errno);
  const uid_t user = permissions.uid.value_or(created.st_uid);
  const gid_t group = permissions.gid.value_or(created.st_gid);
  if ((created.st_uid != user || created.st_gid != group) && ::fchown(fd, user, group) != 0) {
    return file_error(errors::AgentFileOwner{.user = user, .group = group}, path, errno);
  }
  if (::fchmod(fd, *permissions.mode) != 0) return file_error(errors::AgentFileMode{}, path, errno);
  return {};
}

}  // namespace

Result<unsigned> parse_file_mode(std::string_view text) {
  unsigned mode = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), mode, 8);
  if (error != std::errc() || end != text.data() + text.size() || mode > kModeBits)
    return fail(errors::AgentSettingNotMode{.text = text});
  return mode;
}

Result<> parse_file_owner(std::string_view text, FilePermissions& permissions) {
  const std::size_t colon = text.find(':');
  const std::string user(text.substr(0, colon));
  const std::string group(colon == std::string_view::npos ? "" : text.substr(colon + 1));
  if (const auto number = parse_uint(user, "user")) {
    permissions.uid = static_cast<uid_t>(*number);
  } else if (!user.empty()) {
    const passwd* const entry = ::getpwnam(user.c_str());
    if (entry == nullptr) return fail(errors::SystemUserNotFound{.name = user});
    permissions.uid = entry->pw_uid;
  }
  if (const auto number = parse_uint(group, "group")) {
    permissions.gid = static_cast<gid_t>(*number);
  } else if (!group.empty()) {
    const struct group* const entry = ::getgrnam(group.c_str());
    if (entry == nullptr) return fail(errors::SystemGroupNotFound{.name = group});
    permissions.gid = entry->gr_gid;
  }
  return {};
}

Result<AtomicFile> AtomicFile::stage(const Path& path, std::string_view content, const FilePermissions& permissions) {
  const Path target = resolve_symlinks(path);
  const Path temp_path = target.parent_path() / ("." + target.filename().string() + ".tmp");
  ::unlink(temp_path.c_str());  // from a process that was killed
  const int fd = ::open(temp_path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
  if (fd < 0) return file_error(errors::AgentFileCreate{}, temp_path, errno);
  AtomicFile file(target, temp_path);
  Result<> written = write_all(fd, content, temp_path);
  if (written) written = apply_permissions(fd, effective_permissions(target, permissions), temp_path);
  if (written && ::fsync(fd) != 0) written = file_error(errors::AgentFileSync{}, temp_path, errno);
  if (::close(fd) != 0 && written) written = file_error(errors::AgentFileWrite{}, temp_path, errno);
  if (!written) return fail(std::move(written).error());
  return file;
}

AtomicFile::~AtomicFile() {
  if (!temp_path_.empty()) ::unlink(temp_path_.c_str());
}

Result<> AtomicFile::commit() {
  if (::rename(temp_path_.c_str(), target_path_.c_str()) != 0) {
    const int error = errno;
    auto failure = file_error(errors::AgentFileReplace{}, target_path_, error);
    if (error == EBUSY) return fail(std::move(failure).error().with_advice(errors::AgentFileIsMountPoint{}));
    return failure;
  }
  temp_path_.clear();
  return sync_directory(target_path_.parent_path());
}

Result<PreviewDirectory> PreviewDirectory::create(const Path& path, std::string_view content) {
  std::error_code error, ignored;
  Path parent = std::filesystem::temp_directory_path(error);
  // This is writable even in a container with a read-only root file system.
  if (error || ::access(parent.c_str(), W_OK) != 0) parent = "/dev/shm";
  std::string directory = parent / "config-center-check-XXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) return file_error(errors::AgentFileCreate{}, directory, errno);
  PreviewDirectory preview(directory / path.filename());
  TRYV(write_file(preview.file(), content, 0600));
  // The link to `path` itself fails, because that name is taken.
  for (std::filesystem::directory_iterator it(path.parent_path(), error), end; !error && it != end; it.increment(error))
    std::filesystem::create_symlink(it->path(), directory / it->path().filename(), ignored);
  return preview;
}

PreviewDirectory::~PreviewDirectory() {
  std::error_code ignored;
  if (!file_.empty()) std::filesystem::remove_all(file_.parent_path(), ignored);
}

Result<FileBackup> FileBackup::capture(const Path& path) {
  FileBackup backup;
  backup.target_path_ = resolve_symlinks(path);
  std::error_code error;
  if (!std::filesystem::exists(backup.target_path_, error)) return backup;
  TRY(backup.content_, read_file(backup.target_path_));
  backup.permissions_ = effective_permissions(backup.target_path_, {});
  return backup;
}

Result<> FileBackup::restore() const {
  if (!content_) {
    if (::unlink(target_path_.c_str()) != 0 && errno != ENOENT)
      return file_error(errors::AgentFileDelete{}, target_path_, errno);
    return {};
  }
  if (is_file_up_to_date(target_path_, *content_, permissions_)) return {};
  TRY(AtomicFile old, AtomicFile::stage(target_path_, *content_, permissions_));
  return old.commit();
}

bool is_file_up_to_date(const Path& path, std::string_view content, const FilePermissions& permissions) {
  struct stat existing{};
  if (::stat(path.c_str(), &existing) != 0 || !S_ISREG(existing.st_mode)) return false;
  if (next_file_mode(existing.st_mode, permissions) != (existing.st_mode & kModeBits)) return false;
  if ((permissions.uid && *permissions.uid != existing.st_uid) ||
      (permissions.gid && *permissions.gid != existing.st_gid))
    return false;
  if (static_cast<std::size_t>(existing.st_size) != content.size()) return false;
  const auto current = read_file(path);
  return current && *current == content;
}

}  // namespace cc::agent
