// Parses the nodes of a group: "node-a@10.0.0.1:7848,node-b@10.0.0.2:7848".
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "store/consensus/log.h"

namespace cc::node {

// invalid_argument unless `host_port` is host:port with a port from 1 on.
Result<> validate_host_port(std::string_view host_port);

// invalid_argument, with the wrong member, for invalid text or if `self` is missing. "" is an empty list.
Result<std::vector<consensus::Peer>> parse_peers(std::string_view text, const NodeId& self);

// Whether one of the comma-separated shell patterns, such as "node-[0-9],paris-*", matches the whole ID.
bool matches_node_pattern(std::string_view patterns, const NodeId& node);

// For the value of raft.parse_observer_environments: "PATTERNS=ENVIRONMENTS; …".
Result<> validate_observer_environments(std::string_view setting_value);
// Those of all parts that match the node, sorted; "*" stands for all. requires: the text passes the check
std::vector<std::string> parse_observer_environments(std::string_view setting_value, const NodeId& node);

}  // namespace cc::node
