// Lists the configs that a caller may read.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "server/identity/caller.h"
#include "store/view/config_view.h"

namespace cc::service {

// Whether the caller may read every key that begins with `prefix`. "dev/shop" also matches the application "shops".
bool may_read_all_below(const identity::Caller& caller, std::string_view prefix);

// The configs with the prefix that the caller may read, also secret ones, in order of key. Other configs are not
// visited, so the time does not depend on them.
std::vector<view::PackedPtr> list_readable(const view::View& view, const identity::Caller& caller,
                                           std::string_view prefix,
                                           view::Tombstones tombstones = view::Tombstones::omit);
// The first `limit` of these whose keys follow `after`.
std::vector<view::PackedPtr> list_readable(const view::View& view, const identity::Caller& caller,
                                           std::string_view prefix, std::string_view after, std::size_t limit,
                                           view::Tombstones tombstones = view::Tombstones::omit);

// Whether list_readable() would return too many configs for an I/O thread: see http::Request::defer().
bool is_slow_to_list(const view::View& view, const identity::Caller& caller, std::string_view prefix);
// Whether the caller may read the config, and it is too large to be encoded as JSON or Base64 on an I/O thread.
bool is_slow_to_encode(const view::View& view, const identity::Caller& caller, std::string_view key);
inline constexpr std::size_t kLargestQuickToEncode = 64u << 10;

}  // namespace cc::service
