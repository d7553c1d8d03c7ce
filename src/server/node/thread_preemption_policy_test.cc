#include "server/node/thread_preemption_policy.h"

#include <thread>

#include <gtest/gtest.h>
#include <sched.h>

namespace cc::node {
namespace {

TEST(WakeUpPolicy, PreemptsForAWhileAfterASlowRequestOfAnyThread) {
  using std::chrono::milliseconds, std::chrono::seconds;
  std::jthread([] {
    const sched_param none{};
    ASSERT_EQ(::sched_setscheduler(0, SCHED_BATCH, &none), 0);
    ThreadPreemptionPolicy::SharedDeadline until{};
    ThreadPreemptionPolicy own(until), other(until);
    const SteadyTime now = SteadyTime::clock::now();
    const auto policy_at = [&](SteadyTime time) {
      own.apply_to_current_thread(time);
      return ::sched_getscheduler(0);
    };
    other.record_request(now, milliseconds(10));
    EXPECT_EQ(policy_at(now), SCHED_BATCH);
    other.record_request(now, milliseconds(100));
    EXPECT_EQ(policy_at(now + seconds(9)), SCHED_OTHER);
    EXPECT_EQ(policy_at(now + seconds(10)), SCHED_BATCH);
  }).join();
}

}  // namespace
}  // namespace cc::node
