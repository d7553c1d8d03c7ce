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
constexpr std::chrono::milliseconds kAtATime{5};  // processor time between two checks
// Other threads are busy when this thread is preempted more often than this within one interval. Measured: on a quiet
// machine, 1 of 2,000 intervals exceeds it; on a busy one, most do.
constexpr long kUnnoticed = 2;
constexpr int kRemembered = 10;  // intervals to remember, since a busy machine is not noticed in each of them
// While other threads are busy, the work uses at most 1/8 of one processor. Time spent waiting for the processor or a
// disk counts as rest.
constexpr int kTimesAsLong = 8;

struct Work {
  bool is_idle = false;
  nanoseconds used{0};  // processor time
  long times_preempted = 0;
  steady_clock::time_point at;
  int pieces_with_others = 0;  // intervals for which the machine still counts as busy
};
thread_local Work mine;  // as of the last call of throttle_background_work()

nanoseconds processor_used() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + nanoseconds(used.tv_nsec);
}
long times_preempted() {
  rusage usage{};
  ::getrusage(RUSAGE_THREAD, &usage);
  return usage.ru_nivcsw;
}
Work work_so_far() {
  return {.is_idle = true, .used = processor_used(), .times_preempted = times_preempted(), .at = steady_clock::now()};
}

}  // namespace

void set_background_priority() {
  constexpr int kNice = 10;  // 1/9 of the share of an ordinary thread
  ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), kNice);
}

void set_idle_priority() {
  const sched_param none{};
  ::sched_setscheduler(::gettid(), SCHED_IDLE, &none);
  mine = work_so_far();
}

void set_preemption(bool preempts) {
  constexpr std::uint64_t kShortestSlice = 100'000;  // nanoseconds
  struct {                                           // sched_attr, which glibc declares only from 2.41 on
    std::uint32_t size, policy;
    std::uint64_t flags;
    std::int32_t nice;
    std::uint32_t priority;
    std::uint64_t runtime, deadline, period;
  } attributes{};
  attributes.size = sizeof attributes;
  attributes.policy = preempts ? SCHED_OTHER : SCHED_BATCH;
  attributes.nice = ::getpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()));
  attributes.runtime = preempts ? kShortestSlice : 0;
  ::syscall(SYS_sched_setattr, 0, &attributes, 0);
}

bool throttle_background_work() {
  if (!mine.is_idle) return false;
  const nanoseconds worked = processor_used() - mine.used;
  if (worked < kAtATime) return false;
  const bool others_show = times_preempted() - mine.times_preempted > kUnnoticed;
  const int pieces_with_others = others_show ? kRemembered : std::max(mine.pieces_with_others - 1, 0);
  const bool pause = pieces_with_others > 0;
  if (pause) std::this_thread::sleep_until(mine.at + kTimesAsLong * worked);
  mine = work_so_far();
  mine.pieces_with_others = pieces_with_others;
  return pause;
}

}  // namespace cc
