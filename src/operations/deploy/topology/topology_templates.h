// Example topologies from examples/topologies, embedded in the program.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"

namespace cc::deploy {

// The names and texts of the files: {"full.yaml", text}, …
std::span<const std::pair<std::string_view, std::string_view>> topology_templates();
// Returns the example "single", "three", "full" or "sites". Otherwise fails with not_found, listing these names.
Result<std::string_view> get_topology_template(std::string_view name);

}  // namespace cc::deploy
