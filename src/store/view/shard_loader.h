// Loads all releases at one revision in shards, so that a large node can serve before it has read everything (decision
// 0086). Each shard is loaded once, either in the background or by the first thread that needs it.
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
  using Releases = std::vector<PackedReleasePtr>;  // Sorted by address.
  using LoadCallback = std::function<Result<Releases>(std::size_t shard)>;

  // Shard i covers the addresses from shard_start_addresses[i] up to the next entry. The first entry must be "".
  // `config_count` excludes tombstones. `load_shard` is called once per shard, possibly on several threads at a time,
  // and is destroyed after the last call.
  ShardLoader(std::vector<std::string> shard_start_addresses, std::size_t config_count, LoadCallback load_shard);

  // Starts threads that load all shards. Call it at most once. The destructor stops and joins them.
  void load_in_background(unsigned thread_count);

  std::size_t shard_count() const { return shard_start_addresses_.size(); }
  std::size_t config_count() const { return config_count_; }
  const std::string& shard_start_address(std::size_t shard_index) const { return shard_start_addresses_[shard_index]; }
  std::size_t find_shard_index(std::string_view address) const;

  bool is_loaded(std::size_t shard_index) const { return shards_[shard_index].is_loaded; }
  // Blocks until the shard is loaded. The result, even a failure, is cached and stays valid for the loader's lifetime.
  const Result<Releases>& get_or_load(std::size_t shard_index);
  // Blocks until all shards are loaded, and returns their releases or the first error.
  Result<Releases> load_all();

 private:
  struct Shard {
    Mutex mutex;  // Held while the shard loads.
    std::atomic<bool> is_loaded{false};
    Result<Releases> releases;
  };

  const std::vector<std::string> shard_start_addresses_;
  const std::size_t config_count_;
  LoadCallback load_shard_;
  std::vector<Shard> shards_;
  std::atomic<std::size_t> next_shard_{0}, loaded_count_{0};
  std::vector<std::jthread> threads_;  // Declared last, so they are joined before other members are destroyed.
};

}  // namespace cc::view
