#include "server/service/subscriptions/subscriptions.h"

#include "base/text/text.h"
#include "server/api/native/handler.h"
#include "server/api/native/json_members.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

json::object subscription_json(const service::ShownSubscription& shown) {
  const Subscription& it = shown.subscription;
  json::object out{{"name", it.name},
                   {"environment", it.environment},
                   {"application", it.application},
                   {"events", json::value_from(it.events)},
                   {"form", to_string(it.form)},
                   {"language", to_string(it.language)},
                   {"values", it.shows_values},
                   {"address", shown.address},
                   {"signed", shown.is_signed},
                   {"created_by", it.created_by},
                   {"created", format_time(it.created)}};
  if (it.paused) out["paused"] = true;
  if (it.failure.attempts != 0) {
    out["failing"] = json::object{
        {"since", format_time(it.failure.since)}, {"attempts", it.failure.attempts}, {"reason", it.failure.reason}};
  }
  return out;
}

json::object delivery_json(const Delivery& delivery) {
  return {{"id", delivery.first},          {"time", format_time(delivery.time)}, {"action", delivery.action},
          {"target", delivery.target},     {"changes", delivery.changes},        {"state", to_string(delivery.state)},
          {"attempts", delivery.attempts}, {"status", delivery.status},          {"duration_ms", delivery.took.count()},
          {"answer", delivery.answer}};
}

Task<Result<http::Response>> list_subscriptions(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"limit", "cursor"}));
  CO_TRY(const PageRequest page, page_of(request));
  CO_TRY(const auto found, co_await service::list_subscriptions(context, call, page));
  co_return json_response(200, page_json(found, subscription_json));
}

Task<Result<http::Response>> get_subscription(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRY(const auto found, co_await service::read_subscription(context, call, request.captures[0]));
  co_return json_response(200, subscription_json(found));
}

Task<Result<http::Response>> put_subscription(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const json::object body, object_of(request, {"environment", "application", "events", "form", "language",
                                                      "values", "address", "secret"}));
  service::SubscriptionChange change{.name = request.captures[0]};
  CO_TRY(change.environment, optional_string(body, "environment"));
  CO_TRY(change.application, optional_string(body, "application"));
  if (body.contains("events")) {
    CO_TRY(change.events, optional_strings(body, "events"));
  }
  CO_TRY(const auto form, optional_string(body, "form"));
  if (form) {
    CO_TRY(change.form, parse_message_form(*form));
  }
  CO_TRY(const auto language, optional_string(body, "language"));
  if (language) {
    CO_TRY(change.language, parse_language(*language));
  }
  CO_TRY(change.shows_values, optional_bool(body, "values"));
  CO_TRY(change.address, optional_string(body, "address"));
  CO_TRY(change.secret, optional_string(body, "secret"));
  CO_TRY(const auto put, co_await service::put_subscription(context, call, std::move(change)));
  if (call.dry_run) co_return http::Response(204);
  json::object answer = subscription_json(put.item);
  if (!put.secret.empty()) answer["secret"] = put.secret;
  http::Response response = json_response(put.created ? 201 : 200, answer);
  response.header("Cache-Control", "no-store");
  mark_repeated(response, put.repeated);
  co_return response;
}

Task<Result<http::Response>> delete_subscription(service::Context& context, service::Call call,
                                                 http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const service::CommitResult done, co_await service::delete_subscription(context, call, request.captures[0]));
  if (call.dry_run) co_return http::Response(204);
  http::Response response =
      json_response(200, json::object{{"name", request.captures[0]}, {"revision", done.revision}});
  mark_repeated(response, done.repeated);
  co_return response;
}

Task<Result<http::Response>> test_subscription(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const auto tested, co_await service::test_subscription(context, call, request.captures[0]));
  co_return json_response(200, json::object{{"accepted", tested.accepted},
                                            {"status", tested.status},
                                            {"duration_ms", tested.took.count()},
                                            {"answer", tested.answer}});
}

Task<Result<http::Response>> list_deliveries(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"state", "limit", "cursor"}));
  CO_TRY(const PageRequest page, page_of(request));
  std::optional<Delivery::State> state;
  if (const auto wanted = request.query("state")) {
    CO_TRY(state, parse_delivery_state(*wanted));
  }
  CO_TRY(const auto found, co_await service::list_deliveries(context, call, request.captures[0], state, page));
  co_return json_response(200, page_json(found, delivery_json));
}

Result<std::vector<std::uint64_t>> deliveries_in(const json::object& body) {
  std::vector<std::uint64_t> ids;
  const json::value* const given = body.if_contains("deliveries");
  if (given == nullptr) return ids;
  const auto wrong = [] {
    return fail(Code::invalid_argument, "deliveries: give their IDs from the list of deliveries");
  };
  if (!given->is_array()) return wrong();
  for (const json::value& each : given->get_array()) {
    if (!each.is_int64() || each.get_int64() <= 0) return wrong();
    ids.push_back(static_cast<std::uint64_t>(each.get_int64()));
  }
  return ids;
}

Task<Result<http::Response>> retry_deliveries(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const json::object body, object_of(request, {"deliveries"}));
  CO_TRY(auto ids, deliveries_in(body));
  CO_TRY(const service::CommitResult done,
         co_await service::repeat_deliveries(context, call, request.captures[0], std::move(ids)));
  http::Response response =
      json_response(200, json::object{{"name", request.captures[0]}, {"revision", done.revision}});
  mark_repeated(response, done.repeated);
  co_return response;
}

}  // namespace

void add_subscription_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  const std::string all = "/v1/notifications/subscriptions", one = all + "/{subscription}";
  router.add(http::Method::get, all, authenticated(context, list_subscriptions));
  router.add(http::Method::get, one, authenticated(context, get_subscription));
  router.add(http::Method::put, one, authenticated(context, put_subscription));
  router.add(http::Method::delete_, one, authenticated(context, delete_subscription));
  router.add(http::Method::post, one + "/test", authenticated(context, test_subscription));
  router.add(http::Method::get, one + "/deliveries", authenticated(context, list_deliveries));
  router.add(http::Method::post, one + "/retry", authenticated(context, retry_deliveries));
}

}  // namespace cc::api::native
