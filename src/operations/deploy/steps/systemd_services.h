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
  std::string unit;              // "haproxy.service"
  std::string readiness_script;  // a script for root that succeeds when the service is ready
  // What the service reads again on reload. all: a deployment only restarts it if the unit or its arguments have
  // changed. some: certificates or the log level, for `deploy reload` by an operator. Not every unit with a reload
  // command is listed: Debian's node exporter exits on reload.
  enum class ReloadSupport { none, partial, full } reload_support = ReloadSupport::none;
  std::string site = {};  // of the host; empty: the main site
};

// In the order in which they are started: a service comes after those that it needs.
std::vector<SystemdService> list_services(const Topology& topology, const Secrets& secrets);

// The unit that reads the file; empty: none.
std::string find_owning_unit(std::string_view path);

// A script that waits until the service is ready, or fails with the reason.
std::string readiness_wait_script(const SystemdService& service);

// Starts or restarts the service if it does not run with the current files, and waits until it is ready. `release`: for
// a node, the release that it runs. Undo stops a service that was not active before, and restarts others with their
// previous files.
Step make_ensure_running_step(const SystemdService& service, const RenderedFiles& files, std::string_view release,
                              const DeploymentRun& run);

// Reloads the settings of a running service without interruption. Does nothing if the service does not run. nullopt if
// it cannot reload.
std::optional<Step> make_reload_step(const SystemdService& service, const DeploymentRun& run);

// Undo starts the service, and waits until it is ready.
Step make_stop_step(const SystemdService& service);

}  // namespace cc::deploy
