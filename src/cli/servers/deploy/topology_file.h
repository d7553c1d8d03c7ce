// Reads and validates the topology of a command, including the settings of nodes.
#pragma once

#include <string>

#include "base/result.h"
#include "base/system/file.h"
#include "operations/deploy/files/secrets.h"
#include "operations/deploy/topology/topology.h"

namespace CLI {
class App;
}

namespace cc::cli {

// Adds -t, --topology; default: "topology.yaml".
void add_topology_option(CLI::App& command, std::string& file);

// Returns a usage error with all errors, including those in settings of nodes. If there is no such file, the error
// explains how to create one.
Result<deploy::Topology> read_topology_file(const std::string& file);

// Reads the local files that the settings of nodes name. Returns a usage error if one is missing.
Result<deploy::LocalFileContents> load_local_files(const Path& directory, const deploy::Topology& topology);

// Returns a usage error if the component ("database", "cache", "sentinel") is run by the operator.
Result<> require_managed_component(const deploy::Topology& topology, std::string_view component);

// Reads the passwords and certificates of the installation whose topology is in that directory. Creates missing ones
// and renews certificates.
Result<deploy::Secrets> load_or_create_secrets(const Path& directory, const deploy::Topology& topology);

}  // namespace cc::cli
