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
// Returns `scope` as a cluster with a final slash, if it may be a cluster with a dot in its name that was taken for the
// short address of a config.
std::optional<std::string> as_dotted_cluster(const AddressFilter& scope);
// Returns the usage error of a command that takes no config, followed by a line on as_dotted_cluster() if it applies.
std::unexpected<Error> scope_usage_error(std::string message, const AddressFilter& scope);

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
