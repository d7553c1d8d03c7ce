// The memory for the keys that clients wait for, on one I/O thread. A client can wait for 10,000 keys of almost 1 KB
// for minutes, and the memory of its request no longer counts then.
#pragma once

#include <cstddef>
#include <limits>
#include <map>
#include <string_view>

#include "base/result.h"
#include "base/system/resources.h"
#include "server/identity/owner.h"
#include "server/service/errors.h"

namespace cc::service {

struct WatchMemory {
  static constexpr std::size_t kUsual = 16u << 10;  // clients that need less are never refused

  std::size_t used = 0;
  // For all I/O threads together, about an eighth of the memory. Owners that use little may exceed it by a half.
  std::size_t max = 4 * cache_size(std::numeric_limits<std::size_t>::max());
  std::map<identity::Owner, std::size_t> by_owner{};  // only owners that use some

  // Approximate memory for one key of a client. The view stores the text, too.
  static constexpr std::size_t of(std::string_view key) {
    constexpr std::size_t kWithoutText = 300;
    return kWithoutText + 2 * key.size();
  }

  // The memory of one client. The destructor releases it.
  class Use {
   public:
    explicit Use(WatchMemory& memory) : memory_(memory) {}
    Use(const Use&) = delete;
    Use& operator=(const Use&) = delete;
    ~Use() { remove(bytes_); }

    // unavailable if the client cannot have `more` bytes.
    Result<> check(const identity::Owner& owner, std::size_t more) const {
      if (bytes_ + more <= kUsual || memory_.used + more <= memory_.max) return {};
      const auto own = memory_.by_owner.find(owner);
      const bool uses_little = (own == memory_.by_owner.end() ? 0 : own->second) + more <= memory_.max / 8;
      if (uses_little && memory_.used + more <= memory_.max + memory_.max / 2) return {};
      return fail(errors::WatchMemoryExhausted{});
    }
    // All bytes count for the owner of the first ones.
    void add(const identity::Owner& owner, std::size_t more) {
      if (more == 0) return;
      if (bytes_ == 0) own_ = memory_.by_owner.try_emplace(owner).first;
      bytes_ += more;
      own_->second += more;
      memory_.used += more;
    }
    void remove(std::size_t less) {
      if (less == 0) return;
      bytes_ -= less;
      memory_.used -= less;
      own_->second -= less;
      if (own_->second == 0) memory_.by_owner.erase(own_);
    }
    std::size_t bytes() const { return bytes_; }

   private:
    WatchMemory& memory_;
    std::map<identity::Owner, std::size_t>::iterator own_;  // valid unless bytes_ is 0
    std::size_t bytes_ = 0;
  };
};

}  // namespace cc::service
