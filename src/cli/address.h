// Parses config addresses and release ranges from the command line. All errors are usage errors.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "cli/session.h"
#include "contract/configs/configs.h"
#include "model/types.h"

namespace cc::cli {

// Parses a full address, such as "prod/order-service/default/application.yaml".
Result<ConfigAddress> parse_config_address(std::string_view text);

// A partial address: "prod", "prod/shop", "prod/shop/default", or "prod/shop/default/app" for names with this prefix.
// Empty members match everything.
using AddressFilter = contract::AddressFilter;
Result<AddressFilter> parse_address_filter(std::string_view text);
// For a command that takes no config: a sentence to append to its error if `scope` may be a cluster that was taken for
// a short address, and "" otherwise.
std::string dotted_cluster_advice(const AddressFilter& scope);

// "3..5", "draft..published", "3" (3..published), "" (published..draft).
struct ReleaseRange {
  std::string from, to;
  bool operator==(const ReleaseRange&) const = default;
};
Result<ReleaseRange> parse_release_range(std::string_view text);

std::string strip_trailing_slashes(std::string scope);

// Formats a revision as an ETag for If-Match: `"17"`. Returns an empty string for nullopt.
std::string format_etag(const std::optional<std::uint64_t>& revision);

// The value of --format, which may be empty.
Result<std::optional<ConfigFormat>> parse_format_option(std::string_view text);

}  // namespace cc::cli
