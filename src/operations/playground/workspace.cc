#include "operations/playground/workspace.h"

#include <sys/ipc.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <utility>

#include <pwd.h>

#include "base/text/text.h"
#include "operations/playground/errors.h"

namespace cc::playground {
namespace {

constexpr unsigned kTraversableMode = 0711;  // PostgreSQL's user may enter this directory but not list it

Result<> chown_error(const Path& path) {
  return fail(errors::PlaygroundOwnerNotSet{.path = path.string(), .cause = std::strerror(errno)});
}

Result<> make_owned_directory(const Path& path, const std::optional<SystemUser>& owner) {
  TRYV(make_directories(path, 0700));
  if (owner && ::chown(path.c_str(), owner->uid, owner->gid) != 0) return chown_error(path);
  return {};
}

}  // namespace

Result<Workspace> Workspace::make_temporary() {
  const char* tmpdir = std::getenv("TMPDIR");
  std::string pattern =
      Path(tmpdir != nullptr && *tmpdir != '\0' ? tmpdir : "/tmp") / "config-center-playground-XXXXXX";
  if (::mkdtemp(pattern.data()) == nullptr)
    return fail(errors::PlaygroundDirectoryCreateFailed{.directory = pattern, .cause = std::strerror(errno)});
  Workspace workspace(Path(pattern), true);
  ::chmod(pattern.c_str(), kTraversableMode);
  TRYV(make_directories(workspace.log_dir(), 0700));
  return workspace;
}

Result<Workspace> Workspace::open(const Path& path) {
  std::error_code error;
  const Path absolute = std::filesystem::absolute(path, error).lexically_normal();
  // These characters need different escapes in YAML, SQL and the settings of Redis.
  if (absolute.string().find_first_of(" \t\n'\"\\:#{}") != std::string::npos)
    return fail(errors::PlaygroundDirectoryName{.directory = path.string()});
  TRYV(make_directories(absolute, kTraversableMode));
  Workspace workspace(absolute, false);
  TRYV(make_directories(workspace.log_dir(), 0700));
  return workspace;
}

Workspace::~Workspace() {
  if (!temporary_ || path_.empty()) return;
  std::error_code error;
  std::filesystem::remove_all(path_, error);
}

Workspace::Workspace(Workspace&& other) noexcept
    : path_(std::exchange(other.path_, {})), temporary_(other.temporary_) {}

Result<std::optional<SystemUser>> find_database_user(const Path& directory) {
  if (::geteuid() != 0) return std::nullopt;
  const passwd* found = ::getpwnam("postgres");
  if (found == nullptr) found = ::getpwnam("nobody");
  if (found == nullptr) return fail(errors::PlaygroundNoDatabaseUser{});
  for (Path ancestor = directory; ancestor != ancestor.root_path(); ancestor = ancestor.parent_path()) {
    struct stat status{};
    if (::stat(ancestor.c_str(), &status) == 0 && (status.st_mode & S_IXOTH) == 0) {
      return fail(errors::PlaygroundDirectoryPrivate{.directory = ancestor.string()});
    }
  }
  return SystemUser{.uid = found->pw_uid, .gid = found->pw_gid};
}

Result<> write_component_files(const ComponentGroup& group, const Path& log_dir) {
  for (const Component& component : group.components) {
    TRYV(make_owned_directory(component.working_dir, component.user));
    std::error_code error;
    std::filesystem::remove(log_dir / (component.name + ".log"), error);
  }
  for (const ComponentFile& file : group.files) {
    std::error_code error;
    if (file.create_only && std::filesystem::exists(file.path, error)) continue;
    TRYV(make_directories(file.path.parent_path(), 0700));
    TRYV(write_file(file.path, file.content, 0600));
    if (file.owner && ::chown(file.path.c_str(), file.owner->uid, file.owner->gid) != 0) return chown_error(file.path);
  }
  return {};
}

void remove_stale_shared_memory(const Path& directory) {
  for (unsigned number = 1; number <= kDatabaseCount; ++number) {
    // A server that exited normally has removed this file.
    const auto text = read_file(directory / indexed_name("postgres", number) / "data/postmaster.pid");
    if (!text) continue;
    const auto lines = split(*text, '\n');
    if (lines.size() <= 6) continue;
    const auto fields = split(trim(lines[6]), ' ');
    const auto id = parse_uint(fields.back(), "segment");
    const auto key = parse_uint(fields.front(), "key");
    if (!id || !key) continue;
    // After a reboot the ID may belong to another program. The key is computed from the server's data directory.
    ::shmid_ds segment{};
    const int segment_id = static_cast<int>(*id);
    if (::shmctl(segment_id, IPC_STAT, &segment) == 0 && segment.shm_nattch == 0 &&
        static_cast<std::uint32_t>(segment.shm_perm.__key) == static_cast<std::uint32_t>(*key))
      ::shmctl(segment_id, IPC_RMID, nullptr);
  }
}

}  // namespace cc::playground
