// Summarizes a change to several configs by key, as in "redis.timeout 200 → 500 in 15 configs".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace cc {

// An identical change to one key in one or more configs. The strings are escaped and truncated for display.
struct KeyChangeSummary {
  std::string key;
  std::optional<std::string> before{}, after{};  // nullopt if the key is absent on that side.
  std::uint32_t config_count = 0;
  std::string config_address{};  // Set only if config_count is 1.
};

struct KeyDiffSummary {
  // Sorted by descending config count, then with modified values first, then by key.
  std::vector<KeyChangeSummary> keys{};
  std::uint32_t omitted_key_count = 0;     // The number of changes that did not fit into `keys`.
  std::uint32_t omitted_config_count = 0;  // The number of configs that the summary does not cover.
};

}  // namespace cc
