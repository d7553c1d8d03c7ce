// A cache limited by its size in bytes. The least recently used value is removed first. Not thread-safe.
#pragma once

#include <cstddef>
#include <iterator>
#include <list>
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
    by_use_.splice(by_use_.begin(), by_use_, at->second);
    return &at->second->value;
  }

  // `bytes`: the size of the value. A value larger than the cache is not stored.
  void put(std::string_view key, Value value, std::size_t bytes) {
    if (const auto known = by_key_.find(key); known != by_key_.end()) remove(known->second);
    if (bytes > max_bytes_) return;
    while (bytes_ + bytes > max_bytes_)
      remove(std::prev(by_use_.end()));
    by_use_.push_front({.key = std::string(key), .value = std::move(value), .bytes = bytes});
    by_key_.emplace(by_use_.front().key, by_use_.begin());
    bytes_ += bytes;
  }

  std::size_t bytes() const { return bytes_; }

 private:
  struct Entry {
    std::string key;
    Value value;
    std::size_t bytes;
  };
  using Entries = std::list<Entry>;

  void remove(typename Entries::iterator entry) {
    bytes_ -= entry->bytes;
    by_key_.erase(entry->key);
    by_use_.erase(entry);
  }

  std::size_t max_bytes_, bytes_ = 0;
  Entries by_use_;                                                           // most recently used first
  std::unordered_map<std::string_view, typename Entries::iterator> by_key_;  // points into the entries
};

}  // namespace cc
