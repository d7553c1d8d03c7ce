// A least-recently-used cache with a capacity in bytes. Not thread-safe.
//
// Entries can be charged to an owner. The cache evicts from the owner that uses the most bytes, so one owner cannot
// push out everyone else's entries.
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

  // Returns the value and marks it as recently used, or returns null. The pointer is valid until the next put().
  Value* find(std::string_view key) {
    const auto it = entries_by_key_.find(key);
    if (it == entries_by_key_.end()) return nullptr;
    Entries& entries = it->second->partition->second.entries;
    entries.splice(entries.begin(), entries, it->second);
    return &it->second->value;
  }

  // Inserts or replaces an entry, charging `size_bytes` to `partition_key`. The value is dropped if it exceeds the
  // capacity, or if it exceeds half the capacity and would evict other owners' entries.
  void put(std::string_view key, Value value, std::size_t size_bytes, std::string_view partition_key = {}) {
    if (const auto existing = entries_by_key_.find(key); existing != entries_by_key_.end()) remove(existing->second);
    if (size_bytes > max_bytes_) return;
    while (used_bytes_ + size_bytes > max_bytes_) {
      const auto owner_partition = partitions_.find(partition_key);
      if (owner_partition == partitions_.end() && size_bytes > max_bytes_ / 2) return;
      const auto [largest_bytes, largest_owner] = *owners_by_size_.rbegin();
      const auto victim =
          owner_partition != partitions_.end() && owner_partition->second.used_bytes + size_bytes >= largest_bytes
              ? owner_partition
              : partitions_.find(largest_owner);
      remove(std::prev(victim->second.entries.end()));
    }
    const auto partition = partitions_.try_emplace(std::string(partition_key)).first;
    Entries& entries = partition->second.entries;
    entries.push_front(
        {.key = std::string(key), .value = std::move(value), .size_bytes = size_bytes, .partition = partition});
    entries_by_key_.emplace(entries.front().key, entries.begin());
    set_partition_size(partition, partition->second.used_bytes + size_bytes);
  }

  std::size_t used_bytes() const { return used_bytes_; }

 private:
  struct Entry;
  using Entries = std::list<Entry>;
  struct Partition {
    Entries entries;  // most recently used first
    std::size_t used_bytes = 0;
  };
  using Partitions = std::map<std::string, Partition, std::less<>>;  // Keyed by owner. No partition is empty.
  struct Entry {
    std::string key;
    Value value;
    std::size_t size_bytes;
    typename Partitions::iterator partition;
  };

  void remove(typename Entries::iterator entry) {
    const auto partition = entry->partition;
    const std::size_t remaining_bytes = partition->second.used_bytes - entry->size_bytes;
    entries_by_key_.erase(entry->key);
    partition->second.entries.erase(entry);
    set_partition_size(partition, remaining_bytes);
  }

  void set_partition_size(typename Partitions::iterator partition, std::size_t size_bytes) {
    owners_by_size_.erase({partition->second.used_bytes, partition->first});
    used_bytes_ = used_bytes_ - partition->second.used_bytes + size_bytes;
    partition->second.used_bytes = size_bytes;
    if (partition->second.entries.empty()) {
      partitions_.erase(partition);
    } else {
      owners_by_size_.emplace(size_bytes, partition->first);
    }
  }

  std::size_t max_bytes_, used_bytes_ = 0;
  Partitions partitions_;
  std::set<std::pair<std::size_t, std::string_view>> owners_by_size_;                // Views into partitions_.
  std::unordered_map<std::string_view, typename Entries::iterator> entries_by_key_;  // Keys are views of Entry::key.
};

}  // namespace cc
