// Tests machines that are neither up nor down: hung, failing or slow disks, slow links and long applies (decision
// 0063).
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "store/consensus/simulation/cluster.h"

namespace cc::consensus::simulation {

// Enough for heartbeats, but a command from make_large_command() takes three election timeouts.
inline constexpr std::uint64_t kSlowLinkBytesPerStep = 100;
std::string make_large_command(std::uint64_t sequence_number);

// Injects each fault once, in isolation, into a healthy cluster of at least three voters. Throws InvariantViolation if
// the cluster does not react as promised. `run_workload` must send requests for a short time.
void run_partial_failure_scenarios(Cluster& cluster, const std::function<void()>& run_workload,
                                   const std::function<void()>& clear_faults);

}  // namespace cc::consensus::simulation
