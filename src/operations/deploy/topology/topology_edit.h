// Edits names of hosts in a topology's text. Keeps comments and everything else.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// Returns `yaml` with `new_primary` as the database primary and the old primary as a replica. Fails with
// invalid_argument if `new_primary` is not a replica.
Result<std::string> set_database_primary(std::string_view yaml, const Topology& topology,
                                         const std::string& new_primary);

// Returns `yaml` with all database hosts replaced by `hosts`, the first of which is the primary.
Result<std::string> set_database_hosts(std::string_view yaml, const Topology& topology,
                                       const std::vector<std::string>& hosts);

// Adds hosts to, or removes them from, a list such as "app.hosts" or "database.replicas". Fails with invalid_argument
// if a host to add is already listed, or a host to remove is not.
Result<std::string> add_hosts_to_list(std::string_view yaml, std::string_view list_path,
                                      const std::vector<std::string>& hosts);
Result<std::string> remove_hosts_from_list(std::string_view yaml, std::string_view list_path,
                                           const std::vector<std::string>& hosts);

}  // namespace cc::deploy
