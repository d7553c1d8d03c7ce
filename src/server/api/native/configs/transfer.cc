#include <utility>

#include "base/error_json.h"
#include "base/text/text.h"
#include "net/http/message/chunked_response.h"
#include "server/api/native/body_check.h"
#include "server/api/native/handler.h"
#include "server/api/native/responses.h"
#include "server/api/native/routes.h"
#include "server/service/configs/export.h"
#include "server/service/configs/import.h"

namespace cc::api::native {
namespace {

const std::string& environment_of(const http::Request& request) {
  return request.captures.front();
}

std::string application_of(const http::Request& request) {
  return request.captures.size() > 1 ? request.captures[1] : std::string();
}

Task<Result<http::Chunk>> next_of(service::Context& context, service::ExportPtr exporting) {
  CO_TRY(std::string bytes, co_await service::next_piece(context, *exporting, http::Chunk::kEnough));
  co_return http::Chunk{.bytes = std::move(bytes), .last = exporting->finished()};
}

Task<Result<http::Response>> send(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query_of_read(request, {}));
  const std::string environment = environment_of(request), application = application_of(request);
  CO_TRY(const service::ExportPtr exporting, co_await service::export_configs(context, call, environment, application));
  // One chunk, the config at its end, and the buffers of the compression.
  CO_TRYV(request.reserve_answer(2 * http::Chunk::kEnough + exporting->largest()));
  http::Response response(200);
  response.header("Content-Type", "application/zip");
  co_return co_await http::stream_chunks(std::move(response),
                                         [&context, exporting] { return next_of(context, exporting); });
}

json::object imported_json(const service::Published& published) {
  json::object out = published_json(published);
  out["unchanged"] = published.unchanged;
  out["format"] = published.format;
  return out;
}

json::array names_json(const std::vector<std::string>& names) {
  json::array out;
  for (const std::string& name : names)
    out.emplace_back(printable(name));
  return out;
}

Task<Result<http::Response>> receive(service::Context& context, service::Call call, http::Request& request) {
  CO_TRYV(only_query(request, {"comment", "dry_run", "force", "migration"}));
  CO_TRYV(read_dry_run(request, call));
  CO_TRYV(check_zip(request));
  CO_TRY(const auto force, flag_of(request, "force"));
  CO_TRY(const auto migration, flag_of(request, "migration"));
  CO_TRY(const service::Imported imported,
         co_await service::import_configs(context, call,
                                          {.environment = environment_of(request),
                                           .application = application_of(request),
                                           .zip = std::move(request.body),
                                           .comment = request.query("comment").value_or(""),
                                           .force = force.value_or(false),
                                           .migration = migration.value_or(false)}));
  json::array published;
  for (const service::Published& one : imported.published)
    published.push_back(imported_json(one));
  json::object body{{"revision", imported.revision},           {"published", std::move(published)},
                    {"deleted", names_json(imported.deleted)}, {"left_out", names_json(imported.left_out)},
                    {"as_text", names_json(imported.as_text)}, {"compared", imported.compared}};
  if (migration.value_or(false)) body["kept"] = names_json(imported.kept);
  if (imported.refusal) body["refused"] = error_json(*imported.refusal);
  mark_emergency(body, imported);
  http::Response response = json_response(200, body);
  mark_repeated(response, imported.repeated);
  co_return response;
}

}  // namespace

void add_transfer_routes(Routes& routes) {
  http::Router& router = routes.router();
  service::Context& context = routes.context();
  for (const char* place : {"{env}", "{env}/{app}"}) {
    router.add(http::Method::get, std::string("/v1/export/") + place, authenticated(context, send));
    router.add(http::Method::post, std::string("/v1/import/") + place, authenticated(context, receive));
  }
}

}  // namespace cc::api::native
