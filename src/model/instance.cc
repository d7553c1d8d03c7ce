#include "model/instance.h"

#include <algorithm>

#include "base/crypto/crypto.h"

namespace cc {

std::string_view to_string(InstanceState state) {
  switch (state) {
    case InstanceState::applied:
      return "applied";
    case InstanceState::refused:
      return "refused";
    case InstanceState::delivered:
      return "delivered";
    case InstanceState::running:
      return "running";
    case InstanceState::lost:
      return "lost";
    case InstanceState::unknown:
      break;
  }
  return "unknown";
}

void InstanceStateCounts::add(InstanceState state) {
  switch (state) {
    case InstanceState::applied:
      ++applied;
      break;
    case InstanceState::refused:
      ++refused;
      break;
    case InstanceState::delivered:
      ++delivered;
      break;
    case InstanceState::running:
      ++running;
      break;
    case InstanceState::lost:
      ++lost;
      break;
    case InstanceState::unknown:
      ++unknown;
      break;
  }
}

InstanceStateCounts& InstanceStateCounts::operator+=(const InstanceStateCounts& other) {
  applied += other.applied;
  refused += other.refused;
  delivered += other.delivered;
  running += other.running;
  lost += other.lost;
  unknown += other.unknown;
  return *this;
}

bool covers_key(std::span<const std::uint64_t> hashes, std::string_view key) {
  for (std::size_t end = key.size(); end != std::string_view::npos && end != 0; end = key.find_last_of(".[", end - 1)) {
    if (std::ranges::binary_search(hashes, hash64(key.substr(0, end)))) return true;
  }
  return false;
}

}  // namespace cc
