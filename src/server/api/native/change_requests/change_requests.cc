// Change requests.
#include "server/service/change_requests/change_requests.h"

#include <string>
#include <utility>
#include <vector>

#include "server/api/native/change_requests/errors.h"
#include "server/api/native/gray/targeting.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/history/rollback.h"
#include "store/state/errors.h"

namespace cc::api::native {
namespace {

using service::RequestContext;
using service::ServiceContext;
using ChangeRequestReply = Reply<contract::ChangeRequestResponse>;

// The revision in If-Match: the contents that the user has seen.
Result<std::optional<Revision>> seen_revision(const http::Request& http) {
  TRY(const auto expected, parse_precondition(http));
  if (!expected || expected->match_any) return std::nullopt;
  return expected->revision;
}

// The change request after a change, or the error of that change.
Task<Result<ChangeRequestReply>> reply_with_request(ServiceContext& services, const RequestContext& ctx,
                                                    Result<service::ChangeRequestResult> result) {
  CO_TRYV(result);
  if (ctx.dry_run) co_return ChangeRequestReply{};
  auto current = co_await service::read_change_request(services, ctx, result->number);
  if (!current)
    co_return fail(std::move(current).error().with_advice(errors::ChangeRequestWasChanged{.number = result->number}));
  co_return ChangeRequestReply{*std::move(current), {.is_idempotent_replay = result->replayed}};
}

Task<Result<ChangeRequestReply>> open_request(ServiceContext& services, const RequestContext& ctx,
                                              contract::NewChangeRequest params) {
  service::ChangeRequestUpdate change{.title = std::move(params.title),
                                      .description = std::move(params.description),
                                      .configs = std::move(params.configs)};
  if (!params.reviewers.empty()) change.reviewers = std::move(params.reviewers);
  CO_TRY(const service::ChangeRequestResult result,
         co_await service::put_change_request(services, ctx, std::move(change)));
  CO_TRY(ChangeRequestReply reply, co_await reply_with_request(services, ctx, result));
  if (!result.created && !ctx.dry_run) reply.metadata.status = 200;
  co_return reply;
}

Task<Result<ChangeRequestReply>> open_for_rollback(ServiceContext& services, const RequestContext& ctx,
                                                   contract::ProposeRollbackRequest params) {
  co_return co_await reply_with_request(services, ctx,
                                        co_await service::open_rollback_request(services, ctx, std::move(params)));
}

Task<Result<contract::ChangeRequestWithContent>> get_request(ServiceContext& services, const RequestContext& ctx,
                                                             contract::ChangeRequestNumber target,
                                                             http::Request& http) {
  CO_TRY(auto found, co_await service::read_change_request_with_content(services, ctx, target.number));
  std::uint64_t bytes = 0;
  for (const contract::ProposedConfigDetails& config : found.configs) {
    for (const auto* const text : {&config.content, &config.published_content, &config.diff})
      bytes += text->has_value() ? (*text)->size() : 0;
  }
  CO_TRYV(http.reserve_response_memory(2 * bytes));
  co_return found;
}

Task<Result<ChangeRequestReply>> update_request(ServiceContext& services, const RequestContext& ctx,
                                                contract::ChangeRequestUpdate update, http::Request& http) {
  service::ChangeRequestUpdate change{.number = update.request.number,
                                      .title = std::move(update.edit.title),
                                      .description = std::move(update.edit.description),
                                      .reviewers = std::move(update.edit.reviewers)};
  if (update.edit.configs) change.configs = *std::move(update.edit.configs);
  CO_TRY(change.expected, parse_precondition(http));
  if (change.number == 0) co_return fail(errors::ChangeRequestNotFound{.number = change.number});
  co_return co_await reply_with_request(services, ctx,
                                        co_await service::put_change_request(services, ctx, std::move(change)));
}

Task<Result<ChangeRequestReply>> review_request(ServiceContext& services, const RequestContext& ctx,
                                                contract::ReviewRequest review, http::Request& http) {
  CO_TRY(const auto seen, seen_revision(http));
  co_return co_await reply_with_request(
      services, ctx, co_await service::review_change_request(services, ctx, std::move(review), seen));
}

Task<Result<ChangeRequestReply>> start_gray_request(ServiceContext& services, const RequestContext& ctx,
                                                    service::PublishChangeRequestOptions publish,
                                                    const contract::NamedTargeting& gray) {
  CO_TRY(service::GrayChange change, make_gray_change(gray.name, gray.targeting));
  auto result = co_await service::start_gray_change_request(services, ctx, std::move(publish), std::move(change));
  CO_TRY(ChangeRequestReply started, co_await reply_with_request(services, ctx, std::move(result)));
  std::vector<std::string> addresses;
  addresses.reserve(started.body.configs.size());
  for (const ProposedConfig& config : started.body.configs)
    addresses.push_back(config.address.to_string());
  started.body.selects_no_instance =
      co_await service::selects_no_instance(services, ctx, std::move(addresses), gray.name);
  co_return started;
}

Task<Result<http::Response>> publish_request(ServiceContext& services, const RequestContext& ctx,
                                             contract::PublishChangeRequest params, http::Request& http) {
  CO_TRY(const auto seen, seen_revision(http));
  const service::PublishChangeRequestOptions publish{
      .number = params.request.number, .comment = params.comment, .revision = seen};
  ChangeRequestReply accepted;
  if (!params.publish_at && !params.gray) {
    CO_TRY(const service::PublishResult change, co_await service::publish_change_request(services, ctx, publish));
    if (!change.rollout) {
      const auto committed = make_commit_reply(change);
      co_return encode_response(contract::kPublishChangeRequestNow, ctx, &committed.body, committed.metadata);
    }
    const service::ChangeRequestResult result{.number = publish.number, .replayed = change.replayed};
    CO_TRY(accepted, co_await reply_with_request(services, ctx, result));
    accepted.body.rollout = change.rollout;
  } else if (params.gray) {
    CO_TRY(accepted, co_await start_gray_request(services, ctx, publish, *params.gray));
  } else {
    auto result = co_await service::schedule_change_request(services, ctx, publish.number, params.publish_at, seen);
    CO_TRY(accepted, co_await reply_with_request(services, ctx, std::move(result)));
  }
  accepted.metadata.status = 202;
  co_return encode_response(contract::kPublishChangeRequestLater, ctx, &accepted.body, accepted.metadata);
}

Task<Result<ChangeRequestReply>> unschedule_request(ServiceContext& services, const RequestContext& ctx,
                                                    contract::ChangeRequestNumber target) {
  auto result = co_await service::schedule_change_request(services, ctx, target.number, std::nullopt, std::nullopt);
  co_return co_await reply_with_request(services, ctx, std::move(result));
}

}  // namespace

void add_change_request_routes(RouteRegistry& routes) {
  // For 1,000 configs.
  const JsonLimits limits{.max_bytes = routes.services().limits.max_transfer_bytes, .max_values = 10'000};
  routes.add_route(contract::kListChangeRequests, service::list_change_requests);
  routes.add_route(contract::kOpenChangeRequest, open_request, {.json_limits = limits});
  routes.add_route(contract::kProposeRollback, open_for_rollback);
  routes.add_route(contract::kReadChangeRequest, get_request);
  routes.add_route(contract::kUpdateChangeRequest, update_request, {.json_limits = limits});
  routes.add_route(contract::kReviewChangeRequest, review_request);
  routes.add_route(contract::kPublishChangeRequest, publish_request);
  routes.add_route(contract::kUnscheduleChangeRequest, unschedule_request);
}

}  // namespace cc::api::native
