// The services on the hosts: their units, the files that they read at start, and their readiness checks.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "operations/deploy/files/rendered_files.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

struct SystemdService {
  std::string component;  // "app"
  std::string host;
  std::string unit_name;         // "haproxy.service"
  std::string readiness_script;  // a script for root that succeeds when the service is ready
  // How much the service rereads on reload. With `full`, a deployment restarts it only if its unit or arguments
  // changed. `partial` covers certificates or the log level, for `deploy reload`. A unit with a reload command may
  // still be `none`: Debian's node exporter exits on reload.
  enum class ReloadSupport { none, partial, full } reload_support = ReloadSupport::none;
  std::string site = {};  // The host's site; empty for the main site.
};

// Returns the services in start order, each after its dependencies.
std::vector<SystemdService> list_services(const Topology& topology, const Secrets& secrets);

// Returns the unit that reads the file, or "" if there is none.
std::string find_owning_systemd_unit(std::string_view path);

// A script that waits until the service is ready, or fails with the reason.
std::string readiness_wait_script(const SystemdService& service);

// Starts or restarts the service if it does not run with the current files, and waits until it is ready.
// `release_name`: for a node, the release that it runs. Undo stops a service that was not active before, and restarts
// others with their previous files.
Step make_ensure_running_step(const SystemdService& service, const RenderedFiles& files, std::string_view release_name,
                              const DeploymentRun& run);

// Reloads the settings of a running service without interruption. Does nothing if the service does not run. nullopt if
// it cannot reload.
std::optional<Step> make_reload_step(const SystemdService& service, const DeploymentRun& run);

// Undo starts the service, and waits until it is ready.
Step make_stop_step(const SystemdService& service);

}  // namespace cc::deploy
