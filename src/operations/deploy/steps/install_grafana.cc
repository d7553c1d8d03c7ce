#include "operations/deploy/steps/install_grafana.h"

#include <filesystem>

#include "operations/deploy/scripts/errors.h"
#include "operations/deploy/steps/errors.h"
#include "operations/deploy/steps/local_repository.h"
#include "operations/deploy/steps/shell_script.h"

namespace cc::deploy {
namespace {

constexpr std::string_view kUploadedGrafana = "/var/tmp/config-center-grafana.deb";

ShellVariables grafana_variables(const Topology& topology) {
  return apt_shell_variables(topology) + ShellVariables{{"repository", topology.grafana->repository},
                                                        {"fingerprint", topology.grafana->key_fingerprint},
                                                        {"file", std::string(kUploadedGrafana)}};
}

// The variables of probe_grafana_file: why the operator's files have no Grafana, if they have none.
ShellVariables grafana_file_variables(const Topology& topology) {
  const auto problem = [](std::string_view phrase, const std::string& path) {
    return ShellVariables{{"problem", std::string(phrase)}, {"path", path}};
  };
  std::error_code error;
  if (const std::string& file = topology.grafana->package; !file.empty())
    return problem(std::filesystem::is_regular_file(file, error) ? "" : errors::GrafanaFileMissing::kReason, file);
  for (const auto& entry : std::filesystem::directory_iterator(topology.packages_dir, error)) {
    if (entry.path().filename().string().starts_with("grafana_") && entry.path().extension() == ".deb")
      return problem("", "");
  }
  return problem(errors::GrafanaNotInPackages::kReason, topology.packages_dir);
}

}  // namespace

Step make_grafana_install_step(const Topology& topology) {
  const GrafanaSpec& grafana = *topology.grafana;
  const std::string_view install = !grafana.package.empty()         ? "install_grafana_from_file"
                                   : !topology.packages_dir.empty() ? "install_grafana_from_package_files"
                                                                    : "install_grafana_from_repository";
  Step step{.host = grafana.host,
            .name = errors::StepGrafanaPackage{},
            .check_script = make_host_script("grafana", "check_grafana"),
            .apply_script = make_host_script("grafana", install, grafana_variables(topology)),
            .timeout = std::chrono::minutes(15)};
  if (!grafana.package.empty())
    step.upload = FileUpload{.local_path = grafana.package, .remote_path = std::string(kUploadedGrafana)};
  return step;
}

std::string grafana_package_source_check_script(const Topology& topology) {
  if (topology.grafana->package.empty() && topology.packages_dir.empty())
    return make_host_script("grafana", "probe_grafana_repository", grafana_variables(topology));
  return make_host_script("grafana", "probe_grafana_file", grafana_file_variables(topology));
}

}  // namespace cc::deploy
