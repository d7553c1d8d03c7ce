#include "operations/deploy/topology/topology_templates.h"

#include "embedded/topologies.h"
#include "operations/deploy/topology/errors.h"

namespace cc::deploy {

std::span<const std::pair<std::string_view, std::string_view>> topology_templates() {
  return embedded::topologies;
}

Result<std::string_view> get_topology_template(std::string_view name) {
  std::vector<std::string_view> names;
  for (const auto& [file, text] : embedded::topologies) {
    const std::string_view known = file.substr(0, file.find('.'));
    if (known == name) return text;
    names.push_back(known);
  }
  return fail(errors::TopologyTemplateNotFound{.name = name, .names = names});
}

}  // namespace cc::deploy
