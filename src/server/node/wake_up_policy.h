// Chooses how soon an I/O thread gets a processor when it wakes (decision 0072).
//
// A node runs with SCHED_BATCH, which allows a tenth more reads and publishes. But beside expensive work, each read
// would wait for the end of a time slice of that work. So for some seconds after a slow request, I/O threads preempt.
#pragma once

#include <atomic>
#include <chrono>

#include "base/clock.h"

namespace cc::node {

// One for each thread, and only that thread uses it.
class WakeUpPolicy {
 public:
  using Shared = std::atomic<Mono>;  // until when the threads of a node preempt

  explicit WakeUpPolicy(Shared& until) : until_(until) {}

  // For each answered request that did not wait for a change.
  void note_request(Mono now, std::chrono::nanoseconds took);
  // Gives the calling thread the policy that is due.
  void apply(Mono now);

 private:
  Shared& until_;
  bool preempts_ = false;
};

}  // namespace cc::node
