// Helpers of the services for administration; only for this directory.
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
// A new call with all permissions, for what the leader does by itself. Errors: as confirm_freshness_with_leader().
Task<Result<RequestContext>> make_system_context(ServiceContext& services);
// For the changes that the server makes during a request, such as storing the groups of a login. They do not have the
// idempotency key of the request: by repeating that, a caller could suppress them.
RequestContext with_system_caller(RequestContext ctx);

Task<Result<CommitResult>> commit_command(ServiceContext& services, const RequestContext& ctx, log::Command command);

// One page of the `items` for which `is_visible` is true. requires: `items` are sorted by `get_name`, and these names
// are unique.
template <class Items, class GetName, class Predicate, class T = Items::value_type>
Result<Page<T>> paginate_by_name(const Items& items, const PageRequest& request, const GetName& get_name,
                                 const Predicate& is_visible) {
  constexpr char kByName = 'n';
  TRY(const std::string after, state::decode_cursor(request, kByName));
  auto it = after.empty() ? items.begin() : std::ranges::upper_bound(items, after, {}, get_name);
  Page<T> page;
  for (; it != items.end(); ++it) {
    if (is_visible(*it) && !state::try_add_to_page(page, request.limit, kByName, *it, get_name)) break;
  }
  return page;
}

}  // namespace cc::service
