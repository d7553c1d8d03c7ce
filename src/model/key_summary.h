// What a change of several configs does to their keys: "redis.timeout 200 → 500 in 15 configs".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace cc {

// The same change of one key in one or more configs. The texts are escaped and shortened for display.
struct KeyChangeSummary {
  std::string key;
  std::optional<std::string> before{}, after{};  // nullopt if the key does not exist
  std::uint32_t config_count = 0;
  std::string config_address{};  // its address, if there is only one
};

struct KeyDiffSummary {
  std::vector<KeyChangeSummary> keys{};    // those of most configs first, then changed values, then by key
  std::uint32_t omitted_key_count = 0;     // changes that `keys` has no room for
  std::uint32_t omitted_config_count = 0;  // configs whose change it does not describe
};

}  // namespace cc
