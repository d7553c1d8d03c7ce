// Parses lists of nodes such as "node-a@10.0.0.1:7848,node-b@10.0.0.2:7848".
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "store/consensus/log.h"

namespace cc::node {

// Fails with invalid_argument unless `host_port` is host:port with a nonzero port.
Result<> validate_host_port(std::string_view host_port);

// Fails with invalid_argument if an entry is malformed or `self` is missing. "" is an empty list.
Result<std::vector<consensus::Peer>> parse_peers(std::string_view text, const NodeId& self);

// Whether one of the comma-separated shell patterns, such as "node-[0-9],paris-*", matches the whole ID.
bool matches_node_pattern(std::string_view patterns, const NodeId& node);

// Validates raft.observer_environments, which has the form "PATTERNS=ENVIRONMENTS; …".
Result<> validate_observer_environments(std::string_view setting_value);
// Returns the sorted environments of all entries that match `node`; "*" stands for all. `setting_value` must be valid.
std::vector<std::string> parse_observer_environments(std::string_view setting_value, const NodeId& node);

}  // namespace cc::node
