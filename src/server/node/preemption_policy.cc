#include "server/node/preemption_policy.h"

#include "base/system/thread_priority.h"

namespace cc::node {

void PreemptionPolicy::record_request(SteadyTime now, std::chrono::nanoseconds elapsed) {
  constexpr std::chrono::milliseconds kSlowRequestThreshold{100};
  constexpr std::chrono::seconds kPreemptionDuration{10};
  if (elapsed >= kSlowRequestThreshold) deadline_.store(now + kPreemptionDuration, std::memory_order_relaxed);
}

void PreemptionPolicy::apply(SteadyTime now) {
  const bool should_preempt = now < deadline_.load(std::memory_order_relaxed);
  if (should_preempt == preempting_) return;
  preempting_ = should_preempt;
  set_wakeup_preemption(preempting_);
}

}  // namespace cc::node
