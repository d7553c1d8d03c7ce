// Finds what two sequences have in common, by Myers' greedy algorithm ("An O(ND) Difference Algorithm and Its
// Variations", 1986).
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <vector>

namespace cc {

// For each element, whether it is in the common subsequence.
struct CommonElements {
  std::vector<bool> in_a, in_b;
};

// Returns a longest common subsequence, or an empty one if a work limit is exceeded. `a` and `b` are the hashes of the
// elements. `is_equal`, if it is set, is asked about the positions of those whose hashes are equal.
CommonElements find_common_subsequence(std::span<const std::size_t> a, std::span<const std::size_t> b,
                                       const std::function<bool(std::size_t in_a, std::size_t in_b)>& is_equal = {});

}  // namespace cc
