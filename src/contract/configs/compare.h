// The comparison of two environments, applications, clusters or configs, each now or at an earlier time.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "contract/common.h"

namespace cc::contract {

using PointInTime = std::variant<std::monostate, Revision, Timestamp>;  // now; after that revision; at that time
// Parses digits as a revision, and anything else as a time. A time without a fraction includes that whole second, to
// match what tables show.
Result<PointInTime> parse_point_in_time(std::string_view text);
const Codec& get_codec(TypeTag<PointInTime>);

struct CompareSide {
  std::string scope;  // "prod", "prod/shop", "prod/shop/default" or a config address
  PointInTime as_of{};
};

struct CompareRequest {
  CompareSide left, right;
  bool ignore_environment_keys = false;
  bool skip_secrets = false;
  std::optional<std::uint64_t> limit{};  // if absent, the response is not paginated
  std::string cursor{};
};
RecordDescriptor describe(TypeTag<CompareRequest>);

enum class ConfigDiffKind {
  left_only,
  right_only,
  keys_changed,  // at least one key differs
  text_changed,  // same keys and values, but another order, comments or layout
  other,         // secret XML or text, or contents that were not compared
  hidden,        // the caller may not see the content, and therefore not whether it differs
};
std::string_view to_string(ConfigDiffKind kind) noexcept;
const Codec& get_codec(TypeTag<ConfigDiffKind>);

struct KeyDiff {
  std::string key;
  std::optional<std::string> left, right;  // values; kSecretMask for secret configs; absent if there is no such key
  std::string item_name{};                 // see ChangedKey::item_name
  bool moved = false;                      // if set, `left` and `right` are the keys of a list item or document
};
RecordDescriptor describe(TypeTag<KeyDiff>);

struct ConfigDiff {
  std::string name;
  ConfigDiffKind kind = ConfigDiffKind::other;
  std::optional<ReleaseNumber> left_release, right_release;
  std::vector<KeyDiff> keys{};
};
RecordDescriptor describe(TypeTag<ConfigDiff>);

struct CompareResponse {
  std::uint64_t equal_count = 0;
  std::vector<ConfigDiff> configs;
  std::vector<ConfigDiff> environment_specific{};
  std::string next{};
  std::uint64_t remaining = 0;
};
RecordDescriptor describe(TypeTag<CompareResponse>);

inline constexpr Operation<CompareRequest, CompareResponse> kCompareConfigs{
    {.path = "/v1/compare",
     .id = "compare",
     .tag = "Configs",
     .summary = "Compare two environments, applications, clusters or configs, now or at an earlier time",
     .description =
         "Keys are compared with their types; their order, comments and layout are ignored. List items and documents "
         "are paired by their identity. XML and text are compared by lines. Values of "
         "secret configs are masked; without permission to see them, the response does not show whether they differ.",
     .responses = {{{200, "The differences"}}},
     .extra_statuses = {404}}};

}  // namespace cc::contract
