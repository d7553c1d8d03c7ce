#include "server/node/thread_preemption_policy.h"

#include "base/system/thread_priority.h"

namespace cc::node {

void ThreadPreemptionPolicy::record_request(SteadyTime now, std::chrono::nanoseconds elapsed) {
  constexpr std::chrono::milliseconds kSlowRequestThreshold{100};
  constexpr std::chrono::seconds kPreemptionDuration{10};
  if (elapsed >= kSlowRequestThreshold) preempt_until_.store(now + kPreemptionDuration, std::memory_order_relaxed);
}

void ThreadPreemptionPolicy::apply_to_current_thread(SteadyTime now) {
  const bool should_preempt = now < preempt_until_.load(std::memory_order_relaxed);
  if (should_preempt == preempting_) return;
  preempting_ = should_preempt;
  set_wakeup_preemption(preempting_);
}

}  // namespace cc::node
