// The latest release of each config, which every command about a config reads first.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include <boost/unordered/unordered_flat_map.hpp>

#include "model/types.h"

namespace cc::state {

// The latest release of a config, or its tombstone, without content.
struct LatestRelease {
  std::uint64_t config_id = 0;   // config.number
  std::uint64_t release_id = 0;  // release.id
  ReleaseNumber number = 0;
  Revision revision = 0, created_revision = 0;
  bool deleted = false, is_secret = false;
  std::string format, md5, sha256;
  std::uint64_t size_bytes = 0, consul_flags = 0;
  std::string declared_type{}, encrypted_data_key{};
};

// Caches latest releases by address, including uncommitted ones, to save a query for configs that change often. Not
// thread-safe.
class LatestReleaseCache {
 public:
  // Returns null on a miss. The pointer is valid until the cache is modified.
  const LatestRelease* find(const std::string& address) const {
    const auto it = entries_.find(address);
    return it == entries_.end() ? nullptr : &it->second;
  }
  void put(const std::string& address, LatestRelease release) {
    if (entries_.size() >= kMaxEntries) entries_.clear();
    entries_.insert_or_assign(address, std::move(release));
  }
  void erase(const std::string& address) { entries_.erase(address); }

 private:
  static constexpr std::size_t kMaxEntries = 2048;
  boost::unordered_flat_map<std::string, LatestRelease> entries_;
};

}  // namespace cc::state
