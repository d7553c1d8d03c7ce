// Machines that are neither up nor down: disks that hang, fail or are slow, thin links, long applies (decision 0063).
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "store/consensus/simulation/cluster.h"

namespace cc::consensus::simulation {

// Bytes in a step. That is enough for heartbeats, and make_large_command() needs three election timeouts.
inline constexpr std::uint64_t kSlowLinkBytesPerStep = 100;
std::string make_large_command(std::uint64_t number);

// Injects each such fault once, alone, into a healthy cluster of at least three voters. Throws a Violation if the
// cluster does not react as promised. `run_workload` sends requests for a moment; `clear_faults` ends the faults.
void run_partial_failures(Cluster& cluster, const std::function<void()>& run_workload,
                          const std::function<void()>& clear_faults);

}  // namespace cc::consensus::simulation
