// Limits shared by the servers of all I/O threads. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <utility>

namespace cc::http {

// A memory budget in bytes.
struct MemoryBudget {
  std::atomic<std::uint64_t> used_bytes{0};
  std::uint64_t max_bytes = 256u << 20;

  // The rest is reserved for small requests, so that a few large and slow ones do not block them.
  std::uint64_t large_transfer_limit_bytes() const { return max_bytes / 4 * 3; }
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

  // Returns false, without a change, when more than `max_bytes` would be in use.
  bool try_grow_to(MemoryBudget& budget, std::uint64_t bytes, std::uint64_t max_bytes) {
    if (bytes <= bytes_) return true;
    const std::uint64_t extra = bytes - bytes_;
    if (budget.used_bytes.fetch_add(extra, std::memory_order_relaxed) + extra > max_bytes) {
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
  MemoryBudget* budget_ = nullptr;  // set while bytes_ > 0
  std::uint64_t bytes_ = 0;
};

struct ResourceUsage {
  std::atomic<std::uint64_t> connection_count{0};
  std::uint64_t max_connections = 100'000;  // at the limit, see ConnectionManager::add()
  MemoryBudget request_memory;              // request bodies; beyond it, requests get 503
  MemoryBudget
      response_memory;  // response bodies that are not shared, until they are sent; beyond it, requests get 503
};

}  // namespace cc::http
