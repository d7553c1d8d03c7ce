// What the operator provides for the nodes: PostgreSQL, Redis, and files on their hosts. They are tested before the
// nodes depend on them. Nothing here changes a server.
#pragma once

#include <string>
#include <vector>

#include "operations/deploy/checks/host_check.h"
#include "operations/deploy/checks/verify.h"
#include "operations/deploy/files/node_files.h"
#include "operations/deploy/steps/executor.h"
#include "operations/deploy/steps/step.h"

namespace cc::deploy {

// For `deploy check`: whether the node on `host` has its files, reaches the servers, and may log in and write there.
// The login needs our program. If the host does not have it yet, `local_binary` tests it from this machine, where that
// is possible. Empty for a host without a node.
std::vector<CheckResult> check_external_servers(const HostPool& hosts, const Host& host,
                                                const LocalFileContents& local_files, const Path& local_binary);

// For `deploy`, before the settings of any node change: fails if a node could not use new settings. If a file on a host
// has changed, a later stage restarts its node. `program`: of the new release.
Stage make_external_servers_stage(const Topology& topology, const LocalFileContents& local_files,
                                  const std::string& program);

// For `deploy verify`: the login of each node.
std::vector<HostProbe> make_external_server_probes(const Topology& topology, const LocalFileContents& local_files);

}  // namespace cc::deploy
