// Scheduling of threads, and throttling of background work.
#pragma once

namespace cc {

// Lowers the priority of the calling thread. Without privileges this cannot be undone: use it for threads that do
// nothing else.
void set_background_priority();

// Gives the calling thread idle priority: it runs only when no other thread needs the processor.
void set_idle_priority();

// Whether the calling thread preempts others when it wakes (SCHED_OTHER, from Linux 6.12 on with the shortest time
// slice), or waits for them (SCHED_BATCH). Needs no privilege, and does nothing if it is not permitted.
void set_wakeup_preemption(bool enabled);

// Throttles long work. Call it about once per millisecond: it is cheap, and does nothing on a thread without idle
// priority. While other threads are busy, it sleeps most of the time. Idle priority alone is not enough: the threads
// share caches, memory and often the core, and slow each other down. Returns whether it slept.
bool throttle_background_work();

}  // namespace cc
