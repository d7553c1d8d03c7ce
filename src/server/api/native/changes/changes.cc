#include "server/service/changes/changes.h"

#include <algorithm>
#include <utility>

#include "contract/changes/publish_preview.h"
#include "server/api/native/changes/errors.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/changes/change_queries.h"
#include "server/service/changes/publish_preview.h"
#include "server/service/changes/targeting.h"
#include "server/service/run_on_worker.h"
#include "store/state/errors.h"

namespace cc::api::native {
namespace {

using service::RequestContext;
using service::ServiceContext;
using ChangeReply = Reply<contract::ChangeResponse>;

// Returns the revision in If-Match, which is that of the edits that the user has seen.
Result<std::optional<Revision>> seen_revision(const http::Request& http) {
  TRY(const auto expected, parse_precondition(http));
  if (!expected || expected->match_any) return std::nullopt;
  return expected->revision;
}

// Responds with the change as it is after a mutation.
Task<Result<ChangeReply>> reply_with_change(ServiceContext& services, const RequestContext& ctx,
                                            Result<service::ChangeResult> result, bool has_targeting = false) {
  CO_TRYV(result);
  if (ctx.dry_run) co_return ChangeReply{};
  auto change = co_await service::read_change(services, ctx, {.number = result->number, .brief = true});
  if (!change) co_return fail(std::move(change).error().with_advice(errors::ChangeWasSaved{.number = result->number}));
  change->warnings = contract::to_warnings(result->warnings);
  if (has_targeting) change->selects_no_instance = co_await service::selects_no_instance(services, ctx, result->number);
  ChangeReply reply{*std::move(change), {.is_idempotent_replay = result->replayed}};
  add_superseded_header(reply.metadata, result->superseded);
  co_return reply;
}

Task<Result<contract::ChangeResponse>> handle_read_change(ServiceContext& services, const RequestContext& ctx,
                                                          contract::ReadChangeRequest request, http::Request& http) {
  CO_TRY(auto change, co_await service::read_change(services, ctx, request));
  std::uint64_t bytes = 0;
  for (const contract::EditResponse& edit : change.edits) {
    for (const auto* const text : {&edit.content, &edit.base_content, &edit.diff})
      bytes += text->has_value() ? (*text)->size() : 0;
  }
  CO_TRYV(http.reserve_response_memory(2 * bytes));
  co_return change;
}

Task<Result<ChangeReply>> handle_open_change(ServiceContext& services, const RequestContext& ctx,
                                             contract::OpenChangeRequest request) {
  const bool has_targeting = request.targeting.has_value();
  CO_TRY(const service::ChangeResult result, co_await service::open_change(services, ctx, std::move(request)));
  CO_TRY(ChangeReply reply, co_await reply_with_change(services, ctx, result, has_targeting));
  if (!result.created && !ctx.dry_run) reply.metadata.status = 200;
  co_return reply;
}

Task<Result<ChangeReply>> handle_update_change(ServiceContext& services, const RequestContext& ctx,
                                               contract::UpdateChangeRequest request, http::Request& http) {
  service::ChangeUpdate update{.number = request.change.number,
                               .title = std::move(request.title),
                               .description = std::move(request.description),
                               .reviewers = std::move(request.reviewers)};
  if (request.edits) update.edits = service::to_proposed_edits(*std::move(request.edits));
  CO_TRY(update.expected, parse_precondition(http));
  if (update.number == 0) co_return fail(errors::ChangeNotFound{.number = update.number});
  co_return co_await reply_with_change(services, ctx, co_await service::put_change(services, ctx, std::move(update)));
}

Task<Result<ChangeReply>> handle_review_change(ServiceContext& services, const RequestContext& ctx,
                                               contract::ReviewChangeRequest review, http::Request& http) {
  CO_TRY(const auto seen, seen_revision(http));
  co_return co_await reply_with_change(services, ctx,
                                       co_await service::review_change(services, ctx, std::move(review), seen));
}

Task<Result<ChangeReply>> handle_publish_change(ServiceContext& services, const RequestContext& ctx,
                                                contract::PublishChangeRequest request, http::Request& http) {
  CO_TRY(const auto seen, seen_revision(http));
  const bool has_targeting = request.targeting.has_value();
  CO_TRY(const service::ChangeResult result, co_await service::publish_change(services, ctx, std::move(request), seen));
  CO_TRY(ChangeReply reply, co_await reply_with_change(services, ctx, result, has_targeting));
  if (!has_ended(reply.body.state)) reply.metadata.status = 202;
  co_return reply;
}

template <auto action>
Task<Result<ChangeReply>> handle_change_action(ServiceContext& services, const RequestContext& ctx,
                                               contract::StopChangeRequest request) {
  co_return co_await reply_with_change(services, ctx, co_await action(services, ctx, std::move(request)));
}

// Reading the change for the response must not wait for other work either.
template <auto action>
Task<Result<ChangeReply>> handle_urgent_change_action(ServiceContext& services, const RequestContext& ctx,
                                                      contract::StopChangeRequest request) {
  const service::UrgentScope urgent(ctx);
  co_return co_await handle_change_action<action>(services, ctx, std::move(request));
}

}  // namespace

void add_change_routes(RouteRegistry& routes) {
  const SizeLimits& sizes = routes.services().limits;
  // JSON needs up to six bytes for each byte of a content. The values suffice for 1,000 edits.
  const JsonLimits limits{
      .max_bytes = std::max<std::uint64_t>(sizes.max_transfer_bytes, 6 * sizes.max_content_bytes + (1U << 20)),
      .max_values = 10'000};
  const JsonLimits audience_limits{.max_bytes = 1U << 20, .max_values = 3000};
  routes.add_route(contract::kListChanges, service::list_changes);
  routes.add_route(contract::kOpenChange, handle_open_change, {.json_limits = limits});
  routes.add_route(contract::kPreviewAudience, service::preview_audience, {.json_limits = audience_limits});
  routes.add_route(contract::kPreviewPublish, service::preview_publish, {.json_limits = audience_limits});
  routes.add_route(contract::kReadChange, handle_read_change);
  routes.add_route(contract::kUpdateChange, handle_update_change, {.json_limits = limits});
  routes.add_route(contract::kReviewChange, handle_review_change, {.json_limits = audience_limits});
  routes.add_route(contract::kPublishChange, handle_publish_change, {.json_limits = audience_limits});
  routes.add_route(contract::kPauseChange, handle_urgent_change_action<service::pause_change>,
                   {.cost = http::HandlerCost::urgent});
  routes.add_route(contract::kResumeChange, handle_change_action<service::resume_change>);
  routes.add_route(contract::kStopChange, handle_urgent_change_action<service::stop_change>,
                   {.cost = http::HandlerCost::urgent});
}

}  // namespace cc::api::native
