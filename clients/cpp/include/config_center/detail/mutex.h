// Not part of the API. The mutexes of libstdc++ have no annotations, so -Wthread-safety needs these wrappers.
#pragma once

#include <mutex>

// This include must come last.
#include "config_center/detail/annotations_def.h"

namespace config_center::detail {

// The bodies are exempt from the analysis, because libc++ can annotate the wrapped mutex as well.
template <class StdMutex>
class CONFIG_CENTER_CAPABILITY("mutex") BasicMutex {
 public:
  void lock() CONFIG_CENTER_ACQUIRE() CONFIG_CENTER_NO_THREAD_SAFETY_ANALYSIS { mutex_.lock(); }
  void unlock() CONFIG_CENTER_RELEASE() CONFIG_CENTER_NO_THREAD_SAFETY_ANALYSIS { mutex_.unlock(); }

 private:
  StdMutex mutex_;
};

using Mutex = BasicMutex<std::mutex>;
using RecursiveMutex = BasicMutex<std::recursive_mutex>;

// Holds a mutex for its lifetime, like std::lock_guard.
template <class MutexType>
class CONFIG_CENTER_SCOPED_CAPABILITY MutexLock {
 public:
  explicit MutexLock(MutexType& mutex) CONFIG_CENTER_ACQUIRE(mutex) : mutex_(mutex) { mutex_.lock(); }
  MutexLock(const MutexLock&) = delete;
  MutexLock& operator=(const MutexLock&) = delete;
  ~MutexLock() CONFIG_CENTER_RELEASE() { mutex_.unlock(); }

 private:
  MutexType& mutex_;
};

}  // namespace config_center::detail

#include "config_center/detail/annotations_undef.h"
