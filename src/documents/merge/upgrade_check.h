// Finds the configs that programs read differently after an upgrade from 1.1.0 or 2.0.0.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "model/types.h"

namespace cc {

struct StoredConfig {
  std::string_view address;
  ConfigFormat format = ConfigFormat::text;
  std::optional<std::string_view> content{};  // unset if it cannot be decrypted
};

struct UpgradeFinding {
  enum class Kind {
    rejected,        // its bytes are served, but reads of its keys fail
    values,          // `keys` have other values or types
    stored_as_text,  // its name promises keys, but it is not merged
    left_out,        // not merged without a profile
    newly_merged,    // Spring's overlay for the stage of its environment
    ambiguous,       // only its name decides about its place, and about `keys`
    overrides,       // its `keys` now win over those of another config
    not_checked,     // its content cannot be decrypted
  };
  std::string address;
  Kind kind = Kind::rejected;
  std::vector<std::string> keys{};
  std::optional<Error> error{};  // for `rejected`
};
std::string_view to_string(UpgradeFinding::Kind kind);

// Returns the findings in the order of their addresses. Merges are those of a library without profiles, in each
// cluster. requires: `configs` is sorted by address
std::vector<UpgradeFinding> find_configs_read_differently(std::span<const StoredConfig> configs, bool is_from_1_1);

}  // namespace cc
