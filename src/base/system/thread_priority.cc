#include "base/system/thread_priority.h"

#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <thread>

#include <sched.h>
#include <time.h>

namespace cc {
namespace {

using std::chrono::nanoseconds;
using std::chrono::steady_clock;
constexpr std::chrono::milliseconds kThrottleCheckInterval{5};  // processor time between two checks
// Other threads are busy when this thread is preempted more often than this within one interval. Measured: on a quiet
// machine, 1 of 2,000 intervals exceeds it; on a busy one, most do.
constexpr long kMaxQuietPreemptions = 2;
constexpr int kBusyIntervals = 10;  // intervals to remember, since a busy machine is not noticed in each of them
// While other threads are busy, the work uses at most 1/8 of one processor. Time spent waiting for the processor or a
// disk counts as rest.
constexpr int kSlowdownFactor = 8;

struct ThreadUsage {
  bool is_idle = false;
  nanoseconds cpu_time{0};
  long preemptions = 0;
  steady_clock::time_point sampled_at;
  int busy_intervals_left = 0;  // intervals for which the machine still counts as busy
};
thread_local ThreadUsage last_usage;  // as of the last call of throttle_background_work()

long count_preemptions() {
  rusage usage{};
  ::getrusage(RUSAGE_THREAD, &usage);
  return usage.ru_nivcsw;
}
ThreadUsage sample_thread_usage() {
  return {.is_idle = true,
          .cpu_time = thread_cpu_time(),
          .preemptions = count_preemptions(),
          .sampled_at = steady_clock::now()};
}

}  // namespace

nanoseconds thread_cpu_time() {
  timespec cpu_time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &cpu_time);
  return std::chrono::seconds(cpu_time.tv_sec) + nanoseconds(cpu_time.tv_nsec);
}

void set_thread_background_priority() {
  constexpr int kNice = 10;  // 1/9 of the share of an ordinary thread
  ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), kNice);
}

void set_thread_idle_priority() {
  const sched_param none{};
  ::sched_setscheduler(::gettid(), SCHED_IDLE, &none);
  last_usage = sample_thread_usage();
}

void set_wakeup_preemption(bool enabled) {
  constexpr std::uint64_t kMinSlice = 100'000;  // nanoseconds
  struct {                                      // sched_attr, which glibc declares only from 2.41 on
    std::uint32_t size, policy;
    std::uint64_t flags;
    std::int32_t nice;
    std::uint32_t priority;
    std::uint64_t runtime, deadline, period;
  } attributes{};
  attributes.size = sizeof attributes;
  attributes.policy = enabled ? SCHED_OTHER : SCHED_BATCH;
  attributes.nice = ::getpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()));
  attributes.runtime = enabled ? kMinSlice : 0;
  ::syscall(SYS_sched_setattr, 0, &attributes, 0);
}

bool throttle_background_work() {
  if (!last_usage.is_idle) return false;
  const nanoseconds cpu_elapsed = thread_cpu_time() - last_usage.cpu_time;
  if (cpu_elapsed < kThrottleCheckInterval) return false;
  const bool is_contended = count_preemptions() - last_usage.preemptions > kMaxQuietPreemptions;
  const int busy_intervals_left = is_contended ? kBusyIntervals : std::max(last_usage.busy_intervals_left - 1, 0);
  const bool should_sleep = busy_intervals_left > 0;
  if (should_sleep) std::this_thread::sleep_until(last_usage.sampled_at + kSlowdownFactor * cpu_elapsed);
  last_usage = sample_thread_usage();
  last_usage.busy_intervals_left = busy_intervals_left;
  return should_sleep;
}

}  // namespace cc
