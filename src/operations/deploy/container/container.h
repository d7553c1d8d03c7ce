// The installation as containers on one machine: a Dockerfile, and a compose file with all components. Pure functions
// of the topology. Secrets are only in files of their own, to which the compose file refers.
#pragma once

#include <string>
#include <string_view>

#include "operations/deploy/files/rendered_files.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// The Dockerfile of the repository, with the base image and the data directory of the topology.
std::string render_dockerfile(const Topology& topology);

// All components of the topology on one network, with one service for each host of a component. Components listen on
// their default ports there. The host publishes the ports of the section `container` and the monitoring pages.
std::string render_compose_file(const Topology& topology);

// ".env": the variables of the compose file, with initial values.
std::string render_env_file(const Topology& topology, std::string_view version);

// Returns all files above, plus those in config/ that the compose file mounts, with paths relative to the
// installation's directory. Files that users edit are `create_only`. Files marked `is_secret` come from the nodes'
// settings, and their directory must be inaccessible to other users.
RenderedFiles render_container_files(const Topology& topology, std::string_view version,
                                     const LocalFileContents& local_files = {});

}  // namespace cc::deploy
