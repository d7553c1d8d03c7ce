// A program's page of metrics: any input gives counts or none, and no more requests have failed than were completed.
#include <cstdint>
#include <cstdlib>

#include "agent/metrics_page.h"
#include "cost_limit.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const cc::fuzz::CostLimit cost_limit;
  const auto counts = cc::agent::parse_request_counts({reinterpret_cast<const char*>(data), size});
  if (counts && counts->requests.failed > counts->requests.completed) std::abort();
  return 0;
}
