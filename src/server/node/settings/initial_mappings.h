// The setting protocols.nacos_namespaces: the mappings of a new cluster.
#pragma once

#include <vector>

#include "model/name_mappings.h"
#include "server/node/settings/settings.h"

namespace cc::node {

// requires: the settings are valid.
std::vector<NameMappingEntry> make_initial_mappings(const Settings& settings);

// Logs the mappings of the settings that the cluster does not have, except the default one: they have no effect.
void warn_about_ignored_mappings(const Settings& settings, const NameMappings& stored_mappings);

}  // namespace cc::node
