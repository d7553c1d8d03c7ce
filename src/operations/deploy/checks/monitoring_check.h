// Validates the monitoring files with the programs that read them, before they are installed. Runs on the operator's
// machine with the packages prometheus and prometheus-alertmanager.
#pragma once

#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "base/system/file.h"
#include "operations/deploy/checks/host_check.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// Checks each file with promtool or amtool, and the queries of each dashboard with promtool. If a program is missing,
// its files are reported as not tested, with the name of the package. `work_dir`: an empty directory.
Result<std::vector<CheckResult>> check_monitoring(const Topology& topology, const Path& work_dir,
                                                  const Deadline& deadline);

// Finds the receivers of an alert with these labels ("severity=critical"), according to an alertmanager.yml.
Result<std::vector<std::string>> resolve_alert_receivers(const Path& alertmanager_config,
                                                         const std::vector<std::string>& labels,
                                                         const Deadline& deadline);

// The Debian package that contains promtool or amtool.
std::string_view debian_package_name(std::string_view program);

}  // namespace cc::deploy
