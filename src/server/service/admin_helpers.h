// Helpers for administrative operations. Internal to the service layer.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/result.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"
#include "store/state/queries/page.h"

namespace cc::service {

// Returns the caller that represents the node itself. It has all permissions.
identity::CallerPtr system_caller();
// Creates a context with all permissions, for a background job of the leader. Fails like
// confirm_freshness_with_leader().
Task<Result<RequestContext>> make_system_context(ServiceContext& services);
// Returns a context for changes that the server itself makes during a request, such as storing a user's groups at
// login. Drops the idempotency key, because a caller could otherwise suppress these changes by reusing it.
RequestContext with_system_caller(RequestContext ctx);

// Calls propose() and converts the outcome.
Task<Result<CommitResult>> commit_command(ServiceContext& services, const RequestContext& ctx, log::Command command);

// Returns one page of the `items` for which `is_visible` is true. `items` must be sorted by `get_name`, and the names
// must be unique.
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
