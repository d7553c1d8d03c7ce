// Change requests.
#include "server/service/change_requests/change_requests.h"

#include <string>
#include <utility>
#include <vector>

#include "server/api/native/change_requests/errors.h"
#include "server/api/native/gray/targeting.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/configs/rollback.h"
#include "store/state/errors.h"

namespace cc::api::native {
namespace {

using service::Call;
using service::Context;
using ChangedRequest = Reply<contract::ShownChangeRequest>;

// The revision in If-Match: the contents that the user has seen.
Result<std::optional<Revision>> seen_revision(const http::Request& http) {
  TRY(const auto expected, expected_of(http));
  if (!expected || expected->any) return std::nullopt;
  return expected->revision;
}

// The change request after a change, or the error of that change.
Task<Result<ChangedRequest>> request_after(Context& context, const Call& call,
                                           Result<service::ChangeRequestDone> done) {
  CO_TRYV(done);
  if (call.dry_run) co_return ChangedRequest{};
  auto now = co_await service::read_change_request(context, call, done->number);
  if (!now) co_return fail(std::move(now).error().with_advice(errors::ChangeRequestWasChanged{.number = done->number}));
  co_return ChangedRequest{*std::move(now), {.repeated = done->repeated}};
}

Task<Result<ChangedRequest>> open_request(Context& context, const Call& call, contract::NewChangeRequest wanted) {
  service::ChangeRequestChange change{.title = std::move(wanted.title),
                                      .description = std::move(wanted.description),
                                      .configs = std::move(wanted.configs)};
  if (!wanted.reviewers.empty()) change.reviewers = std::move(wanted.reviewers);
  CO_TRY(const service::ChangeRequestDone done, co_await service::put_change_request(context, call, std::move(change)));
  CO_TRY(ChangedRequest reply, co_await request_after(context, call, done));
  if (!done.created && !call.dry_run) reply.head.status = 200;
  co_return reply;
}

Task<Result<ChangedRequest>> open_for_rollback(Context& context, const Call& call, contract::RollbackRequest wanted) {
  co_return co_await request_after(context, call,
                                   co_await service::open_rollback_request(context, call, std::move(wanted)));
}

Task<Result<contract::ChangeRequestWithContent>> get_request(Context& context, const Call& call,
                                                             contract::ChangeRequestNumber which, http::Request& http) {
  CO_TRY(auto found, co_await service::read_change_request_with_content(context, call, which.number));
  std::uint64_t bytes = 0;
  for (const contract::ShownConfig& shown : found.configs) {
    for (const auto* const text : {&shown.content, &shown.published_content, &shown.diff})
      bytes += text->has_value() ? (*text)->size() : 0;
  }
  CO_TRYV(http.reserve_answer(2 * bytes));
  co_return found;
}

Task<Result<ChangedRequest>> update_request(Context& context, const Call& call, contract::ChangeRequestUpdate update,
                                            http::Request& http) {
  service::ChangeRequestChange change{.number = update.request.number,
                                      .title = std::move(update.edit.title),
                                      .description = std::move(update.edit.description),
                                      .reviewers = std::move(update.edit.reviewers)};
  if (update.edit.configs) change.configs = *std::move(update.edit.configs);
  CO_TRY(change.expected, expected_of(http));
  if (change.number == 0) co_return fail(errors::ChangeRequestNotFound{.number = change.number});
  co_return co_await request_after(context, call,
                                   co_await service::put_change_request(context, call, std::move(change)));
}

Task<Result<ChangedRequest>> review_request(Context& context, const Call& call, contract::Review review,
                                            http::Request& http) {
  CO_TRY(const auto seen, seen_revision(http));
  co_return co_await request_after(context, call,
                                   co_await service::review_change_request(context, call, std::move(review), seen));
}

Task<Result<ChangedRequest>> start_gray_request(Context& context, const Call& call,
                                                service::ChangeRequestToPublish what,
                                                const contract::NamedTargeting& gray) {
  CO_TRY(service::GrayChange change, gray_change_of(gray.name, gray.targeting));
  auto done = co_await service::start_gray_change_request(context, call, std::move(what), std::move(change));
  CO_TRY(ChangedRequest started, co_await request_after(context, call, std::move(done)));
  std::vector<std::string> keys;
  keys.reserve(started.body.configs.size());
  for (const ProposedConfig& config : started.body.configs)
    keys.push_back(config.key.to_string());
  started.body.selects_no_instance = co_await service::selects_no_instance(context, call, std::move(keys), gray.name);
  co_return started;
}

Task<Result<http::Response>> publish_request(Context& context, const Call& call, contract::PublishChangeRequest wanted,
                                             http::Request& http) {
  CO_TRY(const auto seen, seen_revision(http));
  const service::ChangeRequestToPublish what{
      .number = wanted.request.number, .comment = wanted.comment, .revision = seen};
  ChangedRequest accepted;
  if (!wanted.at && !wanted.gray) {
    CO_TRY(const service::Change change, co_await service::publish_change_request(context, call, what));
    if (!change.rollout) {
      const auto committed = committed_reply(change);
      co_return write_response(contract::kPublishChangeRequestNow, call, &committed.body, committed.head);
    }
    const service::ChangeRequestDone done{.number = what.number, .repeated = change.repeated};
    CO_TRY(accepted, co_await request_after(context, call, done));
    accepted.body.rollout = change.rollout;
  } else if (wanted.gray) {
    CO_TRY(accepted, co_await start_gray_request(context, call, what, *wanted.gray));
  } else {
    auto done = co_await service::schedule_change_request(context, call, what.number, wanted.at, seen);
    CO_TRY(accepted, co_await request_after(context, call, std::move(done)));
  }
  accepted.head.status = 202;
  co_return write_response(contract::kPublishChangeRequestLater, call, &accepted.body, accepted.head);
}

Task<Result<ChangedRequest>> unschedule_request(Context& context, const Call& call,
                                                contract::ChangeRequestNumber which) {
  auto done = co_await service::schedule_change_request(context, call, which.number, std::nullopt, std::nullopt);
  co_return co_await request_after(context, call, std::move(done));
}

}  // namespace

void add_change_request_routes(Routes& routes) {
  const JsonLimits limits{.bytes = routes.context().limits.transfer, .values = 10'000};  // for 1,000 configs
  routes.serve(contract::kListChangeRequests, service::list_change_requests);
  routes.serve(contract::kOpenChangeRequest, open_request, {.limits = limits});
  routes.serve(contract::kOpenRollbackRequest, open_for_rollback);
  routes.serve(contract::kReadChangeRequest, get_request);
  routes.serve(contract::kUpdateChangeRequest, update_request, {.limits = limits});
  routes.serve(contract::kReviewChangeRequest, review_request);
  routes.serve(contract::kPublishChangeRequest, publish_request);
  routes.serve(contract::kUnscheduleChangeRequest, unschedule_request);
}

}  // namespace cc::api::native
