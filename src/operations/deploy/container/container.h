// The installation as containers on one machine: a Dockerfile, and a compose file with all components. Pure functions
// of the topology. Secrets are only in files of their own, to which the compose file refers.
#pragma once

#include <map>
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

// The variables of the node on `host` in the compose file, except those that the user sets for a single start.
std::map<std::string, std::string> container_node_environment(const Topology& topology, const std::string& host);

// Unless the topology names another storage, all nodes keep their backups in this directory beside the compose file.
// `docker compose down --volumes` does not delete it. It must exist, and the containers' user must be able to write it.
inline constexpr std::string_view kComposeBackupDirectory = "backups/nodes";
bool uses_compose_backup_directory(const Topology& topology);

// ".env": the variables of the compose file, with initial values.
std::string render_env_file(const Topology& topology, std::string_view version);

// Returns all files above, plus those in config/ that the compose file mounts, with paths relative to the
// installation's directory. Files that users edit are `create_only`. Files marked `is_secret` come from the nodes'
// settings, and their directory must be inaccessible to other users.
RenderedFiles render_container_files(const Topology& topology, std::string_view version,
                                     const LocalFileContents& local_files = {});

}  // namespace cc::deploy
