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
class PreemptionPolicy {
 public:
  using SharedDeadline = std::atomic<SteadyTime>;  // until when the threads of a node preempt

  explicit PreemptionPolicy(SharedDeadline& deadline) : deadline_(deadline) {}

  // For each answered request that did not wait for a change.
  void record_request(SteadyTime now, std::chrono::nanoseconds elapsed);
  // Gives the calling thread the policy that is due.
  void apply(SteadyTime now);

 private:
  SharedDeadline& deadline_;
  bool preempting_ = false;
};

}  // namespace cc::node
