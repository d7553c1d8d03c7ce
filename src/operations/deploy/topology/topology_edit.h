// Edits names of hosts in a topology's text. Keeps comments and everything else.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// Returns the text of the topology with `to` as primary of the database, and the old primary as replica.
// invalid_argument if `to` is not a replica.
Result<std::string> with_primary(std::string_view text, const Topology& topology, const std::string& to);

// Returns the text with these hosts for the database, the primary first, in place of all that it has.
Result<std::string> with_database_on(std::string_view text, const Topology& topology,
                                     const std::vector<std::string>& hosts);

// Adds hosts to a list such as "app.hosts" or "database.replicas", or removes them. invalid_argument if one is already
// in the list, or not in it.
Result<std::string> with_hosts(std::string_view text, std::string_view list, const std::vector<std::string>& hosts);
Result<std::string> without_hosts(std::string_view text, std::string_view list, const std::vector<std::string>& hosts);

}  // namespace cc::deploy
