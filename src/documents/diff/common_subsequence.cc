#include "documents/diff/common_subsequence.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <optional>
#include <utility>

namespace cc {
namespace {

// Above either limit, a diff is too long to read and too slow to compute.
constexpr std::int64_t kMaxEditDistance = 2000;
constexpr std::int64_t kMaxSteps = 20'000'000;

// Returns nullopt if there are more than `max_distance` differences.
template <class Equal>
std::optional<CommonElements> search_shortest_edit(std::size_t a_size, std::size_t b_size, std::int64_t max_distance,
                                                   const Equal& same) {
  const auto n = static_cast<std::int64_t>(a_size), m = static_cast<std::int64_t>(b_size);
  if (std::max(n, m) - std::min(n, m) > max_distance) return std::nullopt;
  const std::int64_t max = std::min(n + m, max_distance);

  // reached[d] holds, for k = -d, -d+2 … d, the furthest position in a of a path with d differences on diagonal k.
  std::vector<std::vector<std::int32_t>> reached;
  const auto furthest_x = [&](std::int64_t d, std::int64_t k) -> std::int64_t {
    return reached[static_cast<std::size_t>(d)][static_cast<std::size_t>((k + d) / 2)];
  };
  const auto goes_down = [&](std::int64_t d, std::int64_t k) {  // from diagonal k + 1, adding an element of b
    return k == -d || (k != d && furthest_x(d - 1, k - 1) < furthest_x(d - 1, k + 1));
  };
  const auto snake_start = [&](std::int64_t d, std::int64_t k) -> std::int64_t {  // in a, after the d-th difference
    if (d == 0) return 0;
    return goes_down(d, k) ? furthest_x(d - 1, k + 1) : furthest_x(d - 1, k - 1) + 1;
  };
  std::int64_t steps = 0;
  bool found = false;
  for (std::int64_t d = 0; d <= max && !found; ++d) {
    std::vector<std::int32_t> row(static_cast<std::size_t>(d) + 1);
    for (std::int64_t k = -d; k <= d; k += 2) {
      std::int64_t x = snake_start(d, k);
      while (x < n && x - k < m && same(static_cast<std::size_t>(x), static_cast<std::size_t>(x - k))) {
        ++x;
        ++steps;
      }
      row[static_cast<std::size_t>((k + d) / 2)] = static_cast<std::int32_t>(x);
      if (k == n - m && x >= n) {
        found = true;
        break;
      }
    }
    steps += d;
    reached.push_back(std::move(row));
    if (steps > kMaxSteps) break;
  }
  if (!found) return std::nullopt;

  CommonElements common{std::vector<bool>(a_size), std::vector<bool>(b_size)};
  std::int64_t x = n;
  std::int64_t y = m;
  for (std::int64_t d = static_cast<std::int64_t>(reached.size()) - 1; d >= 0; --d) {
    const std::int64_t k = x - y;
    const std::int64_t start = snake_start(d, k);
    while (x > start) {
      --x, --y;
      common.in_a[static_cast<std::size_t>(x)] = true;
      common.in_b[static_cast<std::size_t>(y)] = true;
    }
    if (d > 0) goes_down(d, k) ? --y : --x;
  }
  return common;
}

// The elements of a sequence that the other one may have too.
struct SharedElements {
  std::vector<std::size_t> hashes, positions;
};

// A Bloom filter decides, because chosen elements cannot slow it down, unlike a hash table.
SharedElements select_shared_elements(std::span<const std::size_t> hashes, std::span<const std::size_t> others) {
  constexpr std::size_t kBitsPerElement = 64;
  std::vector<bool> bits(std::bit_ceil(others.size() * kBitsPerElement));
  const auto bit = [&](std::uint64_t hash, int probe) { return bits[std::rotr(hash, 32 * probe) & (bits.size() - 1)]; };
  for (const std::size_t hash : others)
    bit(hash, 0) = bit(hash, 1) = true;
  SharedElements shared;
  for (std::size_t i = 0; i < hashes.size(); ++i) {
    if (!bit(hashes[i], 0) || !bit(hashes[i], 1)) continue;
    shared.hashes.push_back(hashes[i]);
    shared.positions.push_back(i);
  }
  return shared;
}

}  // namespace

CommonElements find_common_subsequence(std::span<const std::size_t> a, std::span<const std::size_t> b,
                                       const std::function<bool(std::size_t, std::size_t)>& is_equal) {
  constexpr std::int64_t kFewDifferences = 64;
  const auto is_same = [&](std::size_t x, std::size_t y) { return a[x] == b[y] && (!is_equal || is_equal(x, y)); };
  if (auto common = search_shortest_edit(a.size(), b.size(), kFewDifferences, is_same)) return *std::move(common);
  // The time grows with the square of the differences, most of which are elements that only one side has.
  const SharedElements of_a = select_shared_elements(a, b), of_b = select_shared_elements(b, a);
  const auto shared =
      search_shortest_edit(of_a.hashes.size(), of_b.hashes.size(), kMaxEditDistance, [&](std::size_t x, std::size_t y) {
        return of_a.hashes[x] == of_b.hashes[y] && is_same(of_a.positions[x], of_b.positions[y]);
      });
  CommonElements common{std::vector<bool>(a.size()), std::vector<bool>(b.size())};
  if (!shared) return common;
  for (std::size_t i = 0; i < of_a.positions.size(); ++i)
    common.in_a[of_a.positions[i]] = shared->in_a[i];
  for (std::size_t i = 0; i < of_b.positions.size(); ++i)
    common.in_b[of_b.positions[i]] = shared->in_b[i];
  return common;
}

}  // namespace cc
