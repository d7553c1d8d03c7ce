// Checks which other users can read or write files with secrets.
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <system_error>

#include <filesystem>
#include <optional>

#include "server/node/settings/errors.h"
#include "server/node/settings/settings.h"

namespace cc::node {
namespace {

// Container engines mount secrets and settings read-only or as single files, and set their modes. Only processes in
// the container can access them.
bool is_mounted_secret(const Path& file) {
  const std::string path = file.string();
  if (path.starts_with("/run/secrets/") || path.starts_with("/var/run/secrets/")) return true;
  struct statvfs system{};
  if (::statvfs(file.c_str(), &system) == 0 && (system.f_flag & ST_RDONLY) != 0) return true;
  struct statx found{};
  return ::statx(AT_FDCWD, file.c_str(), 0, 0, &found) == 0 && (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

// Whether the permissions of a parent directory prevent access by other users.
bool has_private_ancestor(const Path& file) {
  std::error_code ignored;
  for (Path directory = std::filesystem::canonical(file, ignored).parent_path(); !directory.empty();
       directory = directory.parent_path()) {
    struct stat found{};
    if (::stat(directory.c_str(), &found) == 0 && (found.st_mode & S_IXOTH) == 0) return true;
    if (directory == directory.root_path()) break;
  }
  return false;
}

// Returns 0 for a file that does not exist, that other users cannot reach, or that is mounted as a secret.
mode_t world_permissions(const Path& file) {
  struct stat found{};
  if (::stat(file.c_str(), &found) != 0 || !S_ISREG(found.st_mode)) return 0;
  const mode_t mode = found.st_mode & S_IRWXO;
  return mode == 0 || is_mounted_secret(file) || has_private_ancestor(file) ? 0 : mode;
}

// Lists all files with secrets, each with the setting that names it.
std::vector<SecretFile> list_secret_files(const Settings& settings) {
  std::vector<SecretFile> files = settings.secret_files;
  const auto add = [&](std::string_view setting, const std::string& file) {
    if (!file.empty()) files.push_back({.setting_name = std::string(setting), .file = file});
  };
  add("server.tls.key_file", settings.server.tls_key_file);
  add("raft.tls.key_file", settings.raft.tls_key_file);
  add("vault.token_file", settings.vault.token_file);
  return files;
}

Error world_readable_error(const SecretFile& secret) {
  return errors::SecretFileReadableByAll{.setting = secret.setting_name, .file = secret.file.string()};
}

}  // namespace

Result<> check_secret_file_permissions(const Settings& settings) {
  for (const SecretFile& secret_file : list_secret_files(settings)) {
    const mode_t mode = world_permissions(secret_file.file);
    if ((mode & S_IWOTH) != 0) {
      return fail(
          errors::SecretFileWritableByAll{.setting = secret_file.setting_name, .file = secret_file.file.string()});
    }
    if ((mode & S_IROTH) != 0 && settings.is_production()) return fail(world_readable_error(secret_file));
  }
  return {};
}

std::vector<Error> collect_secret_file_warnings(const Settings& settings) {
  std::vector<Error> warnings;
  std::optional<Path> reported;  // reports a settings file only once
  for (const SecretFile& secret_file : list_secret_files(settings)) {
    if ((world_permissions(secret_file.file) & S_IROTH) == 0 || reported == secret_file.file) continue;
    reported = secret_file.file;
    warnings.push_back(world_readable_error(secret_file));
  }
  return warnings;
}

}  // namespace cc::node
