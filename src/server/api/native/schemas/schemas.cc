#include "server/service/schemas/schemas.h"

#include <utility>

#include "net/http/message/etag.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"
#include "server/api/untrusted_content.h"

namespace cc::api::native {
namespace {

constexpr std::string_view kSchemaType = "application/schema+json";

Result<http::Response> read_schema(service::ServiceContext& services, const service::RequestContext& ctx,
                                   contract::ReadSchemaRequest params) {
  service::EffectiveSchema schema;
  if (params.effective) {
    TRY(schema, service::read_effective_schema(services, ctx, params.pattern));
  } else {
    TRY(state::Schema saved, service::read_schema(services, ctx, params.pattern));
    schema = {.content = std::move(saved.content), .etag = std::to_string(saved.revision)};
  }
  const bool not_modified = http::matches_if_none_match(params.if_none_match, schema.etag);
  http::Response response(not_modified ? 304 : 200);
  response.add_header("ETag", http::format_etag(schema.etag));
  if (!not_modified) add_untrusted_content_headers(response, kSchemaType).set_body(std::move(schema.content));
  return response;
}

Task<Result<Reply<contract::PutSchemaResponse>>> put_schema(service::ServiceContext& services,
                                                            service::RequestContext& ctx,
                                                            contract::PutSchemaRequest params, http::Request& request) {
  ctx.dry_run = params.dry_run;
  CO_TRY(const auto expected, parse_precondition(request));
  CO_TRY(const contract::PutSchemaResponse saved,
         co_await service::put_schema(services, ctx,
                                      {.address_pattern = std::move(params.pattern),
                                       .content = std::move(request.body),
                                       .expected_revision = expected}));
  co_return Reply{saved, make_reply_metadata(saved)};
}

Task<Result<Reply<contract::DeleteSchemaResponse>>> delete_schema(service::ServiceContext& services,
                                                                  const service::RequestContext& ctx,
                                                                  contract::DeleteSchemaRequest target,
                                                                  http::Request& request) {
  CO_TRY(const auto expected, parse_precondition(request));
  CO_TRY(const service::CommitResult result, co_await service::delete_schema(services, ctx, target.pattern, expected));
  co_return Reply{contract::DeleteSchemaResponse{target.pattern, result.revision}, make_reply_metadata(result)};
}

Task<Result<http::Response>> propose_schema(service::ServiceContext& services, const service::RequestContext& ctx,
                                            contract::InferSchemaRequest samples) {
  CO_TRY(std::string schema, co_await service::generate_schema(services, ctx, std::move(samples.configs)));
  http::Response response(200);
  add_untrusted_content_headers(response, kSchemaType).set_body(std::move(schema));
  co_return response;
}

}  // namespace

void add_schema_routes(RouteRegistry& routes) {
  routes.add_route(contract::kListSchemas, service::list_schemas);
  routes.add_route(contract::kReadSchema, read_schema);
  routes.add_route(contract::kPutSchema, put_schema);
  routes.add_route(contract::kDeleteSchema, delete_schema);
  routes.add_route(contract::kInferSchema, propose_schema);
}

}  // namespace cc::api::native
