// What other parts of a deployment need to know about a node: paths, units, members.
#pragma once

#include <string>
#include <string_view>

#include "operations/deploy/steps/shell_script.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

inline constexpr std::string_view kNodeUnitName = "config-center.service";
inline constexpr std::string_view kNodeUser = "config-center";
inline constexpr std::string_view kNodeSettingsPath = "/etc/config-center/config.yaml";
inline constexpr std::string_view kInstallDir = "/opt/config-center";
// A link to a directory in releases/.
inline constexpr std::string_view kCurrentReleaseLink = "/opt/config-center/current";
inline constexpr std::string_view kBinaryPath = "/opt/config-center/current/bin/config-center";

// The directory in which the voter on `host` stores its backups. By default it is outside of the data directory. Empty
// if they are in an object store.
std::string local_backup_directory(const AppSpec& app, std::string_view host);
inline constexpr std::string_view kDefaultBackupDirectory = "/var/lib/config-center-backups";

// All current voters, including those that joined later, in the format of raft.peers:
// "1@10.0.0.21:7848,2@10.0.0.22:7848".
std::string format_voters(const Topology& topology);

// The variables for `as_node` of scripts/node.sh, and $binary and $node_unit.
ShellVariables node_shell_variables();

// A script for root that succeeds on the leader's host. The leader is restarted last, so that leadership moves only
// once.
std::string leader_check_script(const AppSpec& app);

// A script for root on the host of a voter, before its restart. Fails if that node works and another voter does not.
std::string wait_for_other_voters_script(const Topology& topology, const std::string& host);

// The text of topology.yaml with *** in place of the secrets that it contains: settings of the nodes, and variables of
// containers.
std::string redact_secrets(std::string text, const Topology& topology);

}  // namespace cc::deploy
