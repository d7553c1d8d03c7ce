// Parses the sections of a topology that become settings of all nodes. Internal to src/operations/deploy.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "documents/settings/yaml_field_reader.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {

// Reads a mapping of arbitrary node settings.
void read_node_settings(YamlFieldReader& fields, std::string_view name, std::map<std::string, std::string>& out);

// These add to app.settings, so the section `components` must be read first.
void read_backup_section(YamlFieldReader& fields, AppSpec& app);
void read_external_servers_section(YamlFieldReader& fields, Topology& topology);

}  // namespace cc::deploy
