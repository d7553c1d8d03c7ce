// Lists the configs that a caller may read.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/scopes.h"
#include "server/identity/caller.h"
#include "store/view/config_view.h"

namespace cc::service {

// Where the caller may read, or has that other permission.
ScopeSet readable_scopes(const identity::Caller& caller, Permission permission = Permission::read);

// Whether the caller may read every key that begins with `prefix`. "dev/shop" also matches the application "shops".
bool can_read_prefix(const identity::Caller& caller, std::string_view prefix);

// The configs with the prefix that the caller may read, also secret ones, in order of key. Other configs are not
// visited, so the time does not depend on them.
std::vector<view::PackedReleasePtr> list_readable_configs(
    const view::ConfigView& view, const identity::Caller& caller, std::string_view prefix,
    view::TombstonePolicy tombstones = view::TombstonePolicy::omit);
// The first `limit` of these whose keys follow `after`.
std::vector<view::PackedReleasePtr> list_readable_configs(
    const view::ConfigView& view, const identity::Caller& caller, std::string_view prefix, std::string_view after,
    std::size_t limit, view::TombstonePolicy tombstones = view::TombstonePolicy::omit);

// Prefixes of exactly those keys below `prefix` that the caller may read. In order of key; they do not overlap.
std::vector<std::string> readable_prefixes(const view::ConfigView& view, const identity::Caller& caller,
                                           std::string_view prefix);

}  // namespace cc::service
