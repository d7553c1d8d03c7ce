// Installs packages from files of the operator, for hosts without access to a package repository. Each host gets a
// local repository with these files, from which APT installs packages and their dependencies. Files in a
// directory with the name of a release of Debian, such as "13", are only for hosts of that release.
#pragma once

#include <string>
#include <string_view>

#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/steps/step.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

inline constexpr std::string_view kLocalAptRepositoryDir = "/var/lib/config-center-packages";  // on the hosts

Step make_local_apt_repository_step(const Topology& topology, const Host& host);

// The variables that scripts/apt.sh needs. If the topology names package files, APT uses no other sources.
ShellVariables apt_shell_variables(const Topology& topology);

}  // namespace cc::deploy
