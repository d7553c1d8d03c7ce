// Finds the releases that match the interests of a watcher. Internal to this directory.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <limits>
#include <map>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/btree_set.h>

#include "store/view/config_view.h"
#include "store/view/packed_release.h"

namespace cc::view {

struct AddressLess {
  using is_transparent = void;
  static std::string_view address(std::string_view text) { return text; }
  static std::string_view address(const PackedReleasePtr& release) { return release->address(); }
  template <class A, class B>
  bool operator()(const A& a, const B& b) const {
    return address(a) < address(b);
  }
};
using AddressIndex = absl::btree_set<PackedReleasePtr, AddressLess>;
using RevisionIndex = absl::btree_set<std::pair<Revision, const PackedRelease*>>;

struct ReleaseMatch {
  Revision revision;  // the revision with which the watcher gets it
  const PackedRelease* release;
  bool operator==(const ReleaseMatch&) const = default;
};
using ReleaseMatches = std::vector<ReleaseMatch>;

// Checks whether a release matches any interest, at the cost of a lookup.
class WatchKeyMatcher {
 public:
  explicit WatchKeyMatcher(std::span<const WatchKey> watch_keys) {
    // Ordered maps: clients cannot choose names that make them slow.
    std::map<std::string_view, Revision> prefixes;
    for (const WatchKey& entry : watch_keys) {
      const auto pos =
          (entry.is_prefix ? prefixes : revision_by_address_).try_emplace(entry.address, entry.after_revision).first;
      pos->second = std::min(pos->second, entry.after_revision);
      min_revision_ = std::min(min_revision_, entry.after_revision);
    }
    prefixes_.reserve(prefixes.size());
    std::size_t parent = kNoParent;
    for (const auto& [text, after] : prefixes) {
      while (parent != kNoParent && !text.starts_with(prefixes_[parent].text))
        parent = prefixes_[parent].parent_index;
      // The shorter prefix includes everything that is newer than its own revision.
      const Revision min_after = parent == kNoParent ? after : std::min(after, prefixes_[parent].after_revision);
      prefixes_.push_back({.text = text, .after_revision = min_after, .parent_index = parent});
      parent = prefixes_.size() - 1;
    }
  }

  Revision min_revision() const { return min_revision_; }

  // `revision`: with which the watcher gets it.
  bool matches(const PackedRelease& release, Revision revision) const {
    const std::string_view address = release.address();
    if (const auto pos = revision_by_address_.find(address);
        pos != revision_by_address_.end() && revision > pos->second)
      return true;
    // In order of text, the last prefix before the key is the longest prefix of the key, or is inside of it.
    auto pos =
        static_cast<std::size_t>(std::ranges::upper_bound(prefixes_, address, {}, &Prefix::text) - prefixes_.begin());
    for (pos = pos == 0 ? kNoParent : pos - 1; pos != kNoParent; pos = prefixes_[pos].parent_index) {
      if (address.starts_with(prefixes_[pos].text)) return revision > prefixes_[pos].after_revision;
    }
    return false;
  }

 private:
  static constexpr std::size_t kNoParent = std::size_t(-1);
  struct Prefix {
    std::string_view text;
    Revision after_revision;
    std::size_t parent_index;  // the longest prefix of this one, or kNoParent
  };
  std::map<std::string_view, Revision> revision_by_address_;
  std::vector<Prefix> prefixes_;  // in order of text
  Revision min_revision_ = std::numeric_limits<Revision>::max();
};

// Iterates over the releases that match the interests, one interest after the other.
class WatchKeyScanner {
 public:
  WatchKeyScanner(const AddressIndex& releases, std::span<const WatchKey> watch_keys, const InstanceIdentity& instance)
      : releases_(releases), watch_keys_(watch_keys), instance_(instance), cursor_(releases.end()) {}

  // Checks the next release, and adds it if it matches; false at the end.
  bool scan_next(const ConfigView::ReleaseFilter& filter, ReleaseMatches& matches) {
    if (index_ == watch_keys_.size()) return false;
    const WatchKey& watch_key = watch_keys_[index_];
    const PackedRelease* release = watch_key.is_prefix ? next_with_prefix(watch_key.address) : find(watch_key.address);
    if (release == nullptr || !watch_key.is_prefix) {
      ++index_;
      in_prefix_ = false;
    }
    if (release == nullptr) return true;
    const Revision revision = effective_revision(*release, instance_);
    if (revision > watch_key.after_revision && (!filter || filter(*release)))
      matches.push_back({.revision = revision, .release = release});
    return true;
  }

 private:
  const PackedRelease* find(std::string_view address) const {
    const auto pos = releases_.find(address);
    return pos == releases_.end() ? nullptr : pos->get();
  }
  const PackedRelease* next_with_prefix(std::string_view prefix) {
    cursor_ = std::exchange(in_prefix_, true) ? std::next(cursor_) : releases_.lower_bound(prefix);
    return cursor_ == releases_.end() || !(*cursor_)->address().starts_with(prefix) ? nullptr : cursor_->get();
  }

  const AddressIndex& releases_;
  std::span<const WatchKey> watch_keys_;
  const InstanceIdentity& instance_;
  std::size_t index_ = 0;
  AddressIndex::const_iterator cursor_;
  bool in_prefix_ = false;
};

}  // namespace cc::view
