// The layout of a playground: the number of nodes, whether it has the other components, and all ports. Stored in its
// folder, because the data of the servers contain the ports.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "operations/playground/component.h"

namespace cc::playground {

using Ports = std::map<std::string, Port>;  // by what listens there: "node1", "node1.raft"

struct Layout {
  unsigned nodes = 3;
  bool full = false;
  Ports ports;
};

inline constexpr unsigned kBalancers = 2, kDatabases = 3, kCaches = 2, kSentinels = 3;

// "node", 2: "node2".
std::string numbered(std::string_view name, unsigned number);

// Names of all ports of such a playground, in the order in which --port-base assigns them.
std::vector<std::string> port_names(unsigned nodes, bool full);

// Assigns consecutive ports from `base`, or free ports outside the range for outgoing connections. already_exists if a
// port from `base` on is in use.
Result<Ports> choose_ports(const std::vector<std::string>& names, std::optional<Port> base);
// Returns already_exists if one of the ports is in use.
Result<> must_be_free(const Ports& ports);

// Reads the layout; nullopt if the folder contains no playground.
Result<std::optional<Layout>> read_layout(const Path& folder);
Result<> keep_layout(const Path& folder, const Layout& layout);

}  // namespace cc::playground
