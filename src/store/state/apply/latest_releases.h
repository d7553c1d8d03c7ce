// The latest release of each config, which every command about a config reads first.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include <boost/unordered/unordered_flat_map.hpp>

#include "model/types.h"

namespace cc::state {

// The newest release of a config, or its tombstone, without content.
struct LatestRelease {
  std::uint64_t number = 0;  // config.number
  std::uint64_t id = 0;      // release.id
  Version version = 0;
  Revision revision = 0, created = 0;
  bool deleted = false, secret = false;
  std::string format, md5, sha256;
  std::uint64_t size = 0, flags = 0;
  std::string declared_type{}, encrypted_data_key{};
};

// A cache of the latest releases, including the open transaction, so that configs that change often are not read from
// the file each time.
class LatestReleaseCache {
 public:
  const LatestRelease* find(const std::string& key) const {
    const auto at = all_.find(key);
    return at == all_.end() ? nullptr : &at->second;
  }
  void put(const std::string& key, LatestRelease current) {
    if (all_.size() >= kMax) all_.clear();
    all_.insert_or_assign(key, std::move(current));
  }
  void erase(const std::string& key) { all_.erase(key); }

 private:
  static constexpr std::size_t kMax = 2048;
  boost::unordered_flat_map<std::string, LatestRelease> all_;
};

}  // namespace cc::state
