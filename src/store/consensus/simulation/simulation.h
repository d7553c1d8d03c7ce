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
  bool state_loss = false;         // of all nodes but one at once, and there are no copies
  bool delayed_leadership_transfers =
      false;                      // a node is asked to lead, and gets that message while it installs a snapshot
  bool partial_failures = false;  // instead of all other faults, one at a time: see partial_failures.h
};

// Returns the violated guarantee. Nothing: the nodes agreed all the time, and made progress after the faults ended.
// Adds to `counters`.
std::optional<std::string> simulate(const Scenario& scenario, std::uint64_t seed, const DurabilityOptions& durability,
                                    EventCounts& counters);

}  // namespace cc::consensus::simulation
