#include "operations/playground/programs.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/clock.h"
#include "base/errors.h"
#include "base/system/file.h"
#include "base/system/process.h"
#include "base/text/text.h"
#include "operations/playground/errors.h"

namespace cc::playground {
namespace {

const std::array<ExternalProgram, 11>& all_programs() {
  static const std::array<ExternalProgram, 11> programs{
      {{"haproxy", "haproxy"},
       {"initdb", "postgresql"},
       {"postgres", "postgresql"},
       {"pg_basebackup", "postgresql"},
       {"redis-server", "redis-server"},
       {"prometheus", "prometheus"},
       {"prometheus-alertmanager", "prometheus-alertmanager"},
       {"prometheus-node-exporter", "prometheus-node-exporter", true},
       {"prometheus-postgres-exporter", "prometheus-postgres-exporter", true},
       {"prometheus-redis-exporter", "prometheus-redis-exporter", true},
       {"grafana-server", "grafana", true}}};
  return programs;
}

// The installed PostgreSQL with the latest version.
Path postgresql_bin_dir() {
  Path latest;
  int version = 0;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator("/usr/lib/postgresql", error)) {
    int number = 0;
    const std::string name = entry.path().filename().string();
    std::from_chars(name.data(), name.data() + name.size(), number);
    if (number > version && std::filesystem::exists(entry.path() / "bin/initdb", error)) {
      version = number;
      latest = entry.path() / "bin";
    }
  }
  return latest;
}

std::vector<Path> search_directories() {
  std::vector<Path> directories;
  // This directory is searched first, so that all PostgreSQL programs have the same version.
  if (const Path postgresql = postgresql_bin_dir(); !postgresql.empty()) directories.push_back(postgresql);
  const char* path = std::getenv("PATH");
  for (const std::string_view directory : split(path != nullptr ? path : "", ':'))
    if (!directory.empty()) directories.emplace_back(directory);
  for (const char* directory : {"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/usr/share/grafana/bin"})
    directories.emplace_back(directory);
  return directories;
}

std::vector<std::string> package_names(const std::vector<ExternalProgram>& programs) {
  std::vector<std::string> packages;
  for (const ExternalProgram& program : programs)
    if (std::ranges::find(packages, program.package) == packages.end()) packages.push_back(program.package);
  return packages;
}

Result<> run_apt(std::vector<std::string> arguments) {
  if (::geteuid() != 0) arguments.insert(arguments.begin(), {"sudo", "-n"});
  const SystemClock clock;
  TRY(const ProcessResult result, run_process(arguments, "", Deadline(clock, clock.now() + std::chrono::minutes(15))));
  if (result.succeeded()) return {};
  return fail(errors::PlaygroundCommandFailed{.command = fmt::to_string(fmt::join(arguments, " ")),
                                              .status = result.exit_code,
                                              .output = trim(result.stderr_text)});
}

}  // namespace

std::vector<ExternalProgram> ProgramInventory::missing_programs(bool is_optional) const {
  std::vector<ExternalProgram> result;
  std::ranges::copy_if(missing, std::back_inserter(result),
                       [&](const ExternalProgram& program) { return program.is_optional == is_optional; });
  return result;
}

ProgramInventory find_programs() {
  ProgramInventory programs;
  const std::vector<Path> directories = search_directories();
  for (const ExternalProgram& program : all_programs()) {
    const auto found = std::ranges::find_if(
        directories, [&](const Path& directory) { return ::access((directory / program.name).c_str(), X_OK) == 0; });
    if (found == directories.end()) {
      programs.missing.push_back(program);
    } else {
      programs.paths_by_name[program.name] = (*found / program.name).string();
    }
  }
  return programs;
}

Result<> check_programs_installed(const ProgramInventory& programs) {
  const auto missing = programs.missing_programs(false);
  if (missing.empty()) return {};
  Error error = errors::PlaygroundProgramsMissing{};
  for (const ExternalProgram& program : missing)
    error = std::move(error).with_advice(
        errors::OnIndentedLine{.text = errors::ProgramOfPackage{.program = program.name, .package = program.package}});
  const std::string packages = fmt::to_string(fmt::join(package_names(missing), " "));
  return fail(std::move(error).with_advice(errors::InstallMissingPrograms{.packages = packages}));
}

Result<> install_missing_programs(const ProgramInventory& programs) {
  std::vector<ExternalProgram> to_install = programs.missing;
  // Not a Debian package.
  std::erase_if(to_install, [](const ExternalProgram& program) { return program.package == "grafana"; });
  if (to_install.empty()) return {};
  TRYV(run_apt({"apt-get", "update", "-qq"}));
  std::vector<std::string> command{"env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "install", "-y",
                                   "-qq", "--no-install-recommends"};
  std::ranges::copy(package_names(to_install), std::back_inserter(command));
  return run_apt(std::move(command));
}

}  // namespace cc::playground
