// The comparison of two environments, applications, clusters or configs, each now or at an earlier time.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "contract/common.h"

namespace cc::contract {

using Moment = std::variant<std::monostate, Revision, Wall>;  // now; after that revision; at that time
// Digits are a revision, other texts a time.
// A time without a fraction includes its whole second, as tables show it.
Result<Moment> parse_moment(std::string_view text);
const Type& type_of(Of<Moment>);

struct ComparedPlace {
  std::string place;  // "prod", "prod/shop", "prod/shop/default" or a config key
  Moment at{};
};

struct ComparedPlaces {
  ComparedPlace left, right;
  bool ignore_environment_keys = false;
  bool skip_secrets = false;
  std::optional<std::uint64_t> limit{};  // absent: one response has all
  std::string cursor{};
};
Record describe(Of<ComparedPlaces>);

enum class Difference {
  left_only,
  right_only,
  keys,    // in `keys`
  text,    // same keys and values, but another order, comments or layout
  other,   // secret XML or text, or contents that were not compared
  hidden,  // the caller may not see the content, and therefore not whether it differs
};
std::string_view to_string(Difference difference) noexcept;
const Type& type_of(Of<Difference>);

struct ComparedKey {
  std::string key;
  std::optional<std::string> left, right;  // values; kMask for secret configs; absent if there is no such key
  std::string item{};                      // see ChangedKey::item_name
  bool moved = false;                      // `left` and `right` are the keys of a list item or a document
};
Record describe(Of<ComparedKey>);

struct ComparedConfig {
  std::string name;
  Difference difference = Difference::other;
  std::optional<Version> left, right;
  std::vector<ComparedKey> keys{};
};
Record describe(Of<ComparedConfig>);

struct Comparison {
  std::uint64_t equal = 0;
  std::vector<ComparedConfig> configs;
  std::vector<ComparedConfig> environment_specific{};
  std::string next{};
  std::uint64_t remaining = 0;
};
Record describe(Of<Comparison>);

inline constexpr Operation<ComparedPlaces, Comparison> kCompare{
    {.path = "/v1/compare",
     .id = "compare",
     .tag = "Configs",
     .summary = "Compare two environments, applications, clusters or configs, now or at an earlier time",
     .description =
         "Keys are compared with their types; their order, comments and layout are ignored. List items and documents "
         "are paired by their identity. XML and text are compared by lines. Values of "
         "secret configs are masked; without permission to see them, the response does not show whether they differ.",
     .accepts = kConsistency,
     .successes = {{{200, "The differences"}}},
     .further_errors = {404}}};

}  // namespace cc::contract
