// Scheduling of threads, and throttling of background work.
#pragma once

#include <chrono>

namespace cc {

// Returns the CPU time that the calling thread has used. It takes a system call.
std::chrono::nanoseconds thread_cpu_time();

// Lowers the priority of the calling thread. Without privileges this cannot be undone: use it for threads that do
// nothing else.
void set_thread_background_priority();

// Gives the calling thread idle priority: it runs only when no other thread needs the processor.
void set_thread_idle_priority();

// Sets whether the calling thread preempts others when it wakes (SCHED_OTHER, with the minimum time slice on Linux 6.12
// and later) or waits its turn (SCHED_BATCH). Needs no privileges, and ignores failures.
void set_wakeup_preemption(bool enabled);

// Sleeps as needed to hold an idle-priority thread to 1/8 of a CPU while the machine is busy, and returns whether it
// throttled. Idle priority alone is not enough, because threads still compete for caches, memory and often the core. It
// is cheap, so call it about once per millisecond of work. Does nothing unless set_thread_idle_priority() was called.
bool throttle_background_work();

}  // namespace cc
