#include "server/service/configs/promote.h"

#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/error_json.h"
#include "base/text/text.h"
#include "server/api/native/handler.h"
#include "server/api/native/json_members.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/configs/environment_keys.h"

namespace cc::api::native {
namespace {

constexpr std::size_t kMostPromotedValues = 15'000;

// Parses {"values":{"key":"value","other":null}}.
Result<decltype(service::PromotionRequest::values)> values_of_promotion(const json::object& body) {
  decltype(service::PromotionRequest::values) values;
  const json::value* const given = body.if_contains("values");
  if (given == nullptr) return values;
  if (!given->is_object()) return fail(Code::invalid_argument, "\"values\" must be an object: {\"KEY\": \"VALUE\"}");
  for (const auto& member : given->get_object()) {
    const json::value& value = member.value();
    if (!value.is_string() && !value.is_null())
      return fail(Code::invalid_argument, "each of \"values\" must be a string, or null to omit the key");
    std::optional<std::string>& known = values[std::string(member.key())];
    if (value.is_string()) known = std::string(value.get_string());
  }
  return values;
}

// Parses {"change_request":{"number","if_match","title","description","configs"}}: the change request that gets the
// drafts, and its other configs.
Result<std::optional<service::ChangeRequestChange>> change_request_of_promotion(const json::object& body) {
  const json::value* const given = body.if_contains("change_request");
  if (given == nullptr) return std::nullopt;
  if (!given->is_object()) return fail(Code::invalid_argument, R"("change_request" must be an object with a "title")");
  const json::object& object = given->get_object();
  for (const auto& member : object) {
    static const std::set<std::string_view> kKnown = {"number", "if_match", "title", "description", "configs"};
    if (!kKnown.contains(member.key())) {
      return fail(Code::invalid_argument,
                  fmt::format("change_request: \"{}\" is not known", std::string_view(member.key())));
    }
  }
  json::object members = object;
  members.erase("number");
  members.erase("if_match");
  TRY(const auto edit, contract::from_json<contract::ChangeRequestEdit>(members, contract::Reading::strict));
  service::ChangeRequestChange change{.title = edit.title, .description = edit.description};
  if (edit.configs) change.configs = *edit.configs;
  TRY(const auto number, optional_number(object, "number"));
  change.number = number.value_or(0);
  TRY(const auto revision, optional_number(object, "if_match"));
  if (revision) change.expected = service::Expected(*revision);
  return change;
}

json::object promoted_json(const service::PromotedConfig& config) {
  json::object out{{"key", config.key.to_string()},
                   {"from", config.from.to_string()},
                   {"result", to_string(config.result)},
                   {"secret", config.secret}};
  if (config.from_version) out["from_version"] = *config.from_version;
  if (config.version) out["version"] = *config.version;
  json::array keys;
  for (const service::ComparedKey& each : config.keys) {
    json::object key{{"key", each.key}};
    if (each.left) key["before"] = *each.left;
    if (each.right) key["after"] = *each.right;
    keys.push_back(std::move(key));
  }
  out["keys"] = std::move(keys);
  out["kept"] = json::value_from(config.kept);
  if (config.draft) {
    out["draft"] = json::object{{"author", config.draft->author},
                                {"revision", config.draft->revision},
                                {"time", format_time(config.draft->time)}};
  }
  if (!config.diff.empty()) out["diff"] = config.diff;
  if (config.problem) out["problem"] = problem_json(*config.problem);
  add_warnings(out, config.warnings);
  return out;
}

json::object promotion_json(const service::Promotion& promotion) {
  json::array configs, missing;
  for (const service::PromotedConfig& config : promotion.configs) {
    configs.push_back(promoted_json(config));
    for (const std::string& key : config.missing)
      missing.push_back(json::object{{"config", config.key.to_string()}, {"key", key}});
  }
  json::object out{{"saved", promotion.saved},
                   {"revision", promotion.revision},
                   {"missing", std::move(missing)},
                   {"configs", std::move(configs)}};
  if (promotion.refusal) out["refused"] = error_json(*promotion.refusal);
  return out;
}

Task<Result<http::Response>> promote(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const json::object body,
         object_of(request, {"from", "to", "configs", "keys", "values", "dry_run", "force", "diff", "change_request"},
                   {.bytes = context.limits.transfer, .values = kMostPromotedValues}));
  service::PromotionRequest wanted;
  CO_TRY(wanted.from, required_string(body, "from"));
  CO_TRY(wanted.to, required_string(body, "to"));
  CO_TRY(wanted.configs, optional_strings(body, "configs"));
  CO_TRY(wanted.keys, optional_strings(body, "keys"));
  CO_TRY(wanted.values, values_of_promotion(body));
  CO_TRY(const auto dry_run, optional_bool(body, "dry_run"));
  call.dry_run = dry_run.value_or(false);
  CO_TRY(const auto force, optional_bool(body, "force"));
  CO_TRY(const auto diff, optional_bool(body, "diff"));
  wanted.force = force.value_or(false);
  wanted.with_diff = diff.value_or(false);
  CO_TRY(wanted.change_request, change_request_of_promotion(body));
  CO_TRY(const service::Promotion promotion, co_await service::promote(context, call, std::move(wanted)));
  json::object out = promotion_json(promotion);
  if (promotion.change_request != 0) {
    CO_TRY(const auto opened, co_await service::read_change_request(context, call, promotion.change_request));
    out["change_request"] = contract::to_json(opened);
  }
  http::Response response = json_response(200, out);
  mark_repeated(response, promotion.repeated);
  co_return response;
}

}  // namespace

void add_promote_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::post, "/v1/promote", authenticated(context, promote));
  routes.serve(contract::kReadEnvironmentKeys,
               [](service::Context& context, const service::Call& call, contract::Nothing) {
                 return service::read_environment_keys(context, call);
               });
  routes.serve(contract::kPutEnvironmentKeys, service::put_environment_keys);
}

}  // namespace cc::api::native
