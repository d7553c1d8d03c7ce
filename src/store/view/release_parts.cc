#include "store/view/release_parts.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace cc::view {

ReleaseParts::ReleaseParts(std::vector<std::string> first_keys, std::size_t configs, Load load)
    : first_keys_(std::move(first_keys)), configs_(configs), load_(std::move(load)), parts_(first_keys_.size()) {
  CHECK(!first_keys_.empty() && first_keys_.front().empty());
}

void ReleaseParts::load_in_background(unsigned threads) {
  while (threads_.size() < std::min<std::size_t>(threads, size())) {
    threads_.emplace_back([this](const std::stop_token& stop) {
      for (std::size_t part = next_++; part < size() && !stop.stop_requested(); part = next_++)
        static_cast<void>(get(part));
    });
  }
}

std::size_t ReleaseParts::part_of(std::string_view key) const {
  return static_cast<std::size_t>(std::ranges::upper_bound(first_keys_, key, std::less<>()) - first_keys_.begin()) - 1;
}

const Result<ReleaseParts::Releases>& ReleaseParts::get(std::size_t number) {
  Part& part = parts_[number];
  const std::lock_guard lock(part.mutex);
  if (!part.is_loaded) {
    part.releases = load_(number);
    part.is_loaded = true;
    if (++loaded_ == size()) load_ = nullptr;
  }
  return part.releases;
}

Result<ReleaseParts::Releases> ReleaseParts::get_all() {
  Releases all;
  all.reserve(configs_);
  for (std::size_t part = 0; part < size(); ++part) {
    const Result<Releases>& releases = get(part);
    if (!releases) return releases;
    all.insert(all.end(), releases->begin(), releases->end());
  }
  return all;
}

}  // namespace cc::view
