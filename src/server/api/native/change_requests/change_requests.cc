#include "server/service/change_requests/change_requests.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/api/errors.h"
#include "server/api/native/change_requests/change_request_json.h"
#include "server/api/native/gray/gray_body.h"
#include "server/api/native/handler.h"
#include "server/api/native/json_members.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

constexpr std::size_t kMostConfigs = 1000;

// --- requests ---

Result<service::ChangeRequestChange> change_in(const service::Context& context, const http::Request& request) {
  TRY(const json::object body, object_of(request, {"title", "description", "configs"},
                                         {.bytes = context.limits.transfer, .values = 10 * kMostConfigs}));
  TRY(service::ChangeRequestChange change, change_request_in(body));
  TRY(change.expected, expected_of(request));
  return change;
}

Result<std::uint64_t> number_of(const http::Request& request) {
  return parse_uint(request.captures.front(), errors::NumberOfChangeRequest{});
}

// The revision in If-Match: the contents that the user has seen.
Result<std::optional<Revision>> seen_revision(const http::Request& request) {
  TRY(const auto expected, expected_of(request));
  if (!expected || expected->any) return std::nullopt;
  return expected->revision;
}

// Parses {"name","percent","labels","addresses","steps"}: the instances that get the contents first.
Result<service::GrayChange> rollout_in(const json::value& value) {
  if (!value.is_object()) return fail(Code::invalid_argument, R"("gray" must be an object such as {"name":"canary"})");
  const json::object& object = value.get_object();
  for (const auto& member : object) {
    static const std::set<std::string_view> kKnown = {"name", "percent", "labels", "addresses", "steps"};
    if (!kKnown.contains(member.key()))
      return fail(Code::invalid_argument, fmt::format("gray: \"{}\" is not known", std::string_view(member.key())));
  }
  TRY(service::GrayChange gray, gray_change_in(object));
  TRY(gray.name, required_string(object, "name"));
  return gray;
}

// --- responses ---

// Responds with the change request after a change. `started_gray`: the gray release that this change has started.
Task<Result<http::Response>> changed_answer(service::Context& context, service::Call call, unsigned status,
                                            service::ChangeRequestDone done, std::string started_gray = {}) {
  auto now = co_await service::read_change_request(context, call, done.number, false);
  if (!now) {
    now.error().message += fmt::format("; change request {} was changed", done.number);
    co_return fail(std::move(now).error());
  }
  json::object body = change_request_json(*now);
  if (!started_gray.empty()) {
    std::vector<std::string> keys;
    for (const auto& config : now->request.configs)
      keys.push_back(config.key.to_string());
    if (service::selects_no_instance(context, keys, started_gray)) body["selects_no_instance"] = true;
  }
  http::Response response = json_response(status, body);
  mark_repeated(response, done.repeated);
  co_return response;
}

// --- handlers ---

Task<Result<http::Response>> list_requests(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"environment", "application", "status", "author", "limit", "cursor"}));
  CO_TRY(const PageRequest page, page_of(request));
  ChangeRequestFilter filter{.environment = request.query("environment").value_or(""),
                             .application = request.query("application").value_or(""),
                             .author = request.query("author").value_or(""),
                             .status = request.query("status").value_or("")};
  static const std::set<std::string_view> kStatus = {"", "all", "open", "sent_back", "published", "withdrawn"};
  if (!kStatus.contains(filter.status)) {
    co_return fail(Code::invalid_argument,
                   "status can be open, sent_back, published, withdrawn or all; without it, those "
                   "that are not closed are listed");
  }
  CO_TRY(const auto found, co_await service::list_change_requests(context, call, std::move(filter), page));
  co_return json_response(200, page_json(found, change_request_json));
}

Task<Result<http::Response>> open_request(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"dry_run"}));
  CO_TRYV(read_dry_run(request, call));
  CO_TRY(service::ChangeRequestChange change, change_in(context, request));
  change.expected.reset();
  CO_TRY(const auto done, co_await service::put_change_request(context, call, std::move(change)));
  if (call.dry_run) co_return http::Response(204);
  co_return co_await changed_answer(context, std::move(call), 201, done);
}

Task<Result<http::Response>> get_request(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRY(const std::uint64_t number, number_of(request));
  CO_TRY(const auto found, co_await service::read_change_request(context, call, number, true));
  std::uint64_t bytes = 0;
  for (const service::ShownConfig& shown : found.configs)
    bytes += shown.config.content.size() + shown.published_content.size() + shown.diff.size();
  CO_TRYV(request.reserve_answer(2 * bytes));
  co_return json_response(200, change_request_with_contents_json(found));
}

Task<Result<http::Response>> update_request(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"dry_run"}));
  CO_TRYV(read_dry_run(request, call));
  CO_TRY(service::ChangeRequestChange change, change_in(context, request));
  CO_TRY(change.number, number_of(request));
  if (change.number == 0) co_return fail(Code::not_found, "there is no change request 0");
  CO_TRY(const auto done, co_await service::put_change_request(context, call, std::move(change)));
  if (call.dry_run) co_return http::Response(204);
  co_return co_await changed_answer(context, std::move(call), 200, done);
}

Task<Result<http::Response>> review_request(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const json::object body, object_of(request, {"verdict", "text", "key", "line"}));
  CO_TRY(const std::uint64_t number, number_of(request));
  service::Review review;
  CO_TRY(review.verdict, required_string(body, "verdict"));
  CO_TRY(review.text, string_in(body, "text"));
  CO_TRY(review.key, string_in(body, "key"));
  CO_TRY(const auto line, optional_number(body, "line"));
  if (line && (review.key.empty() || *line > 10'000'000))
    co_return fail(Code::invalid_argument, "\"line\" requires \"key\": it is a line of its content");
  review.line = static_cast<std::uint32_t>(line.value_or(0));
  CO_TRY(review.revision, seen_revision(request));
  CO_TRY(const auto done, co_await service::review_change_request(context, call, number, std::move(review)));
  co_return co_await changed_answer(context, std::move(call), 200, done);
}

Task<Result<http::Response>> publish_request(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"comment"}));
  CO_TRY(const json::object body, object_of(request, {"at", "gray"}));
  CO_TRY(const std::uint64_t number, number_of(request));
  CO_TRY(const auto revision, seen_revision(request));
  CO_TRY(const auto at, optional_string(body, "at"));
  if (at && body.contains("gray"))
    co_return fail(Code::invalid_argument, R"(give "at" or "gray", not both: gray releases start at once)");
  if (at) {
    CO_TRY(const Wall time, parse_time(*at));
    CO_TRY(const auto done, co_await service::schedule_change_request(context, call, number, time, revision));
    co_return co_await changed_answer(context, std::move(call), 202, done);
  }
  service::ChangeRequestToPublish wanted{
      .number = number, .comment = request.query("comment").value_or(""), .revision = revision};
  if (const json::value* const rollout = body.if_contains("gray")) {
    CO_TRY(const service::GrayChange gray, rollout_in(*rollout));
    CO_TRY(const auto done, co_await service::start_gray_change_request(context, call, std::move(wanted), gray));
    co_return co_await changed_answer(context, std::move(call), 202, done, gray.name);
  }
  CO_TRY(const service::Change change, co_await service::publish_change_request(context, call, std::move(wanted)));
  co_return committed_answer(change);
}

Task<Result<http::Response>> unschedule_request(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const std::uint64_t number, number_of(request));
  CO_TRY(const auto done, co_await service::schedule_change_request(context, call, number, std::nullopt, std::nullopt));
  co_return co_await changed_answer(context, std::move(call), 200, done);
}

}  // namespace

void add_change_request_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::get, "/v1/change-requests", authenticated(context, list_requests));
  router.add(http::Method::post, "/v1/change-requests", authenticated(context, open_request));
  router.add(http::Method::get, "/v1/change-requests/{number}", authenticated(context, get_request));
  router.add(http::Method::put, "/v1/change-requests/{number}", authenticated(context, update_request));
  router.add(http::Method::post, "/v1/change-requests/{number}/reviews", authenticated(context, review_request));
  router.add(http::Method::post, "/v1/change-requests/{number}/publish", authenticated(context, publish_request));
  router.add(http::Method::delete_, "/v1/change-requests/{number}/publish", authenticated(context, unschedule_request));
}

}  // namespace cc::api::native
