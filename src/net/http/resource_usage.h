// Connection and memory limits that the servers of all I/O threads share. The counters are thread-safe. Set the limits
// before the servers start.
#pragma once

#include <atomic>
#include <cstdint>
#include <utility>

namespace cc::http {

struct MemoryBudget {
  std::atomic<std::uint64_t> used_bytes{0};
  std::uint64_t max_bytes = 256u << 20;

  // The last quarter is reserved for small transfers, so that a few large, slow ones cannot block them.
  std::uint64_t large_transfer_limit_bytes() const { return max_bytes / 4 * 3; }
};

// Holds part of a MemoryBudget and returns it on destruction. The budget must outlive it. Not thread-safe.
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

  // Grows the reservation to at least `bytes`. Returns false and changes nothing if the budget's total usage would
  // exceed `budget_limit_bytes`. Always pass the same budget.
  bool try_grow_to(MemoryBudget& budget, std::uint64_t bytes, std::uint64_t budget_limit_bytes) {
    if (bytes <= bytes_) return true;
    const std::uint64_t extra = bytes - bytes_;
    if (budget.used_bytes.fetch_add(extra, std::memory_order_relaxed) + extra > budget_limit_bytes) {
      budget.used_bytes.fetch_sub(extra, std::memory_order_relaxed);
      return false;
    }
    budget_ = &budget;
    bytes_ = bytes;
    return true;
  }
  void shrink_to(std::uint64_t bytes) {
    if (bytes >= bytes_) return;
    budget_->used_bytes.fetch_sub(bytes_ - bytes, std::memory_order_relaxed);
    bytes_ = bytes;
  }
  void release() { shrink_to(0); }

 private:
  MemoryBudget* budget_ = nullptr;  // Not null while bytes_ > 0.
  std::uint64_t bytes_ = 0;
};

struct ResourceUsage {
  std::atomic<std::uint64_t> connection_count{0};
  std::uint64_t max_connections = 100'000;  // ConnectionManager::add() describes what happens at the limit.
  MemoryBudget request_memory;              // Covers request bodies. When it is exhausted, requests get 503.
  // Covers unshared response bodies until they are sent. When it is exhausted, requests get 503.
  MemoryBudget response_memory;
};

}  // namespace cc::http
