#include "operations/deploy/steps/program_version.h"

#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/system/process.h"
#include "base/text/text.h"
#include "operations/deploy/files/node_service.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/package_files.h"
#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/sites.h"

namespace cc::deploy {
namespace {

std::unexpected<Error> no_package(const Path& file, const ErrorValue& why) {
  return fail(errors::NotOurPackage{.file = file.string(), .cause = why});
}

struct Manifest {
  std::string name, version, dependencies, architecture;
};

Result<std::string> field(const Path& package, const char* name, const Deadline& until) {
  TRY(const ProcessResult finished, run_process({"dpkg-deb", "-f", package.string(), name}, "", until));
  if (!finished.good()) return no_package(package, trim(finished.errors));
  return std::string(trim(finished.output));
}

Result<Manifest> manifest_of_deb(const Path& package, const Deadline& until) {
  Manifest manifest;
  TRY(manifest.name, field(package, "Package", until));
  TRY(manifest.version, field(package, "Version", until));
  TRY(manifest.dependencies, field(package, "Depends", until));
  TRY(manifest.architecture, field(package, "Architecture", until));
  return manifest;
}

Result<Manifest> manifest_of_archive(const Path& package, const Deadline& until) {
  TRY(const ProcessResult finished,
      run_process({"tar", "-xzOf", package.string(), "--wildcards", "config-center-*/manifest.json"}, "", until));
  if (!finished.good()) return no_package(package, trim(finished.errors));
  boost::system::error_code error;
  const boost::json::value all = boost::json::parse(finished.output, error);
  Manifest manifest;
  for (const auto& [key, into] :
       {std::pair("name", &manifest.name), std::pair("version", &manifest.version),
        std::pair("depends", &manifest.dependencies), std::pair("architecture", &manifest.architecture)}) {
    const boost::json::value* value = error || !all.is_object() ? nullptr : all.get_object().if_contains(key);
    if (value == nullptr || !value->is_string()) return no_package(package, errors::PackageManifestLacks{.key = key});
    *into = value->get_string();
  }
  return manifest;
}

}  // namespace

std::string_view Release::form() const {
  return package.string().ends_with(kForms[1]) ? kForms[1] : kForms[0];
}

std::string Release::folder() const {
  return fmt::format("{}/releases/{}", kServiceFolder, name);
}

std::string Release::least_libc() const {
  constexpr std::string_view kBefore = "libc6 (>= ";
  const auto found = dependencies.find(kBefore);
  if (found == std::string::npos) return "";
  const auto begin = found + kBefore.size();
  return dependencies.substr(begin, dependencies.find_first_not_of("0123456789.", begin) - begin);
}

Result<Release> read_release(const Path& package, const Deadline& until) {
  TRY(const std::string bytes, read_file(package));
  Release release{.package = package};
  TRY(const Manifest manifest,
      release.form() == kForms[1] ? manifest_of_archive(package, until) : manifest_of_deb(package, until));
  if (manifest.name != "config-center")
    return no_package(package, errors::PackageOfOtherProgram{.name = manifest.name});
  release.version = manifest.version;
  release.dependencies = manifest.dependencies;
  release.architecture = manifest.architecture;
  release.name = fmt::format("{}-{}", release.version, sha256_hex(bytes).substr(0, 12));
  return release;
}

Release release_on_hosts(const std::string& name) {
  return {.name = name, .version = name.substr(0, name.rfind('-'))};
}

Stage release_stage(const Topology& topology, const Release& release) {
  Stage stage{.name = "package", .is_local = true};
  const std::string there = fmt::format("/var/tmp/config-center-{}{}", release.name, release.form());
  const ShellVariables variables =
      apt_variables(topology) + ShellVariables{{"service_folder", std::string(kServiceFolder)},
                                               {"release", release.name},
                                               {"current", std::string(kCurrentRelease)},
                                               {"uploaded", there},
                                               {"depends", release.dependencies}};
  for (const std::string& host : all_nodes(topology)) {
    Step step{.host = host,
              .name = errors::StepRelease{.release = release.name},
              .check = host_script("release", "check_release", variables)};
    if (release.package.empty()) {
      step.action = host_script("release", "refuse_missing_release", variables);
    } else {
      step.upload = Upload{.from = release.package, .to = there};
      step.action = host_script("release", "install_release", variables);
      step.timeout = std::chrono::minutes(10);
    }
    stage.steps.push_back(std::move(step));
  }
  return stage;
}

std::string choose_release(const Release& release, const Run& run) {
  return host_script("release", "choose_release",
                     {{"run", run.kept()}, {"current", std::string(kCurrentRelease)}, {"release", release.name}});
}

std::string choose_release_before(const Run& run) {
  return host_script("release", "choose_release_before",
                     {{"run", run.kept()}, {"current", std::string(kCurrentRelease)}});
}

}  // namespace cc::deploy
