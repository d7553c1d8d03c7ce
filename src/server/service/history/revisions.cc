#include "server/service/history/revisions.h"

#include <string>
#include <utility>
#include <vector>

#include "server/service/access/login.h"
#include "server/service/authorization.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/errors.h"
#include "server/service/history/rollback.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {

Task<Result<std::vector<state::ConfigChange>>> list_revision_changes(ServiceContext& services,
                                                                     const RequestContext& ctx, Revision revision) {
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::revision_read));
  CO_TRY(auto changes,
         co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::list_changes_in_revision, revision));
  const state::VisibilityFilter visible = make_visibility_filter(ctx, Permission::read);
  std::erase_if(changes, [&](const auto& change) {
    const ConfigAddress address = ConfigAddress::from_parts(split_config_address(change.release.address_text));
    return !visible(address) || is_unlisted(services, *ctx.caller, change.release.address_text) ||
           (change.release.is_secret && !can_list_secret_configs(*ctx.caller));
  });
  if (changes.empty()) co_return fail(errors::RevisionWithoutVisibleChange{.revision = revision});
  for (state::ConfigChange& change : changes)
    redact_secret_checksums(services, ctx, change.release);
  co_return changes;
}

Task<Result<contract::RevisionChanges>> describe_revision(ServiceContext& services, const RequestContext& ctx,
                                                          contract::ReadRevisionRequest request) {
  CO_TRY(const auto changes, co_await list_revision_changes(services, ctx, request.revision));
  contract::RevisionChanges response{.revision = request.revision, .changes = {}};
  for (const state::ConfigChange& change : changes)
    response.changes.push_back({change.release, change.previous_release_number});
  co_return response;
}

Task<Result<contract::RequestOutcome>> read_request_outcome(ServiceContext& services, const RequestContext& ctx,
                                                            contract::ReadOutcomeRequest request) {
  CO_TRYV(require_login(services, ctx, AuditAction::revision_read));
  CO_TRYV(co_await await_consistency(services, ctx.session, ctx.deadline, {.linearizable = true}));
  const std::string actor = ctx.caller->name;
  CO_TRY(const bool is_applied,
         co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::is_request_applied, actor,
                              request.idempotency_key));
  co_return contract::RequestOutcome{.is_applied = is_applied};
}

Task<Result<PublishResult>> roll_back_revision(ServiceContext& services, const RequestContext& ctx,
                                               contract::RollbackRevisionRequest request) {
  if (request.revision == 0) co_return fail(errors::RevisionWithoutVisibleChange{.revision = request.revision});
  contract::RollbackRequest rollback{.target = {.revision = request.revision, .force = request.force},
                                     .comment = std::move(request.comment)};
  CO_TRY(RollbackResult result, co_await roll_back_configs(services, ctx, std::move(rollback)));
  co_return std::move(result.commit);
}

}  // namespace cc::service
