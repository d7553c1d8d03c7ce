// All releases of one revision, in parts that are loaded once: in the background, or by the first thread that needs
// one. So a large node serves before it has read everything (decision 0086).
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "base/mutex.h"
#include "base/result.h"
#include "store/view/packed_release.h"

namespace cc::view {

// Thread-safe.
class ShardLoader {
 public:
  using Releases = std::vector<PackedReleasePtr>;  // in order of key
  using LoadCallback = std::function<Result<Releases>(std::size_t shard)>;

  // A part has the keys from its entry of `shard_start_addresses` up to the next one; the first entry is "".
  // `config_count`: the number of releases that are no tombstones. `load_shard` is called once for each part, on any
  // thread, and then destroyed.
  ShardLoader(std::vector<std::string> shard_start_addresses, std::size_t config_count, LoadCallback load_shard);

  // Call it once. The threads end with the last part, or with this object.
  void load_in_background(unsigned thread_count);

  std::size_t shard_count() const { return shard_start_addresses_.size(); }
  std::size_t config_count() const { return config_count_; }
  const std::string& shard_start_address(std::size_t shard_index) const { return shard_start_addresses_[shard_index]; }
  std::size_t find_shard_index(std::string_view address) const;

  bool is_loaded(std::size_t shard_index) const { return shards_[shard_index].is_loaded; }
  // Blocks until it is loaded.
  const Result<Releases>& get_or_load(std::size_t shard_index);
  Result<Releases> load_all();

 private:
  struct Shard {
    Mutex mutex;  // held while it is loaded
    std::atomic<bool> is_loaded{false};
    Result<Releases> releases;
  };

  const std::vector<std::string> shard_start_addresses_;
  const std::size_t config_count_;
  LoadCallback load_shard_;
  std::vector<Shard> shards_;
  std::atomic<std::size_t> next_shard_{0}, loaded_count_{0};
  std::vector<std::jthread> threads_;  // last, so that they end first
};

}  // namespace cc::view
