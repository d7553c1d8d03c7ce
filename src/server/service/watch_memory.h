// Limits the memory that watch keys use on one I/O thread. A client can watch 10,000 addresses of almost 1 KB each for
// minutes, and the memory limit for requests no longer covers it then. Not thread-safe.
#pragma once

#include <cstddef>
#include <limits>
#include <map>
#include <string_view>

#include "base/result.h"
#include "base/system/resources.h"
#include "server/identity/quota_owner.h"
#include "server/service/errors.h"

namespace cc::service {

struct WatchMemoryBudget {
  static constexpr std::size_t kGuaranteedBytesPerClient = 16u << 10;  // clients that need less are never rejected

  std::size_t used_bytes = 0;
  // Adds up to about an eighth of the memory over all I/O threads. Owners that use little may exceed it by 50%.
  std::size_t max_bytes = 4 * clamp_per_thread_cache_bytes(std::numeric_limits<std::size_t>::max());
  std::map<identity::QuotaOwner, std::size_t> bytes_by_owner{};  // only owners that use some

  // Estimates the memory for one watch key, including the view's copy.
  static constexpr std::size_t estimate_bytes(std::string_view watch_key) {
    constexpr std::size_t kOverheadBytes = 300;
    return kOverheadBytes + 2 * watch_key.size();
  }

  // The memory charged to one client, released by the destructor. The budget must outlive it.
  class Reservation {
   public:
    explicit Reservation(WatchMemoryBudget& budget) : budget_(budget) {}
    Reservation(const Reservation&) = delete;
    Reservation& operator=(const Reservation&) = delete;
    ~Reservation() { shrink(bytes_); }

    // Fails with unavailable if the reservation may not grow by `extra_bytes`.
    Result<> check_capacity(const identity::QuotaOwner& owner, std::size_t extra_bytes) const {
      if (bytes_ + extra_bytes <= kGuaranteedBytesPerClient || budget_.used_bytes + extra_bytes <= budget_.max_bytes)
        return {};
      const auto it = budget_.bytes_by_owner.find(owner);
      const bool is_light_user =
          (it == budget_.bytes_by_owner.end() ? 0 : it->second) + extra_bytes <= budget_.max_bytes / 8;
      if (is_light_user && budget_.used_bytes + extra_bytes <= budget_.max_bytes + budget_.max_bytes / 2) return {};
      return fail(errors::WatchMemoryExhausted{});
    }
    // Does not check the limit. `owner` is ignored unless the reservation is empty.
    void grow(const identity::QuotaOwner& owner, std::size_t extra_bytes) {
      if (extra_bytes == 0) return;
      if (bytes_ == 0) owner_entry_ = budget_.bytes_by_owner.try_emplace(owner).first;
      bytes_ += extra_bytes;
      owner_entry_->second += extra_bytes;
      budget_.used_bytes += extra_bytes;
    }
    void shrink(std::size_t freed_bytes) {
      if (freed_bytes == 0) return;
      bytes_ -= freed_bytes;
      budget_.used_bytes -= freed_bytes;
      owner_entry_->second -= freed_bytes;
      if (owner_entry_->second == 0) budget_.bytes_by_owner.erase(owner_entry_);
    }
    std::size_t bytes() const { return bytes_; }

   private:
    WatchMemoryBudget& budget_;
    std::map<identity::QuotaOwner, std::size_t>::iterator owner_entry_;  // valid unless bytes_ is 0
    std::size_t bytes_ = 0;
  };
};

}  // namespace cc::service
