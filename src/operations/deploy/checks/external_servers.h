// Tests the resources that the operator provides (PostgreSQL, Redis, and files on the hosts) before the nodes depend on
// them. Nothing here modifies a server.
#pragma once

#include <string>
#include <vector>

#include "operations/deploy/checks/host_check.h"
#include "operations/deploy/checks/verify.h"
#include "operations/deploy/files/node_files.h"
#include "operations/deploy/steps/executor.h"
#include "operations/deploy/steps/step.h"

namespace cc::deploy {

// Checks, for `deploy check`, that the node on `host` has its files and can reach, log in to and write to the servers.
// The login test needs our binary; if the host does not have it yet, `local_binary` runs the test from this machine
// where possible. Returns no results for a host without a node.
std::vector<CheckResult> check_external_servers(const HostContext& hosts, const Host& host,
                                                const LocalFileContents& local_files, const Path& local_binary);

// Returns a stage that fails if a node could not use its new settings. `deploy` runs it before changing any of them. If
// a file on a host has changed, a later stage restarts its node. `binary_path` is the binary of the new release.
Stage make_external_server_check_stage(const Topology& topology, const LocalFileContents& local_files,
                                       const std::string& binary_path);

// Returns probes for `deploy verify` that test each node's login.
std::vector<HostProbe> make_external_server_probes(const Topology& topology, const LocalFileContents& local_files);

}  // namespace cc::deploy
