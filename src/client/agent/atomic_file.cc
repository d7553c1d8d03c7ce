#include "client/agent/atomic_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>

#include <cerrno>
#include <charconv>

#include <grp.h>
#include <pwd.h>

#include "base/text/text.h"
#include "client/agent/errors.h"

namespace cc::agent {
namespace {

constexpr unsigned kModeBits = 07777;

std::unexpected<Error> failed(const ErrorValue& doing, const Path& path, int error) {
  const Code code = error == ENOSPC || error == EDQUOT    ? Code::exhausted
                    : error == EACCES || error == EPERM   ? Code::permission_denied
                    : error == ENOENT || error == ENOTDIR ? Code::not_found
                                                          : Code::internal;
  return fail(code, errors::AgentFileFailed{
                        .doing = doing, .path = path.string(), .cause = std::system_category().message(error)});
}

// Resolves a symbolic link. Returns the path itself if nothing exists there.
Path target_of(const Path& path) {
  std::error_code error;
  Path target = std::filesystem::weakly_canonical(path, error);
  return error ? path : target;
}

Result<> write_all(int fd, std::string_view content, const Path& path) {
  while (!content.empty()) {
    const ssize_t count = ::write(fd, content.data(), content.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return failed(errors::AgentFileWrite{}, path, errno);
    content.remove_prefix(static_cast<std::size_t>(count));
  }
  return {};
}

// Fills in what `access` does not set from the file `target`, if it exists. The mode of the result is set.
Access wanted_access(const Path& target, Access access) {
  struct stat there{};
  if (::stat(target.c_str(), &there) != 0) {
    access.mode = access.mode.value_or(access.new_mode);
    return access;
  }
  return {.mode = access.mode.value_or(there.st_mode & kModeBits),
          .user = access.user.value_or(there.st_uid),
          .group = access.group.value_or(there.st_gid)};
}

Result<> give_access(int fd, const Access& wanted, const Path& path) {
  struct stat made{};
  if (::fstat(fd, &made) != 0) return failed(errors::AgentFileRead{}, path, errno);
  const uid_t user = wanted.user.value_or(made.st_uid);
  const gid_t group = wanted.group.value_or(made.st_gid);
  if ((made.st_uid != user || made.st_gid != group) && ::fchown(fd, user, group) != 0) {
    return failed(errors::AgentFileOwner{.user = user, .group = group}, path, errno);
  }
  if (::fchmod(fd, *wanted.mode) != 0) return failed(errors::AgentFileMode{}, path, errno);
  return {};
}

}  // namespace

Result<unsigned> parse_mode(std::string_view text) {
  unsigned mode = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), mode, 8);
  if (error != std::errc() || end != text.data() + text.size() || mode > kModeBits)
    return fail(errors::AgentSettingNotMode{.text = text});
  return mode;
}

Result<> parse_owner(std::string_view text, Access& access) {
  const std::size_t colon = text.find(':');
  const std::string user(text.substr(0, colon));
  const std::string group(colon == std::string_view::npos ? "" : text.substr(colon + 1));
  if (const auto number = parse_uint(user, "user")) {
    access.user = static_cast<uid_t>(*number);
  } else if (!user.empty()) {
    const passwd* const known = ::getpwnam(user.c_str());
    if (known == nullptr) return fail(errors::SystemUserNotFound{.name = user});
    access.user = known->pw_uid;
  }
  if (const auto number = parse_uint(group, "group")) {
    access.group = static_cast<gid_t>(*number);
  } else if (!group.empty()) {
    const struct group* const known = ::getgrnam(group.c_str());
    if (known == nullptr) return fail(errors::SystemGroupNotFound{.name = group});
    access.group = known->gr_gid;
  }
  return {};
}

Result<AtomicFile> AtomicFile::write(const Path& path, std::string_view content, const Access& access) {
  const Path target = target_of(path);
  Path beside = target.parent_path() / (".new-" + target.filename().string());
  if (target.extension() != path.extension()) beside += path.extension();
  ::unlink(beside.c_str());  // from a process that was killed
  const int fd = ::open(beside.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
  if (fd < 0) return failed(errors::AgentFileCreate{}, beside, errno);
  AtomicFile made(target, beside);
  Result<> written = write_all(fd, content, beside);
  if (written) written = give_access(fd, wanted_access(target, access), beside);
  if (written && ::fsync(fd) != 0) written = failed(errors::AgentFileSync{}, beside, errno);
  if (::close(fd) != 0 && written) written = failed(errors::AgentFileWrite{}, beside, errno);
  if (!written) return fail(std::move(written).error());
  return made;
}

AtomicFile::~AtomicFile() {
  if (!beside_.empty()) ::unlink(beside_.c_str());
}

Result<> AtomicFile::replace() {
  if (::rename(beside_.c_str(), target_.c_str()) != 0) {
    const int error = errno;
    auto why = failed(errors::AgentFileReplace{}, target_, error);
    if (error == EBUSY) return fail(std::move(why).error().with_advice(errors::AgentFileIsMountPoint{}));
    return why;
  }
  beside_.clear();
  return sync_directory(target_.parent_path());
}

Result<FileBackup> FileBackup::read(const Path& path) {
  FileBackup backup;
  backup.target_ = target_of(path);
  std::error_code error;
  if (!std::filesystem::exists(backup.target_, error)) return backup;
  TRY(backup.content_, read_file(backup.target_));
  backup.access_ = wanted_access(backup.target_, {});
  return backup;
}

Result<> FileBackup::restore() const {
  if (!content_) {
    if (::unlink(target_.c_str()) != 0 && errno != ENOENT) return failed(errors::AgentFileDelete{}, target_, errno);
    return {};
  }
  if (is_up_to_date(target_, *content_, access_)) return {};
  TRY(AtomicFile old, AtomicFile::write(target_, *content_, access_));
  return old.replace();
}

bool is_up_to_date(const Path& path, std::string_view content, const Access& access) {
  struct stat there{};
  if (::stat(path.c_str(), &there) != 0 || !S_ISREG(there.st_mode)) return false;
  if (access.mode && *access.mode != (there.st_mode & kModeBits)) return false;
  if ((access.user && *access.user != there.st_uid) || (access.group && *access.group != there.st_gid)) return false;
  if (static_cast<std::size_t>(there.st_size) != content.size()) return false;
  const auto now = read_file(path);
  return now && *now == content;
}

}  // namespace cc::agent
