// Counters by name. One thread increments them and locks only for a new name; all threads may read them.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/mutex.h"

namespace cc {

class CounterMap {
 public:
  void add(std::string_view name, std::uint64_t amount = 1) {
    auto count = counts_.find(name);
    if (count == counts_.end()) {
      const MutexLock lock(mutex_);
      count = counts_.try_emplace(std::string(name)).first;
    }
    count->second.store(count->second.load(std::memory_order_relaxed) + amount, std::memory_order_relaxed);
  }

  // Only on the thread that increments them.
  void remove(const std::string& name) {
    const MutexLock lock(mutex_);
    counts_.erase(name);
  }

  // Adds the counters to `totals`.
  void merge_into(std::map<std::string, std::uint64_t>& totals) const {
    const MutexLock lock(mutex_);
    for (const auto& [name, count] : counts_)
      totals[name] += count.load(std::memory_order_relaxed);
  }

 private:
  mutable Mutex mutex_;  // guards insertions and removals against readers on other threads; the owner reads without it
  std::map<std::string, std::atomic<std::uint64_t>, std::less<>> counts_;
};

}  // namespace cc
