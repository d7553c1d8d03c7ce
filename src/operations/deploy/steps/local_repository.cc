#include "operations/deploy/steps/local_repository.h"

#include <algorithm>
#include <filesystem>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/crypto/crypto.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

constexpr std::string_view kPackagesUploadPath = "/var/tmp/config-center-packages.tar";

// Identifies a set of packages by file names and sizes, since the names contain the versions.
std::string packages_fingerprint(const Path& directory) {
  std::vector<std::string> files;
  std::error_code error;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory, error)) {
    if (entry.path().extension() == ".deb")
      files.push_back(
          fmt::format("{} {}", entry.path().lexically_relative(directory).string(), entry.file_size(error)));
  }
  std::ranges::sort(files);
  return sha256_hex(fmt::format("{}", fmt::join(files, "\n")));
}

}  // namespace

Step make_local_apt_repository_step(const Topology& topology, const Host& host) {
  const ShellVariables variables =
      apt_shell_variables(topology) + ShellVariables{{"directory", std::string(kLocalAptRepositoryDir)},
                                                     {"fingerprint", packages_fingerprint(topology.packages_dir)},
                                                     {"upload_file", std::string(kPackagesUploadPath)}};
  return {.host = host.name,
          .name = errors::StepPackageFiles{},
          .check_script = make_host_script("install", "check_package_files", variables),
          .apply_script = make_host_script("install", "install_package_files", variables),
          .upload = FileUpload{.local_path = topology.packages_dir, .remote_path = std::string(kPackagesUploadPath)},
          .timeout = std::chrono::minutes(15)};
}

ShellVariables apt_shell_variables(const Topology& topology) {
  return {{"apt_sources", topology.packages_dir.empty() ? "" : fmt::format("{}/sources.list", kLocalAptRepositoryDir)}};
}

}  // namespace cc::deploy
