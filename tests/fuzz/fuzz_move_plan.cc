// The plan of a move, which people edit.
#include <cstdint>
#include <string_view>

#include "client/importers/move/plan.h"
#include "cost_limit.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  const auto plan = cc::importers::read_plan(std::string_view(reinterpret_cast<const char*>(data), size), "move.yaml");
  if (plan) static_cast<void>(cc::importers::mappings_after(*plan, {}));
  return 0;
}
