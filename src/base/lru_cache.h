// A cache limited by its size in bytes. The least recently used value is removed first. Not thread-safe.
//
// Values can have owners. The owner with the most bytes then loses a value, so that nobody can replace all others.
#pragma once

#include <cstddef>
#include <functional>
#include <iterator>
#include <list>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace cc {

template <class Value>
class LruCache {
 public:
  explicit LruCache(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  // Null if there is none. Valid until the next put().
  Value* find(std::string_view key) {
    const auto at = by_key_.find(key);
    if (at == by_key_.end()) return nullptr;
    Entries& by_use = at->second->share->second.by_use;
    by_use.splice(by_use.begin(), by_use, at->second);
    return &at->second->value;
  }

  // `bytes`: the size of the value. It is not stored if it is larger than the cache, or if it is larger than half of it
  // and needs the room of other owners.
  void put(std::string_view key, Value value, std::size_t bytes, std::string_view owner = {}) {
    if (const auto known = by_key_.find(key); known != by_key_.end()) remove(known->second);
    if (bytes > max_bytes_) return;
    while (bytes_ + bytes > max_bytes_) {
      const auto own = shares_.find(owner);
      if (own == shares_.end() && bytes > max_bytes_ / 2) return;
      const auto [largest, its_owner] = *by_size_.rbegin();
      const auto loser = own != shares_.end() && own->second.bytes + bytes >= largest ? own : shares_.find(its_owner);
      remove(std::prev(loser->second.by_use.end()));
    }
    const auto share = shares_.try_emplace(std::string(owner)).first;
    Entries& by_use = share->second.by_use;
    by_use.push_front({.key = std::string(key), .value = std::move(value), .bytes = bytes, .share = share});
    by_key_.emplace(by_use.front().key, by_use.begin());
    resize(share, share->second.bytes + bytes);
  }

  std::size_t bytes() const { return bytes_; }

 private:
  struct Entry;
  using Entries = std::list<Entry>;
  struct Share {
    Entries by_use;  // most recently used first
    std::size_t bytes = 0;
  };
  using Shares = std::map<std::string, Share, std::less<>>;  // by owner; none is empty
  struct Entry {
    std::string key;
    Value value;
    std::size_t bytes;
    typename Shares::iterator share;
  };

  void remove(typename Entries::iterator entry) {
    const auto share = entry->share;
    const std::size_t left = share->second.bytes - entry->bytes;
    by_key_.erase(entry->key);
    share->second.by_use.erase(entry);
    resize(share, left);
  }

  void resize(typename Shares::iterator share, std::size_t bytes) {
    by_size_.erase({share->second.bytes, share->first});
    bytes_ = bytes_ - share->second.bytes + bytes;
    share->second.bytes = bytes;
    if (share->second.by_use.empty()) {
      shares_.erase(share);
    } else {
      by_size_.emplace(bytes, share->first);
    }
  }

  std::size_t max_bytes_, bytes_ = 0;
  Shares shares_;
  std::set<std::pair<std::size_t, std::string_view>> by_size_;               // of shares_
  std::unordered_map<std::string_view, typename Entries::iterator> by_key_;  // points into the entries
};

}  // namespace cc
