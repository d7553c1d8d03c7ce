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

// Returns the scopes in which the caller has `permission`.
ScopeSet readable_scopes(const identity::Caller& caller, Permission permission = Permission::read);

// Returns true if the caller may read every address that starts with `prefix`. Note that "dev/shop" also matches the
// application "shops".
bool can_read_prefix(const identity::Caller& caller, std::string_view prefix);

// Returns the readable configs under `prefix`, including secret ones, sorted by address. Other configs are not visited,
// so they do not affect the running time.
std::vector<view::PackedReleasePtr> list_readable_configs(
    const view::ConfigView& view, const identity::Caller& caller, std::string_view prefix,
    view::TombstonePolicy tombstones = view::TombstonePolicy::omit);
// As above, but returns only the first `limit` configs whose addresses follow `start_after`.
std::vector<view::PackedReleasePtr> list_readable_configs(
    const view::ConfigView& view, const identity::Caller& caller, std::string_view prefix, std::string_view start_after,
    std::size_t limit, view::TombstonePolicy tombstones = view::TombstonePolicy::omit);

// Returns sorted, non-overlapping prefixes that cover exactly the readable addresses under `prefix`.
std::vector<std::string> readable_prefixes(const view::ConfigView& view, const identity::Caller& caller,
                                           std::string_view prefix);

}  // namespace cc::service
