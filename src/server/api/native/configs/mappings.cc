#include "server/service/configs/mappings.h"

#include <utility>

#include "server/api/native/handler.h"
#include "server/api/native/json_members.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

json::object mapping_json(const Mapping& mapping) {
  return {{"kind", to_string(mapping.kind)}, {"name", mapping.name}, {"target", mapping.target}};
}

http::Response changed_mapping_answer(const service::Call& call, const service::CommitResult& done, json::object body) {
  if (call.dry_run) return http::Response(204);
  body["revision"] = done.revision;
  http::Response response = json_response(done.created ? 201 : 200, body);
  mark_repeated(response, done.repeated);
  return response;
}

Task<Result<http::Response>> list_mappings(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  CO_TRY(const std::vector<Mapping> mappings, service::list_mappings(context, call));
  json::array items;
  for (const Mapping& each : mappings)
    items.push_back(mapping_json(each));
  co_return json_response(200, json::object{{"items", std::move(items)}});
}

Task<Result<http::Response>> put_mapping(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const MappingKind kind, parse_mapping_kind(request.captures.at(0)));
  CO_TRY(const json::object body, object_of(request, {"target"}));
  CO_TRY(std::string target, required_string(body, "target"));
  const Mapping mapping{.kind = kind, .name = request.captures.at(1), .target = std::move(target)};
  CO_TRY(const service::CommitResult done, co_await service::put_mapping(context, call, mapping));
  co_return changed_mapping_answer(call, done, mapping_json(mapping));
}

Task<Result<http::Response>> delete_mapping(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_dry_run(request, call));
  CO_TRY(const MappingKind kind, parse_mapping_kind(request.captures.at(0)));
  const std::string& name = request.captures.at(1);
  CO_TRY(const service::CommitResult done, co_await service::delete_mapping(context, call, kind, name));
  co_return changed_mapping_answer(call, done, {{"kind", to_string(kind)}, {"name", name}});
}

}  // namespace

void add_mapping_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  constexpr const char* kOne = "/v1/mappings/{kind}/{name...}";
  router.add(http::Method::get, "/v1/mappings", authenticated(context, list_mappings));
  router.add(http::Method::put, kOne, authenticated(context, put_mapping));
  router.add(http::Method::delete_, kOne, authenticated(context, delete_mapping));
}

}  // namespace cc::api::native
