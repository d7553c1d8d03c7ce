#include "base/system/thread_priority.h"

#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <stop_token>
#include <thread>

#include <gtest/gtest.h>
#include <time.h>

namespace cc {
namespace {

struct Priority {
  int policy = 0, nice = 0;
  bool operator==(const Priority&) const = default;
};
Priority current_priority() {
  return {.policy = ::sched_getscheduler(::gettid()),
          .nice = ::getpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()))};
}

Priority after(void (*set_priority)()) {
  Priority worker_priority;
  std::jthread([&] {
    set_priority();
    worker_priority = current_priority();
  }).join();
  return worker_priority;
}

TEST(ThreadPriority, ChangesOnlyTheCallingThread) {
  const Priority before = current_priority();
  EXPECT_EQ(after(set_thread_background_priority).nice, std::max(before.nice, 10));
  EXPECT_EQ(after(set_thread_idle_priority).policy, SCHED_IDLE);
  EXPECT_EQ(current_priority(), before);
}

// Pins the calling thread to the processor.
void stay_on(int processor) {
  cpu_set_t single_cpu;
  CPU_ZERO(&single_cpu);
  CPU_SET(processor, &single_cpu);
  ASSERT_EQ(::sched_setaffinity(::gettid(), sizeof single_cpu, &single_cpu), 0);
}

// Needs the processor for a short time, thousands of times a second.
void be_about(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const auto until = std::chrono::steady_clock::now() + std::chrono::microseconds(50);
    while (std::chrono::steady_clock::now() < until) {
    }
    std::this_thread::sleep_for(std::chrono::microseconds(200));
  }
}

std::chrono::nanoseconds worked() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

struct WorkStats {
  double times_as_long = 0;  // wall time divided by CPU time
  int pauses = 0;
};
// Measures a thread that shares one processor with another.
WorkStats measure_work(void (*set_priority)()) {
  const int processor = ::sched_getcpu();
  const std::jthread other([processor](const std::stop_token& stop) {
    stay_on(processor);
    be_about(stop);
  });
  WorkStats work;
  std::jthread([&] {
    stay_on(processor);
    set_priority();
    const auto used = worked();
    const auto started_at = std::chrono::steady_clock::now();
    while (worked() - used < std::chrono::milliseconds(20))
      work.pauses += throttle_background_work() ? 1 : 0;
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - started_at;
    work.times_as_long = took / (worked() - used);
  }).join();
  return work;
}

// If the machine is so busy that the thread must wait as long anyway, no pause is needed.
TEST(ThreadPriority, SlowsDownAnIdleThreadWhileOthersRun) {
  EXPECT_GE(measure_work(set_thread_idle_priority).times_as_long, 4);
}

TEST(ThreadPriority, NeverPausesAnOrdinaryThread) {
  EXPECT_EQ(measure_work([] {}).pauses, 0);
}

}  // namespace
}  // namespace cc
