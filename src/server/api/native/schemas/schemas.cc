#include "server/service/schemas/schemas.h"

#include <utility>

#include "base/text/text.h"
#include "net/http/message/etag.h"
#include "server/api/native/handler.h"
#include "server/api/native/json_members.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/api/untrusted_content.h"

namespace cc::api::native {
namespace {

constexpr std::string_view kSchemaType = "application/schema+json";

json::object schema_json(const service::SchemaInfo& schema) {
  return {{"pattern", schema.pattern},
          {"revision", schema.revision},
          {"author", schema.author},
          {"time", format_time(schema.time)},
          {"size", schema.size}};
}

json::object unsatisfied_json(const service::Unsatisfied& config) {
  json::array problems;
  for (const lint::Problem& problem : config.problems)
    problems.push_back(
        json::object{{"line", problem.line}, {"column", problem.column}, {"message", lint::sentence(problem)}});
  return {{"key", config.key}, {"version", config.version}, {"problems", std::move(problems)}};
}

Task<Result<http::Response>> list_schemas(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"limit", "cursor"}));
  CO_TRY(const PageRequest page, page_of(request));
  CO_TRY(const auto found, service::list_schemas(context, call, page));
  co_return json_response(200, page_json(found, schema_json));
}

Task<Result<http::Response>> read_schema(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {"effective"}));
  CO_TRY(const ConfigKey key, key_of(request));
  CO_TRY(const auto effective, flag_of(request, "effective"));
  service::EffectiveSchema schema;
  if (effective.value_or(false)) {
    CO_TRY(schema, service::read_effective_schema(context, call, key));
  } else {
    CO_TRY(state::Schema saved, service::read_schema(context, call, key));
    schema = {.content = std::move(saved.content), .tag = std::to_string(saved.revision)};
  }
  const bool known = http::if_none_match_matches(request.header("If-None-Match"), schema.tag);
  http::Response response(known ? 304 : 200);
  response.header("ETag", http::etag(schema.tag));
  if (!known) mark_user_content(response, kSchemaType).body(std::move(schema.content));
  co_return response;
}

Task<Result<http::Response>> put_schema(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"dry_run"}));
  CO_TRYV(read_dry_run(request, call));
  CO_TRY(ConfigKey pattern, key_of(request));
  CO_TRY(const auto expected, expected_of(request));
  CO_TRY(const service::SavedSchema saved,
         co_await service::put_schema(
             context, call, {.pattern = std::move(pattern), .content = std::move(request.body), .expected = expected}));
  json::array configs;
  for (const service::Unsatisfied& each : saved.configs)
    configs.push_back(unsatisfied_json(each));
  json::object body{{"pattern", saved.pattern},
                    {"revision", saved.revision},
                    {"checked", saved.checked},
                    {"unsatisfied", saved.unsatisfied},
                    {"configs", std::move(configs)}};
  add_warnings(body, saved.warnings);
  http::Response response = json_response(saved.created ? 201 : 200, body);
  mark_repeated(response, saved.repeated);
  co_return response;
}

Task<Result<http::Response>> delete_schema(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const ConfigKey pattern, key_of(request));
  CO_TRY(const auto expected, expected_of(request));
  CO_TRY(const service::CommitResult done, co_await service::delete_schema(context, call, pattern, expected));
  http::Response response = json_response(200, {{"pattern", pattern.to_string()}, {"revision", done.revision}});
  mark_repeated(response, done.repeated);
  co_return response;
}

Task<Result<http::Response>> generate_schema(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {}));
  CO_TRY(const json::object body, object_of(request, {"configs"}));
  CO_TRY(auto patterns, optional_strings(body, "configs"));
  if (patterns.empty())
    co_return fail(Code::invalid_argument,
                   "configs is empty: name published configs, such as prod/shop/default/a.yaml");
  CO_TRY(std::string schema, co_await service::generate_schema(context, call, std::move(patterns)));
  http::Response response(200);
  mark_user_content(response, kSchemaType).body(std::move(schema));
  co_return response;
}

}  // namespace

void add_schema_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  constexpr const char* kOne = "/v1/schemas/{env}/{app}/{cluster}/{name...}";
  router.add(http::Method::get, "/v1/schemas", authenticated(context, list_schemas));
  router.add(http::Method::get, kOne, authenticated(context, read_schema));
  router.add(http::Method::put, kOne, authenticated(context, put_schema));
  router.add(http::Method::delete_, kOne, authenticated(context, delete_schema));
  router.add(http::Method::post, "/v1/schemas/propose", authenticated(context, generate_schema));
}

}  // namespace cc::api::native
