#include "operations/deploy/steps/install_grafana.h"

#include <filesystem>

#include <fmt/format.h>

#include "operations/deploy/steps/package_files.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

constexpr std::string_view kUploadedGrafana = "/var/tmp/config-center-grafana.deb";

ShellVariables grafana_variables(const Topology& topology) {
  return apt_variables(topology) + ShellVariables{{"repository", topology.grafana->repository},
                                                  {"fingerprint", topology.grafana->key_fingerprint},
                                                  {"file", std::string(kUploadedGrafana)}};
}

// Why the operator's files have no Grafana; empty if they have it.
std::string missing_grafana_file(const Topology& topology) {
  std::error_code error;
  if (const std::string& file = topology.grafana->package; !file.empty()) {
    if (std::filesystem::is_regular_file(file, error)) return "";
    return fmt::format("there is no file {}: correct components.grafana.package, or omit it to use the repository",
                       file);
  }
  for (const auto& each : std::filesystem::directory_iterator(topology.packages, error)) {
    if (each.path().filename().string().starts_with("grafana_") && each.path().extension() == ".deb") return "";
  }
  return fmt::format("{} has no file grafana_*.deb: add it, or remove components.grafana", topology.packages);
}

}  // namespace

Step grafana_step(const Topology& topology) {
  const Grafana& grafana = *topology.grafana;
  const std::string_view install = !grafana.package.empty()     ? "install_grafana_from_file"
                                   : !topology.packages.empty() ? "install_grafana_from_package_files"
                                                                : "install_grafana_from_repository";
  Step step{.host = grafana.host,
            .name = "package grafana",
            .check = host_script("grafana", "check_grafana"),
            .action = host_script("grafana", install, grafana_variables(topology)),
            .undo = "",
            .timeout = std::chrono::minutes(15)};
  if (!grafana.package.empty()) step.upload = Upload{.from = grafana.package, .to = std::string(kUploadedGrafana)};
  return step;
}

std::string grafana_source_script(const Topology& topology) {
  if (topology.grafana->package.empty() && topology.packages.empty())
    return host_script("grafana", "probe_grafana_repository", grafana_variables(topology));
  return host_script("grafana", "probe_grafana_file", {{"problem", missing_grafana_file(topology)}});
}

}  // namespace cc::deploy
