#include "server/service/history/revisions.h"

#include <functional>
#include <utility>

#include "contract/configs/releases.h"
#include "server/api/native/errors.h"
#include "server/api/native/long_poll.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/access/login.h"
#include "server/service/history/rollback.h"

namespace cc::api::native {
namespace {

Task<Result<Reply<contract::CommitResponse>>> roll_back(service::ServiceContext& services,
                                                        const service::RequestContext& ctx,
                                                        contract::RollbackRevisionRequest params) {
  CO_TRY(const service::PublishResult change, co_await service::roll_back_revision(services, ctx, std::move(params)));
  co_return make_commit_reply(change);
}

Task<Result<Reply<contract::RollbackResponse>>> roll_back_target(service::ServiceContext& services,
                                                                 const service::RequestContext& ctx,
                                                                 contract::RollbackRequest params) {
  CO_TRY(service::RollbackResult result, co_await service::roll_back_configs(services, ctx, std::move(params)));
  Reply<contract::CommitResponse> commit = make_commit_reply(result.commit);
  commit.metadata.status = result.commit.changes.empty() ? 200 : 202;
  co_return Reply<contract::RollbackResponse>{
      .body = {std::move(commit.body), result.change, std::move(result.already_undone), result.commit.superseded},
      .metadata = std::move(commit.metadata)};
}

// --- waiting for the next commit ---

struct RevisionWatchParams {
  service::SessionPtr session;
  Revision after = 0;
  SteadyTime deadline;
  service::ReadConsistency consistency;
};

Result<RevisionWatchParams> parse_revision_watch(service::ServiceContext& services, const http::Request& request) {
  TRY(service::RequestContext ctx, authenticate(services, request));
  contract::WatchRevisionsRequest params;
  TRYV(decode_request(contract::kWatchRevisions, request, {}, &params, ctx));
  TRYV(service::require_login(services, ctx, AuditAction::revision_watch));
  RevisionWatchParams watch_params{.session = std::move(ctx.session), .deadline = services.clock.now()};
  watch_params.after = params.after_revision.value_or(0);
  if (params.wait_timeout) {
    if (!params.after_revision) return fail(errors::WaitWithoutAfter{});
    TRY(const auto timeout, parse_wait_duration(*params.wait_timeout));
    watch_params.deadline += timeout;
  }
  TRY(watch_params.consistency, parse_consistency(request));
  return watch_params;
}

Result<http::Response> revision_response(const Result<contract::WatchRevisionsResponse>& revision) {
  TRYV(revision);
  return json_response(200, contract::to_json(*revision));
}

// The frame of this coroutine is the memory cost of a waiting client.
Task<http::Response> wait_for_revision(service::ServiceContext& services, http::Request& request,
                                       service::SessionPtr session, Revision after, SteadyTime deadline) {
  service::RevisionWatch watch(services, std::move(session), after);
  while (watch.arm_if_unchanged(deadline))
    co_await watch.async_wait();
  const auto revision = watch.make_response();
  co_await service::await_propagation(services, services.view.revision());
  co_return finish_read(services, request, revision_response(revision));
}

Task<http::Response> catch_up_with_revision(service::ServiceContext& services, http::Request& request,
                                            RevisionWatchParams watch_params) {
  const SteadyTime deadline = services.clock.now() + services.request_timeout;
  if (auto caught_up =
          co_await service::await_consistency(services, watch_params.session, deadline, watch_params.consistency);
      !caught_up)
    co_return finish_read(services, request, fail(std::move(caught_up).error()));
  co_return co_await wait_for_revision(services, request, std::move(watch_params.session), watch_params.after,
                                       watch_params.deadline);
}

Task<http::Response> watch_revisions(service::ServiceContext& services, http::Request& request) {
  auto watch_params = parse_revision_watch(services, request);
  if (!watch_params) return make_ready_task(http::Response::error(watch_params.error(), request.request_id));
  watch_params->deadline = request.start_long_poll(watch_params->deadline);
  if (watch_params->consistency.has_requirements())
    return catch_up_with_revision(services, request, *std::move(watch_params));
  return wait_for_revision(services, request, std::move(watch_params->session), watch_params->after,
                           watch_params->deadline);
}

}  // namespace

void add_revision_routes(RouteRegistry& routes) {
  routes.add_raw_route(contract::kWatchRevisions, std::bind_front(watch_revisions, std::ref(routes.services())));
  routes.add_route(contract::kReadOutcome, service::read_request_outcome);
  routes.add_route(contract::kReadRevision, service::describe_revision);
  routes.add_route(contract::kRollBackRevision, roll_back, {.cost = http::HandlerCost::urgent});
  routes.add_route(contract::kPreviewRollback, service::preview_rollback);
  routes.add_route(contract::kRollBack, roll_back_target, {.cost = http::HandlerCost::urgent});
}

}  // namespace cc::api::native
