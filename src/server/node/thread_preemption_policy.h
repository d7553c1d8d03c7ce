// Chooses how soon an I/O thread gets a CPU when it wakes (decision 0072).
//
// A node runs with SCHED_BATCH, which raises read and publish throughput by a tenth. But while expensive work is
// running, each read would wait for the end of its time slice. So I/O threads preempt for a few seconds after a slow
// request.
#pragma once

#include <atomic>
#include <chrono>

#include "base/clock.h"

namespace cc::node {

// Not thread-safe. Each thread has its own.
class ThreadPreemptionPolicy {
 public:
  using SharedDeadline = std::atomic<SteadyTime>;  // until when the threads of a node preempt

  explicit ThreadPreemptionPolicy(SharedDeadline& preempt_until) : preempt_until_(preempt_until) {}

  // Call it for each completed request that did not wait for a change.
  void record_request(SteadyTime now, std::chrono::nanoseconds elapsed);
  // Switches the calling thread's scheduling policy if necessary.
  void apply_to_current_thread(SteadyTime now);

 private:
  SharedDeadline& preempt_until_;
  bool preempting_ = false;
};

}  // namespace cc::node
