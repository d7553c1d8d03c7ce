// Named counters with a single writer. Only the owning thread may call add() and remove(), and add() locks only when it
// sees a new name.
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
    // No atomic read-modify-write is needed, because no other thread writes.
    count->second.store(count->second.load(std::memory_order_relaxed) + amount, std::memory_order_relaxed);
  }

  void remove(const std::string& name) {
    const MutexLock lock(mutex_);
    counts_.erase(name);
  }

  // Adds each counter to the entry of the same name in `totals`. May be called from any thread.
  void merge_into(std::map<std::string, std::uint64_t>& totals) const {
    const MutexLock lock(mutex_);
    for (const auto& [name, count] : counts_)
      totals[name] += count.load(std::memory_order_relaxed);
  }

 private:
  // Guards insertions and removals against readers on other threads. The owning thread reads without it.
  mutable Mutex mutex_;
  std::map<std::string, std::atomic<std::uint64_t>, std::less<>> counts_;
};

}  // namespace cc
