// The plan of a move, which people edit.
#include <cstdint>
#include <string_view>

#include "cost_limit.h"
#include "importers/migration/plan.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  const auto plan = cc::importers::parse_plan(std::string_view(reinterpret_cast<const char*>(data), size), "move.yaml");
  if (plan) static_cast<void>(cc::importers::merge_planned_mappings(*plan, {}));
  return 0;
}
