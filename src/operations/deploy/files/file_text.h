// Common text of rendered files.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// The comment at the beginning of a file: which program wrote it, and where to put custom settings (a sentence).
std::string header_comment(std::string_view own_settings);

// "host:port" for each host name, separated by commas.
std::string hosts_and_ports(const Topology& topology, const std::vector<std::string>& names, Port port);

}  // namespace cc::deploy
