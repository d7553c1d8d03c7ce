// Helpers of the services for administration; only for this folder.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/result.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"
#include "store/state/queries/page.h"

namespace cc::service {

// The node itself, which has all permissions.
identity::CallerPtr system_caller();
// A new call with all permissions, for what the leader does by itself. Errors: as confirm_current().
Task<Result<Call>> system_call(Context& context);
// For the changes that the server makes during a request, such as storing the groups of a login. They do not have the
// idempotency key of the request: by repeating that, a caller could suppress them.
Call as_system(Call call);

Task<Result<CommitResult>> propose_done(Context& context, const Call& call, log::Command command);

// One page of the `items` for which `shown` is true. requires: `items` are sorted by `name_of`, and these names are
// unique.
template <class Items, class NameOf, class Shown, class T = Items::value_type>
Result<Page<T>> page_by_name(const Items& items, const PageRequest& request, const NameOf& name_of,
                             const Shown& shown) {
  constexpr char kByName = 'n';
  TRY(const std::string after, state::decode_cursor(request, kByName));
  auto at = after.empty() ? items.begin() : std::ranges::upper_bound(items, after, {}, name_of);
  Page<T> page;
  for (; at != items.end(); ++at) {
    if (shown(*at) && !state::add_to_page(page, request.limit, kByName, *at, name_of)) break;
  }
  return page;
}

}  // namespace cc::service
