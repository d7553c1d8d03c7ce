// The step of the page checksums and of the running hash. Both are stored, so it must not change.
#pragma once

#include <bit>
#include <cstdint>

namespace cc::state {

// Adds a word to a hash. For a fixed word it is a bijection of hashes, and for a fixed hash a bijection of words: two
// sequences that differ in one word never have the same hash. It detects faults, not attacks.
constexpr std::uint64_t mix(std::uint64_t hash, std::uint64_t word) {
  return std::rotl((hash ^ word) * 0x9e3779b97f4a7c15u, 29);
}

}  // namespace cc::state
