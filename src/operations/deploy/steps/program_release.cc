#include "operations/deploy/steps/program_release.h"

#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/error_json.h"
#include "base/system/process.h"
#include "base/text/text.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/local_repository.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

std::unexpected<Error> invalid_package_error(const Path& file, const MessageArg& reason) {
  return fail(errors::NotOurPackage{.file = file.string(), .cause = reason});
}

// Each function fills in what the package says about itself, and returns the name of its program.
Result<std::string> read_deb_manifest(ProgramRelease& release, const Deadline& deadline) {
  const Path& package = release.package_path;
  std::string program;
  for (const auto& [key, out] :
       {std::pair("Package", &program), std::pair("Version", &release.version),
        std::pair("Depends", &release.package_depends), std::pair("Architecture", &release.architecture)}) {
    TRY(const ProcessResult result, run_process({"dpkg-deb", "-f", package.string(), key}, "", deadline));
    if (!result.succeeded()) return invalid_package_error(package, trim(result.stderr_text));
    *out = trim(result.stdout_text);
  }
  return program;
}

Result<std::string> read_archive_manifest(ProgramRelease& release, const Deadline& deadline) {
  const Path& package = release.package_path;
  TRY(const ProcessResult result,
      run_process({"tar", "-xzOf", package.string(), "--wildcards", "config-center-*/manifest.json"}, "", deadline));
  if (!result.succeeded()) return invalid_package_error(package, trim(result.stderr_text));
  const boost::json::object manifest = parse_json_object_or_empty(result.stdout_text);
  std::string program;
  for (const auto& [key, out] :
       {std::pair("name", &program), std::pair("version", &release.version),
        std::pair("depends", &release.package_depends), std::pair("architecture", &release.architecture)}) {
    const boost::json::value* value = manifest.if_contains(key);
    if (value == nullptr || !value->is_string())
      return invalid_package_error(package, errors::PackageManifestMissingKey{.key = key});
    *out = value->get_string();
  }
  return program;
}

}  // namespace

std::string_view ProgramRelease::package_suffix() const {
  return package_path.string().ends_with(kPackageSuffixes[1]) ? kPackageSuffixes[1] : kPackageSuffixes[0];
}

std::string ProgramRelease::install_dir() const {
  return fmt::format("{}/releases/{}", kInstallDir, name);
}

std::string ProgramRelease::min_libc_version() const {
  constexpr std::string_view kPrefix = "libc6 (>= ";
  const auto found = package_depends.find(kPrefix);
  if (found == std::string::npos) return "";
  const auto begin = found + kPrefix.size();
  return package_depends.substr(begin, package_depends.find_first_not_of("0123456789.", begin) - begin);
}

Result<ProgramRelease> inspect_package(const Path& package, const Deadline& deadline) {
  TRY(const std::string bytes, read_file(package));
  ProgramRelease release{.package_path = package};
  const bool is_archive = release.package_suffix() == kPackageSuffixes[1];
  TRY(const std::string program,
      is_archive ? read_archive_manifest(release, deadline) : read_deb_manifest(release, deadline));
  if (program != "config-center") return invalid_package_error(package, errors::PackageOfOtherProgram{.name = program});
  release.name = fmt::format("{}-{}", release.version, sha256_hex(bytes).substr(0, 12));
  return release;
}

ProgramRelease make_installed_release(const std::string& name) {
  return {.name = name, .version = name.substr(0, name.rfind('-'))};
}

Stage make_release_install_stage(const Topology& topology, const ProgramRelease& release) {
  Stage stage{.name = "package", .has_host_local_checks = true};
  const std::string remote_path = fmt::format("/var/tmp/config-center-{}{}", release.name, release.package_suffix());
  const ShellVariables variables =
      apt_shell_variables(topology) + ShellVariables{{"service_dir", std::string(kInstallDir)},
                                                     {"release", release.name},
                                                     {"current_link", std::string(kCurrentReleaseLink)},
                                                     {"upload_file", remote_path},
                                                     {"depends", release.package_depends}};
  for (const std::string& host : all_node_hosts(topology)) {
    Step step{.host = host,
              .name = errors::StepRelease{.release = release.name},
              .check_script = make_host_script("release", "check_release", variables)};
    if (release.package_path.empty()) {
      step.apply_script = make_host_script("release", "reject_missing_release", variables);
    } else {
      step.upload = FileUpload{.local_path = release.package_path, .remote_path = remote_path};
      step.apply_script = make_host_script("release", "install_release", variables);
      step.timeout = std::chrono::minutes(10);
    }
    stage.steps.push_back(std::move(step));
  }
  return stage;
}

std::string release_activation_script(const ProgramRelease& release, const DeploymentRun& run) {
  return make_host_script(
      "release", "activate_release",
      {{"run_dir", run.state_dir()}, {"current_link", std::string(kCurrentReleaseLink)}, {"release", release.name}});
}

std::string release_rollback_script(const DeploymentRun& run) {
  return make_host_script("release", "activate_previous_release",
                          {{"run_dir", run.state_dir()}, {"current_link", std::string(kCurrentReleaseLink)}});
}

}  // namespace cc::deploy
