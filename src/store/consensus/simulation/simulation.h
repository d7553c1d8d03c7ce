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
  bool inject_membership_changes = false;
  bool inject_data_dir_loss = false;    // nodes lose their data directory, and come back with the same node id
  bool join_as_observers = false;       // nodes that join get no vote
  bool inject_state_file_loss = false;  // All nodes but one lose their state at once, with no snapshot copies.
  // A node receives the request to take over leadership while it is installing a snapshot.
  bool delay_leadership_transfers = false;
  bool inject_partial_failures = false;  // Runs only the faults of partial_failures.h, one at a time.
};

// Returns a description of the violated invariant, or nullopt if the nodes always agreed and made progress after the
// faults ended. Adds the run's events to `event_counts`.
std::optional<std::string> find_invariant_violation(const Scenario& scenario, std::uint64_t seed,
                                                    const DurabilityOptions& durability, EventCounts& event_counts);

}  // namespace cc::consensus::simulation
