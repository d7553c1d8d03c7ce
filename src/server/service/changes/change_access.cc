#include "server/service/changes/change_access.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "server/service/authorization.h"
#include "server/service/changes/errors.h"
#include "server/service/run_on_worker.h"
#include "store/state/changes/change_list.h"
#include "store/state/errors.h"

namespace cc::service {

Task<Result<state::ChangeDetails>> load_change(ServiceContext& services, const RequestContext& ctx, ChangeNumber number,
                                               state::VisibilityFilter with_content) {
  co_return co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
    return queries.get_change(number, services.clock.wall_time(), with_content);
  });
}

Task<Result<VisibleChange>> load_visible_change(ServiceContext& services, const RequestContext& ctx,
                                                ChangeNumber number, AuditAction action,
                                                state::VisibilityFilter with_content) {
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read_draft, action));
  CO_TRY(state::ChangeDetails stored, co_await load_change(services, ctx, number, with_content));
  const Error not_found = errors::ChangeNotFound{.number = number};
  const Result<> allowed = authorize_any_edit(services, ctx, Permission::read_draft, action, stored);
  const bool is_listed =
      !state::is_draft_like(stored.state) &&
      std::ranges::any_of(stored.edits, make_visibility_filter(ctx, Permission::read), &Edit::address);
  CO_TRYV(is_listed ? allowed : mask_denial_as_not_found(allowed, not_found));

  VisibleChange change{std::move(stored)};
  const state::VisibilityFilter visible = make_visibility_filter(ctx, Permission::read_draft);
  change.has_hidden_edits = std::erase_if(change.edits, [&](const Edit& edit) { return !visible(edit.address); }) != 0;
  std::erase_if(change.events, [&](const ChangeEvent& event) {
    const auto address = ConfigAddress::parse(event.address);
    return address && !visible(*address);
  });
  co_return change;
}

Result<> authorize_any_edit(ServiceContext& services, const RequestContext& ctx, Permission permission,
                            AuditAction action, const Change& change) {
  const auto allowed = std::ranges::find_if(change.edits, make_visibility_filter(ctx, permission), &Edit::address);
  return authorize(services, ctx, permission, action,
                   (allowed != change.edits.end() ? *allowed : change.edits.front()).address);
}

Result<> authorize_all_edits(ServiceContext& services, const RequestContext& ctx, Permission permission,
                             AuditAction action, const VisibleChange& change) {
  if (change.has_hidden_edits) {
    return deny(services, ctx, action, change.audit_target(),
                errors::ChangeHasHiddenEdits{.number = change.number, .author = change.author});
  }
  for (const Edit& edit : change.edits)
    TRYV(authorize(services, ctx, permission, action, edit.address));
  return {};
}

ChangeResult to_change_result(ChangeNumber number, const log::Outcome& outcome, WarningsByAddress warnings) {
  ChangeResult result{.number = number != 0 || outcome.changes().empty() ? number : outcome.changes(0).number(),
                      .created = outcome.created(),
                      .replayed = outcome.is_duplicate(),
                      .superseded = {outcome.superseded().begin(), outcome.superseded().end()}};
  for (auto& [address, problems] : warnings)
    std::ranges::move(problems, std::back_inserter(result.warnings));
  return result;
}

}  // namespace cc::service
