// Finds the releases that match the interests of a watcher. Internal to this folder.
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

struct KeyOrder {
  using is_transparent = void;
  static std::string_view key(std::string_view text) { return text; }
  static std::string_view key(const PackedPtr& release) { return release->key(); }
  template <class A, class B>
  bool operator()(const A& a, const B& b) const {
    return key(a) < key(b);
  }
};
using ByKey = absl::btree_set<PackedPtr, KeyOrder>;
using ByRevision = absl::btree_set<std::pair<Revision, const PackedRelease*>>;

struct FoundRelease {
  Revision revision;  // the revision with which the watcher gets it
  const PackedRelease* release;
  bool operator==(const FoundRelease&) const = default;
};
using Found = std::vector<FoundRelease>;

// Checks whether a release matches any interest, at the cost of a lookup.
class InterestMatcher {
 public:
  explicit InterestMatcher(std::span<const Interest> interests) {
    // Ordered maps: clients cannot choose names that make them slow.
    std::map<std::string_view, Revision> prefixes;
    for (const Interest& one : interests) {
      const auto at = (one.prefix ? prefixes : keys_).try_emplace(one.text, one.after).first;
      at->second = std::min(at->second, one.after);
      oldest_ = std::min(oldest_, one.after);
    }
    prefixes_.reserve(prefixes.size());
    std::size_t around = kNone;
    for (const auto& [text, after] : prefixes) {
      while (around != kNone && !text.starts_with(prefixes_[around].text))
        around = prefixes_[around].around;
      // The shorter prefix includes everything that is newer than its own revision.
      const Revision least = around == kNone ? after : std::min(after, prefixes_[around].after);
      prefixes_.push_back({.text = text, .after = least, .around = around});
      around = prefixes_.size() - 1;
    }
  }

  Revision oldest() const { return oldest_; }

  // `revision`: with which the watcher gets it.
  bool has(const PackedRelease& release, Revision revision) const {
    const std::string_view key = release.key();
    if (const auto at = keys_.find(key); at != keys_.end() && revision > at->second) return true;
    // In order of text, the last prefix before the key is the longest prefix of the key, or is inside of it.
    auto at = static_cast<std::size_t>(std::ranges::upper_bound(prefixes_, key, {}, &Prefix::text) - prefixes_.begin());
    for (at = at == 0 ? kNone : at - 1; at != kNone; at = prefixes_[at].around) {
      if (key.starts_with(prefixes_[at].text)) return revision > prefixes_[at].after;
    }
    return false;
  }

 private:
  static constexpr std::size_t kNone = std::size_t(-1);
  struct Prefix {
    std::string_view text;
    Revision after;
    std::size_t around;  // the longest prefix of this one, or kNone
  };
  std::map<std::string_view, Revision> keys_;
  std::vector<Prefix> prefixes_;  // in order of text
  Revision oldest_ = std::numeric_limits<Revision>::max();
};

// Iterates over the releases that match the interests, one interest after the other.
class InterestScan {
 public:
  InterestScan(const ByKey& releases, std::span<const Interest> interests, const InstanceIdentity& who)
      : releases_(releases), interests_(interests), who_(who), below_(releases.end()) {}

  // Checks the next release, and adds it if it matches; false at the end.
  bool step(const View::Filter& filter, Found& found) {
    if (at_ == interests_.size()) return false;
    const Interest& interest = interests_[at_];
    const PackedRelease* there = interest.prefix ? next_below(interest.text) : find(interest.text);
    if (there == nullptr || !interest.prefix) {
      ++at_;
      inside_ = false;
    }
    if (there == nullptr) return true;
    const Revision revision = revision_for(*there, who_);
    if (revision > interest.after && (!filter || filter(*there)))
      found.push_back({.revision = revision, .release = there});
    return true;
  }

 private:
  const PackedRelease* find(std::string_view key) const {
    const auto at = releases_.find(key);
    return at == releases_.end() ? nullptr : at->get();
  }
  const PackedRelease* next_below(std::string_view prefix) {
    below_ = std::exchange(inside_, true) ? std::next(below_) : releases_.lower_bound(prefix);
    return below_ == releases_.end() || !(*below_)->key().starts_with(prefix) ? nullptr : below_->get();
  }

  const ByKey& releases_;
  std::span<const Interest> interests_;
  const InstanceIdentity& who_;
  std::size_t at_ = 0;
  ByKey::const_iterator below_;
  bool inside_ = false;
};

}  // namespace cc::view
