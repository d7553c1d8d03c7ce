#include "server/node/wake_up_policy.h"

#include "base/system/thread_priority.h"

namespace cc::node {

void WakeUpPolicy::note_request(Mono now, std::chrono::nanoseconds took) {
  constexpr std::chrono::milliseconds kSlow{100};
  constexpr std::chrono::seconds kPreemptsFor{10};
  if (took >= kSlow) until_.store(now + kPreemptsFor, std::memory_order_relaxed);
}

void WakeUpPolicy::apply(Mono now) {
  const bool is_due = now < until_.load(std::memory_order_relaxed);
  if (is_due == preempts_) return;
  preempts_ = is_due;
  set_preemption(preempts_);
}

}  // namespace cc::node
