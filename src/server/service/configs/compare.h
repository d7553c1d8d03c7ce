// Compares two environments, applications, clusters or configs, each now or at an earlier time.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/async/task.h"
#include "base/clock.h"
#include "base/result.h"
#include "model/types.h"
#include "server/service/context.h"

namespace cc::service {

using Moment = std::variant<std::monostate, Revision, Wall>;  // now; after that revision; at that time

struct ComparedPlace {
  std::string place;  // "prod", "prod/shop", "prod/shop/default" or a config key
  Moment at{};
};

enum class Difference {
  left_only,
  right_only,
  keys,    // in `keys`
  text,    // same keys and values, but another order, comments or layout
  other,   // formats differ, or the format has no keys
  hidden,  // the caller may not see the content, and therefore not whether it differs
};
std::string_view to_string(Difference difference) noexcept;

struct ComparedKey {
  std::string key;
  std::optional<std::string> left, right;  // values; kMask for secret configs; absent if there is no such key
};

// The keys with different values, sorted; nullopt for contents without keys. Secret values are kMask.
std::optional<std::vector<ComparedKey>> compare_keys(Format left_format, std::string_view left, Format right_format,
                                                     std::string_view right, bool is_secret);

struct ComparedConfig {
  std::string name;  // relative to both places; "" when two configs are compared
  Difference difference = Difference::other;
  std::optional<Version> left, right;
  std::vector<ComparedKey> keys{};
};

struct Comparison {
  std::size_t equal = 0;                // number of configs
  std::vector<ComparedConfig> configs;  // configs that differ, by name
};

// Compares the configs that the caller may read. not_found if an environment or application does not exist, or if
// a cluster or config exists in neither of the places; invalid_argument if the places are of different types.
Task<Result<Comparison>> compare(Context& context, const Call& call, ComparedPlace left, ComparedPlace right);

}  // namespace cc::service
