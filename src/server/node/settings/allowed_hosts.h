// The host names of a node that its settings contain.
#pragma once

#include <string>
#include <vector>

namespace cc::node {

struct Settings;

// For identity::is_allowed_host(): the names in security.anonymous_hosts, of this machine, of the nodes of its group,
// in server.url and sso.url, and in the certificate of server.tls. Reads the certificate file.
std::vector<std::string> collect_allowed_hosts(const Settings& settings);

}  // namespace cc::node
