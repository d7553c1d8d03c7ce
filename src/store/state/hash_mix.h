// The mixing function of the page checksums and the running hash. Both are persisted, so it must never change.
#pragma once

#include <cstdint>

namespace cc::state {

// Adds a word to a hash. For a fixed word it is a bijection of hashes, and for a fixed hash a bijection of words: two
// sequences that differ in one word never have the same hash. It detects faults, not attacks.
[[gnu::always_inline]] constexpr std::uint64_t hash_mix(std::uint64_t hash, std::uint64_t word) {
  const std::uint64_t product = (hash ^ word) * 0x9e3779b97f4a7c15u;
  return product << 29 | product >> 35;
}

}  // namespace cc::state
