// The standard mutexes with the annotations that libstdc++ lacks, so that -Wthread-safety checks their use.
// See https://clang.llvm.org/docs/ThreadSafetyAnalysis.html.
//
//   Mutex mutex_;
//   CondVar changed_;
//   bool done_ GUARDED_BY(mutex_) = false;
//
// A lambda is analyzed as a function of its own, so it declares the lock that its caller holds:
//
//   MutexLock lock(mutex_);
//   changed_.wait(lock, [this]() REQUIRES(mutex_) { return done_; });
#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <shared_mutex>

// The member is used only while the mutex is held. Abseil defines this macro too, with the same meaning.
#ifndef GUARDED_BY
#define GUARDED_BY(mutex) __attribute__((guarded_by(mutex)))
#endif

// The caller holds the mutex.
#define REQUIRES(mutex) __attribute__((requires_capability(mutex)))

namespace cc {

// Prefer the scoped locks below. Call unlock() and lock() directly only to release the caller's lock temporarily.
template <class Native>
class __attribute__((capability("mutex"))) BasicMutex {
 public:
  void lock() __attribute__((acquire_capability())) { native_.lock(); }
  void unlock() __attribute__((release_capability())) { native_.unlock(); }

 private:
  template <class>
  friend class BasicLock;
  friend class ReaderMutexLock;

  Native native_;
};

// Holds a mutex until the end of the scope. Unless it is const, it can release the mutex in between.
template <class NativeLock>
class __attribute__((scoped_lockable)) BasicLock : public NativeLock {
  using MutexType = BasicMutex<typename NativeLock::mutex_type>;

 public:
  [[nodiscard]] explicit BasicLock(MutexType& mutex) __attribute__((acquire_capability(mutex)))
      : NativeLock(mutex.native_) {}
  // Tries to lock for up to `timeout`, and converts to false on failure. Since it may not hold the mutex, the analysis
  // grants no access to guarded members.
  [[nodiscard]] BasicLock(MutexType& mutex, std::chrono::nanoseconds timeout) __attribute__((locks_excluded(mutex)))
      : NativeLock(mutex.native_, timeout) {}
  ~BasicLock() __attribute__((release_capability())) = default;
  BasicLock(const BasicLock&) = delete;
  BasicLock& operator=(const BasicLock&) = delete;

  void lock() __attribute__((acquire_capability())) { NativeLock::lock(); }
  void unlock() __attribute__((release_capability())) { NativeLock::unlock(); }
};

using Mutex = BasicMutex<std::mutex>;
using MutexLock = BasicLock<std::unique_lock<std::mutex>>;

using TimedMutex = BasicMutex<std::timed_mutex>;
using TimedMutexLock = BasicLock<std::unique_lock<std::timed_mutex>>;

using RecursiveMutex = BasicMutex<std::recursive_mutex>;
using RecursiveMutexLock = BasicLock<std::unique_lock<std::recursive_mutex>>;

using SharedMutex = BasicMutex<std::shared_mutex>;
using WriterMutexLock = BasicLock<std::unique_lock<std::shared_mutex>>;

// Holds a SharedMutex until the end of the scope, together with other readers.
class __attribute__((scoped_lockable)) ReaderMutexLock {
 public:
  [[nodiscard]] explicit ReaderMutexLock(SharedMutex& mutex) __attribute__((acquire_shared_capability(mutex)))
      : lock_(mutex.native_) {}
  ~ReaderMutexLock() __attribute__((release_capability())) = default;

 private:
  const std::shared_lock<std::shared_mutex> lock_;
};

// Both wait with a MutexLock. StoppableCondVar also takes a std::stop_token, at the cost of an internal mutex.
using CondVar = std::condition_variable;
using StoppableCondVar = std::condition_variable_any;

}  // namespace cc
