#include "server/service/gray/gray.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/api/native/gray/gray_body.h"
#include "server/api/native/handler.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

json::value percent_json(std::uint32_t slots) {
  return slots % 100 == 0 ? json::value(slots / 100) : json::value(static_cast<double>(slots) / 100);
}

json::array texts_json(const std::vector<std::string>& texts) {
  json::array out;
  for (const std::string& text : texts)
    out.emplace_back(text);
  return out;
}

json::object steps_json(const GrayRelease& release) {
  const GraySteps& steps = release.steps;
  json::array percents;
  for (const std::uint32_t share : steps.shares)
    percents.push_back(percent_json(share));
  json::object out{{"percents", std::move(percents)},
                   {"every", format_duration(steps.every)},
                   {"on_failure", steps.abandon ? "abandon" : "hold"},
                   {"then_promote", steps.promote}};
  if (release.due != Wall{}) out["due"] = format_time(release.due);
  if (!release.steps_by.empty()) out["by"] = release.steps_by;
  if (!steps.prometheus.empty()) out["prometheus"] = steps.prometheus;
  if (!steps.query.empty()) out["query"] = steps.query;
  if (!steps.webhook.empty()) out["webhook"] = steps.webhook;
  return out;
}

// The number of instances with each gray release, as known to this node; by key and name.
using Counts = std::map<std::pair<std::string, std::string>, std::uint64_t>;
Counts count_instances(const service::Context& context, const std::vector<GrayRelease>& releases) {
  Counts counts;
  if (context.instances == nullptr) return counts;
  for (const GrayRelease& each : releases) {
    counts[{each.key, each.name}] = context.instances->count_with_gray(each.key, each.name, context.clock.wall());
  }
  return counts;
}

json::object gray_json(const GrayRelease& release, const Counts& counts) {
  const auto instances = counts.find({release.key, release.name});
  json::object out{{"key", release.key},
                   {"name", release.name},
                   {"percent", percent_json(release.rule.share())},
                   {"labels", texts_json(release.rule.labels)},
                   {"addresses", texts_json(release.rule.addresses)},
                   {"format", to_string(release.format)},
                   {"secret", release.secret},
                   {"size", release.size},
                   {"md5", release.md5},
                   {"sha256", release.sha256},
                   {"base_version", release.base_version},
                   {"author", release.author},
                   {"comment", release.comment},
                   {"started", format_time(release.started)},
                   {"revision", release.revision},
                   {"instances", instances == counts.end() ? 0 : instances->second},
                   {"held", release.held}};
  if (release.change_request != 0) out["change_request"] = release.change_request;
  if (release.rule.change_request != 0) out["group"] = release.rule.change_request;
  add_other_configs(out, release.together_with);
  if (release.steps != GraySteps()) out["steps"] = steps_json(release);
  if (!release.problem.empty()) out["problem"] = release.problem;
  return out;
}

// --- requests ---

Result<std::string> gray_of(const http::Request& request) {
  const auto name = request.query("gray");
  if (!name || name->empty()) return fail(Code::invalid_argument, "name the gray release: ?gray=canary");
  return *name;
}

Task<Result<http::Response>> put_gray(service::Context& context, service::Call call, http::Request& request) {
  constexpr std::size_t kMostValues = 3000;
  CO_TRYV(only_query(request, {"gray", "dry_run"}));
  CO_TRYV(read_dry_run(request, call));
  CO_TRY(const ConfigKey key, key_of(request));
  CO_TRY(const std::string name, gray_of(request));
  CO_TRY(const auto expected, expected_of(request));
  // JSON needs up to six bytes for each byte of the content.
  CO_TRY(const json::object body, object_of(request,
                                            {"content", "format", "comment", "percent", "labels", "addresses", "steps",
                                             "held", "empty", "force"},
                                            {.bytes = 6 * context.limits.content + (1u << 20), .values = kMostValues}));
  CO_TRY(service::GrayChange change, gray_change_in(body));
  change.key = key;
  change.name = name;
  change.expected = expected;
  CO_TRY(const service::ChangedGray changed, co_await service::put_gray_release(context, call, std::move(change)));
  if (call.dry_run) co_return http::Response(204);
  json::object out = gray_json(changed.release, count_instances(context, {changed.release}));
  add_warnings(out, changed.warnings);
  if (service::selects_no_instance(context, {changed.release.key}, name)) out["selects_no_instance"] = true;
  http::Response response = json_response(changed.created ? 201 : 200, out);
  mark_repeated(response, changed.repeated);
  co_return response;
}

Task<Result<http::Response>> promote_gray(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"gray", "comment", "dry_run"}));
  CO_TRYV(read_dry_run(request, call));
  CO_TRY(const ConfigKey key, key_of(request));
  CO_TRY(std::string name, gray_of(request));
  CO_TRY(const auto expected, expected_of(request));
  CO_TRY(const service::Change change,
         co_await service::promote_gray_release(context, call, key, std::move(name),
                                                request.query("comment").value_or(""), expected));
  co_return published_answer(change);
}

Task<Result<http::Response>> abandon_gray(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"gray", "comment", "dry_run"}));
  CO_TRYV(read_dry_run(request, call));
  CO_TRY(const ConfigKey key, key_of(request));
  CO_TRY(const std::string name, gray_of(request));
  CO_TRY(const auto expected, expected_of(request));
  CO_TRY(const service::Change change, co_await service::abandon_gray_release(
                                           context, call, key, name, request.query("comment").value_or(""), expected));
  if (change.dry_run) co_return http::Response(204);
  json::object body{{"key", key.to_string()}, {"name", name}, {"revision", change.revision}};
  add_other_configs(body, change.together_with);
  http::Response response = json_response(200, body);
  mark_repeated(response, change.repeated);
  co_return response;
}

Task<Result<http::Response>> list_gray(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"key", "prefix"}));
  const auto key = request.query("key");
  if (key && request.query("prefix")) co_return fail(Code::invalid_argument, "give key or prefix, not both");
  const std::string where = key ? *key : request.query("prefix").value_or("");
  CO_TRY(const auto found, co_await service::list_gray_releases(context, call, where, !key));
  const Counts counts = count_instances(context, found);
  json::array items;
  for (const GrayRelease& each : found)
    items.push_back(gray_json(each, counts));
  co_return json_response(200, {{"items", std::move(items)}});
}

}  // namespace

void add_gray_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  constexpr auto kOfConfig = "/v1/gray/{env}/{app}/{cluster}/{name...}";
  router.add(http::Method::get, "/v1/gray", authenticated(context, list_gray));
  router.add(http::Method::put, kOfConfig, authenticated(context, put_gray));
  router.add(http::Method::post, kOfConfig, authenticated(context, promote_gray));
  router.add(http::Method::delete_, kOfConfig, authenticated(context, abandon_gray));
}

}  // namespace cc::api::native
