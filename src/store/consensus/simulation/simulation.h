// Runs one simulated cluster through a random schedule of faults. The seed decides everything.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "store/consensus/simulation/history.h"
#include "store/consensus/simulation/world.h"

namespace cc::consensus::simulation {

struct Scenario {
  std::uint64_t node_count = 3;  // at the start
  bool minority_down = false;    // a minority stays down after the last fault
  bool membership_changes = false;
  bool directory_loss = false;     // nodes lose their data directory, and come back with the same node id
  bool join_as_observers = false;  // nodes that join get no vote
  bool state_loss = false;  // All nodes but one lose their state at once, with no snapshot copies.
  // A node receives the request to take over leadership while it is installing a snapshot.
  bool delayed_leadership_transfers =
      false;
  bool partial_failures = false;  // Runs only the faults of partial_failures.h, one at a time.
};

// Returns a description of the violated invariant, or nullopt if the nodes always agreed and made progress after the
// faults ended. Adds the run's events to `counters`.
std::optional<std::string> simulate(const Scenario& scenario, std::uint64_t seed, const DurabilityOptions& durability,
                                    EventCounts& counters);

}  // namespace cc::consensus::simulation
