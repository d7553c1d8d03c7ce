#include "operations/deploy/steps/package_files.h"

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

constexpr std::string_view kUploaded = "/var/tmp/config-center-packages.tar";

// Identifies a set of packages by file names and sizes, since the names contain the versions.
std::string fingerprint(const Path& folder) {
  std::vector<std::string> files;
  std::error_code error;
  for (const auto& each : std::filesystem::recursive_directory_iterator(folder, error)) {
    if (each.path().extension() == ".deb")
      files.push_back(fmt::format("{} {}", each.path().lexically_relative(folder).string(), each.file_size(error)));
  }
  std::ranges::sort(files);
  return sha256_hex(fmt::format("{}", fmt::join(files, "\n")));
}

}  // namespace

Step package_files_step(const Topology& topology, const Host& host) {
  const ShellVariables variables =
      apt_variables(topology) + ShellVariables{{"folder", std::string(kPackagesFolder)},
                                               {"fingerprint", fingerprint(topology.packages)},
                                               {"uploaded", std::string(kUploaded)}};
  return {.host = host.name,
          .name = errors::StepPackageFiles{},
          .check = host_script("install", "check_package_files", variables),
          .action = host_script("install", "install_package_files", variables),
          .undo = "",
          .upload = Upload{.from = topology.packages, .to = std::string(kUploaded)},
          .timeout = std::chrono::minutes(15)};
}

ShellVariables apt_variables(const Topology& topology) {
  return {{"apt_sources", topology.packages.empty() ? "" : fmt::format("{}/sources.list", kPackagesFolder)}};
}

}  // namespace cc::deploy
