#include <utility>

#include "server/api/native/handler.h"
#include "server/api/native/json_members.h"
#include "server/api/native/routes.h"
#include "server/service/checks/validate_only.h"

namespace cc::api::native {
namespace {

json::object checked_problem_json(const service::Problem& problem) {
  json::object out = problem.found ? lint::to_json(*problem.found)
                                   : json::object{{"severity", problem.is_error ? "error" : "warning"}};
  out["message"] = problem.error.message;
  if (!problem.error.reason.empty()) out["sentence"] = ErrorValue(problem.error).json();
  out["reason"] = problem.reason;
  return out;
}

Task<Result<http::Response>> check(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const json::object body,
         object_of(request, {"key", "content", "format"}, {.bytes = context.limits.transfer, .values = 10}));
  CO_TRY(const std::string key, required_string(body, "key"));
  service::ContentToCheck wanted;
  CO_TRY(wanted.key, ConfigKey::parse(key));
  CO_TRY(wanted.content, string_in(body, "content"));
  CO_TRY(const std::string format, string_in(body, "format"));
  if (!format.empty()) {
    CO_TRY(wanted.format, parse_format(format));
  }
  CO_TRY(const service::Checked checked, co_await service::check_config(context, call, std::move(wanted)));
  json::array problems;
  for (const service::Problem& problem : checked.problems)
    problems.push_back(checked_problem_json(problem));
  co_return json_response(200, {{"format", to_string(checked.format)}, {"problems", std::move(problems)}});
}

}  // namespace

void add_check_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  router.add(http::Method::post, "/v1/check", authenticated(context, check));
}

}  // namespace cc::api::native
