// Finds the releases that match a set of watch keys. Internal to ConfigView. Both classes refer to their constructor
// arguments, which must outlive them and stay unchanged.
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

#include "store/view/address_index.h"
#include "store/view/config_view.h"
#include "store/view/packed_release.h"

namespace cc::view {

using RevisionIndex = absl::btree_set<std::pair<Revision, const PackedRelease*>>;

struct ReleaseMatch {
  Revision revision;  // The effective_revision() for the watcher.
  const PackedRelease* release;
  bool operator==(const ReleaseMatch&) const = default;
};
using ReleaseMatches = std::vector<ReleaseMatch>;

// Indexes watch keys, so that a release can be tested against all of them with a lookup instead of a scan.
class WatchKeyMatcher {
 public:
  explicit WatchKeyMatcher(std::span<const WatchKey> watch_keys) {
    // Use ordered maps, because clients could choose addresses that collide in a hash table.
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
      // Whatever matches this prefix also matches its parent, so the lower of the two revisions applies.
      const Revision min_after = parent == kNoParent ? after : std::min(after, prefixes_[parent].after_revision);
      prefixes_.push_back({.text = text, .after_revision = min_after, .parent_index = parent});
      parent = prefixes_.size() - 1;
    }
  }

  Revision min_revision() const { return min_revision_; }

  // `revision` is the release's effective_revision() for the watcher.
  bool matches(const PackedRelease& release, Revision revision) const {
    const std::string_view address = release.address();
    if (const auto pos = revision_by_address_.find(address);
        pos != revision_by_address_.end() && revision > pos->second)
      return true;
    // The last prefix that sorts at or before the address either is the longest match or has it as an ancestor.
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
    std::size_t parent_index;  // The longest other entry that is a prefix of this one, or kNoParent.
  };
  std::map<std::string_view, Revision> revision_by_address_;
  std::vector<Prefix> prefixes_;  // Sorted by text.
  Revision min_revision_ = std::numeric_limits<Revision>::max();
};

// Iterates over the releases that each watch key covers, one watch key at a time.
class WatchKeyScanner {
 public:
  WatchKeyScanner(const AddressIndex& releases, std::span<const WatchKey> watch_keys, const InstanceIdentity& instance)
      : releases_(releases), watch_keys_(watch_keys), instance_(instance), cursor_(releases.end()) {}

  // Examines at most one release, and appends it to `matches` if it qualifies. Returns false once the scan is done.
  bool scan_next(const ConfigView::ReleaseFilter& filter, ReleaseMatches& matches) {
    if (index_ == watch_keys_.size()) return false;
    const WatchKey& watch_key = watch_keys_[index_];
    const PackedRelease* release =
        watch_key.is_prefix ? next_with_prefix(watch_key.address) : releases_.find(watch_key.address);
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
  const PackedRelease* next_with_prefix(std::string_view prefix) {
    cursor_ = std::exchange(in_prefix_, true) ? std::next(cursor_) : releases_.lower_bound(prefix);
    return cursor_ == releases_.end() || !(*cursor_)->address().starts_with(prefix) ? nullptr : cursor_->get();
  }

  const AddressIndex& releases_;
  std::span<const WatchKey> watch_keys_;
  const InstanceIdentity& instance_;
  std::size_t index_ = 0;
  AddressIndex::Iterator cursor_;
  bool in_prefix_ = false;
};

}  // namespace cc::view
