#include "store/view/shard_loader.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutex.h"
#include "base/system/thread_name.h"

namespace cc::view {

ShardLoader::ShardLoader(std::vector<std::string> shard_start_addresses, std::size_t config_count,
                         LoadCallback load_shard)
    : shard_start_addresses_(std::move(shard_start_addresses)),
      config_count_(config_count),
      load_shard_(std::move(load_shard)),
      shards_(shard_start_addresses_.size()) {
  CHECK(!shard_start_addresses_.empty() && shard_start_addresses_.front().empty());
}

void ShardLoader::load_in_background(unsigned thread_count) {
  while (threads_.size() < std::min<std::size_t>(thread_count, shard_count())) {
    threads_.emplace_back([this](const std::stop_token& stop) {
      set_thread_name("cc-loader");
      for (std::size_t shard = next_shard_++; shard < shard_count() && !stop.stop_requested(); shard = next_shard_++)
        static_cast<void>(get_or_load(shard));
    });
  }
}

std::size_t ShardLoader::find_shard_index(std::string_view address) const {
  return static_cast<std::size_t>(std::ranges::upper_bound(shard_start_addresses_, address, std::less<>()) -
                                  shard_start_addresses_.begin()) -
         1;
}

const Result<ShardLoader::Releases>& ShardLoader::get_or_load(std::size_t number) {
  Shard& entry = shards_[number];
  const MutexLock lock(entry.mutex);
  if (!entry.is_loaded) {
    entry.releases = load_shard_(number);
    entry.is_loaded = true;
    if (++loaded_count_ == shard_count()) load_shard_ = nullptr;
  }
  return entry.releases;
}

Result<ShardLoader::Releases> ShardLoader::load_all() {
  Releases result;
  result.reserve(config_count_);
  for (std::size_t shard = 0; shard < shard_count(); ++shard) {
    const Result<Releases>& releases = get_or_load(shard);
    if (!releases) return releases;
    result.insert(result.end(), releases->begin(), releases->end());
  }
  return result;
}

}  // namespace cc::view
