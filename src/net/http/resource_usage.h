// Limits shared by the servers of all I/O threads. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <utility>

namespace cc::http {

// A memory budget in bytes.
struct MemoryBudget {
  std::atomic<std::uint64_t> used{0};
  std::uint64_t max = 256u << 20;

  // The rest is reserved for small requests, so that a few large and slow ones do not block them.
  std::uint64_t max_for_large() const { return max / 4 * 3; }
};

// The part of a budget that a request uses; its destructor returns it.
class MemoryReservation {
 public:
  MemoryReservation() = default;
  MemoryReservation(MemoryReservation&& other) noexcept
      : budget_(std::exchange(other.budget_, nullptr)), bytes_(std::exchange(other.bytes_, 0)) {}
  MemoryReservation& operator=(MemoryReservation&& other) noexcept {
    std::swap(budget_, other.budget_);
    std::swap(bytes_, other.bytes_);
    return *this;
  }
  ~MemoryReservation() { release(); }

  std::uint64_t bytes() const { return bytes_; }

  // Returns false, without a change, when more than `max` would be in use.
  bool grow(MemoryBudget& budget, std::uint64_t bytes, std::uint64_t max) {
    if (bytes <= bytes_) return true;
    const std::uint64_t more = bytes - bytes_;
    if (budget.used.fetch_add(more, std::memory_order_relaxed) + more > max) {
      budget.used.fetch_sub(more, std::memory_order_relaxed);
      return false;
    }
    budget_ = &budget;
    bytes_ = bytes;
    return true;
  }
  void shrink(std::uint64_t bytes) {
    if (bytes >= bytes_) return;
    budget_->used.fetch_sub(bytes_ - bytes, std::memory_order_relaxed);
    bytes_ = bytes;
  }
  void release() { shrink(0); }

 private:
  MemoryBudget* budget_ = nullptr;  // set while bytes_ > 0
  std::uint64_t bytes_ = 0;
};

struct ResourceUsage {
  std::atomic<std::uint64_t> connections{0};
  std::uint64_t max_connections = 100'000;  // at the limit, see ConnectionManager::add()
  MemoryBudget bodies;                      // request bodies; beyond it, requests get 503
  MemoryBudget answers;  // response bodies that are not shared, until they are sent; beyond it, requests get 503
};

}  // namespace cc::http
