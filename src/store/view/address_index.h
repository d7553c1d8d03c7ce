// The releases of a view, by address. Internal to ConfigView.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>

#include <absl/container/btree_set.h>
#include <boost/iterator/indirect_iterator.hpp>
#include <boost/unordered/unordered_flat_set.hpp>

#include "base/crypto/crypto.h"
#include "store/view/packed_release.h"

namespace cc::view {

// Finds or replaces one release in constant time, and iterates in address order. A tree alone would touch a dozen other
// releases for each read, and miss the CPU cache on most of them. Not thread-safe.
class AddressIndex {
  static std::string_view address_of(std::string_view address) { return address; }
  static std::string_view address_of(const auto& slot) { return (*slot)->address(); }
  struct Less {
    using is_transparent = void;
    bool operator()(const auto& a, const auto& b) const { return address_of(a) < address_of(b); }
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(const auto& a, const auto& b) const { return address_of(a) == address_of(b); }
  };
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(const auto& key) const { return hash128(address_of(key)).low; }
  };
  using Slots = absl::btree_set<std::unique_ptr<PackedReleasePtr>, Less>;

 public:
  // Invalidated by insert() and erase().
  using Iterator = boost::indirect_iterator<Slots::const_iterator, const PackedReleasePtr>;

  Iterator lower_bound(std::string_view address) const { return ordered_.lower_bound(address); }
  Iterator upper_bound(std::string_view address) const { return ordered_.upper_bound(address); }
  Iterator end() const { return ordered_.end(); }

  // Returns null if there is none.
  const PackedRelease* find(std::string_view address) const {
    const auto it = hashed_.find(address);
    return it == hashed_.end() ? nullptr : (*it)->get();
  }
  // Needs no search if the release belongs right before `hint`.
  // REQUIRES: its address is not in the index.
  Iterator insert(Iterator hint, PackedReleasePtr release) {
    const auto it = ordered_.insert(hint.base(), std::make_unique<PackedReleasePtr>(std::move(release)));
    hashed_.insert(it->get());
    return Slots::const_iterator(it);
  }
  // REQUIRES: its address is in the index.
  void replace(const PackedReleasePtr& release) { **hashed_.find(release->address()) = release; }
  void erase(std::string_view address) {
    hashed_.erase(address);
    ordered_.erase(address);
  }
  void reserve(std::size_t count) { hashed_.reserve(count); }

 private:
  Slots ordered_;
  boost::unordered_flat_set<PackedReleasePtr*, Hash, Equal> hashed_;
};

}  // namespace cc::view
