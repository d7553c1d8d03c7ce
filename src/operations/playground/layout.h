// The layout of a playground: the number of nodes, whether it has the other components, and all ports. Stored in its
// directory, because the data of the servers contain the ports.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "operations/playground/component.h"

namespace cc::playground {

using PortMap = std::map<std::string, Port>;  // Keyed by listener: "node1", "node1.raft".

struct Layout {
  unsigned node_count = 3;
  bool full_stack = false;
  PortMap ports;
};

inline constexpr unsigned kBalancerCount = 2, kDatabaseCount = 3, kCacheCount = 2, kSentinelCount = 3;

// Returns "node2" for ("node", 2).
std::string indexed_name(std::string_view name, unsigned number);

// Names of all ports of such a playground, in the order in which --port-base assigns them.
std::vector<std::string> port_names(unsigned node_count, bool full_stack);

// Assigns consecutive ports from `base_port`, failing with already_exists if one is in use. Without a base, picks free
// ports outside the ephemeral range.
Result<PortMap> allocate_ports(const std::vector<std::string>& names, std::optional<Port> base_port);
// Returns already_exists if one of the ports is in use.
Result<> check_ports_free(const PortMap& ports);

// Reads the layout; nullopt if the directory contains no playground.
Result<std::optional<Layout>> read_layout(const Path& directory);
Result<> write_layout(const Path& directory, const Layout& layout);

}  // namespace cc::playground
