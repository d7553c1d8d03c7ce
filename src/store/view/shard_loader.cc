#include "store/view/shard_loader.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace cc::view {

ShardLoader::ShardLoader(std::vector<std::string> shard_starts, std::size_t config_count, LoadCallback load)
    : shard_starts_(std::move(shard_starts)), config_count_(config_count), load_(std::move(load)), shards_(shard_starts_.size()) {
  CHECK(!shard_starts_.empty() && shard_starts_.front().empty());
}

void ShardLoader::load_in_background(unsigned threads) {
  while (threads_.size() < std::min<std::size_t>(threads, shard_count())) {
    threads_.emplace_back([this](const std::stop_token& stop) {
      for (std::size_t shard = next_++; shard < shard_count() && !stop.stop_requested(); shard = next_++)
        static_cast<void>(get(shard));
    });
  }
}

std::size_t ShardLoader::shard_index(std::string_view address) const {
  return static_cast<std::size_t>(std::ranges::upper_bound(shard_starts_, address, std::less<>()) - shard_starts_.begin()) - 1;
}

const Result<ShardLoader::Releases>& ShardLoader::get(std::size_t number) {
  Shard& entry = shards_[number];
  const std::lock_guard lock(entry.mutex);
  if (!entry.is_loaded) {
    entry.releases = load_(number);
    entry.is_loaded = true;
    if (++loaded_ == shard_count()) load_ = nullptr;
  }
  return entry.releases;
}

Result<ShardLoader::Releases> ShardLoader::get_all() {
  Releases result;
  result.reserve(config_count_);
  for (std::size_t shard = 0; shard < shard_count(); ++shard) {
    const Result<Releases>& releases = get(shard);
    if (!releases) return releases;
    result.insert(result.end(), releases->begin(), releases->end());
  }
  return result;
}

}  // namespace cc::view
