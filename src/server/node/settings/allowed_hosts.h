// The host names of a node that its settings contain.
#pragma once

#include <string>
#include <vector>

namespace cc::node {

struct Settings;

// Collects the names for identity::is_allowed_host() from security.anonymous_hosts, this machine, its peers,
// server.url and the server.tls certificate. Reads the certificate file.
std::vector<std::string> collect_allowed_hosts(const Settings& settings);

}  // namespace cc::node
