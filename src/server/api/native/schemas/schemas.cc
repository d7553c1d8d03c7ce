#include "server/service/schemas/schemas.h"

#include <utility>

#include "net/http/message/etag.h"
#include "server/api/native/handler.h"
#include "server/api/native/routes.h"
#include "server/api/untrusted_content.h"

namespace cc::api::native {
namespace {

constexpr std::string_view kSchemaType = "application/schema+json";

Result<http::Response> read_schema(service::Context& context, const service::Call& call,
                                   contract::SchemaToRead wanted) {
  service::EffectiveSchema schema;
  if (wanted.effective) {
    TRY(schema, service::read_effective_schema(context, call, wanted.pattern));
  } else {
    TRY(state::Schema saved, service::read_schema(context, call, wanted.pattern));
    schema = {.content = std::move(saved.content), .tag = std::to_string(saved.revision)};
  }
  const bool known = http::if_none_match_matches(wanted.if_none_match, schema.tag);
  http::Response response(known ? 304 : 200);
  response.header("ETag", http::etag(schema.tag));
  if (!known) mark_user_content(response, kSchemaType).body(std::move(schema.content));
  return response;
}

Task<Result<Reply<contract::SavedSchema>>> put_schema(service::Context& context, service::Call& call,
                                                      contract::SchemaToPut wanted, http::Request& request) {
  call.dry_run = wanted.dry_run;
  CO_TRY(const auto expected, expected_of(request));
  CO_TRY(const contract::SavedSchema saved,
         co_await service::put_schema(
             context, call,
             {.pattern = std::move(wanted.pattern), .content = std::move(request.body), .expected = expected}));
  co_return Reply{saved, head_of(saved)};
}

Task<Result<Reply<contract::RemovedSchema>>> delete_schema(service::Context& context, const service::Call& call,
                                                           contract::SchemaToDelete which, http::Request& request) {
  CO_TRY(const auto expected, expected_of(request));
  CO_TRY(const service::CommitResult done, co_await service::delete_schema(context, call, which.pattern, expected));
  co_return Reply{contract::RemovedSchema{which.pattern, done.revision}, head_of(done)};
}

Task<Result<http::Response>> propose_schema(service::Context& context, const service::Call& call,
                                            contract::SamplesOfSchema samples) {
  CO_TRY(std::string schema, co_await service::generate_schema(context, call, std::move(samples.configs)));
  http::Response response(200);
  mark_user_content(response, kSchemaType).body(std::move(schema));
  co_return response;
}

}  // namespace

void add_schema_routes(Routes& routes) {
  routes.serve(contract::kListSchemas, service::list_schemas);
  routes.serve(contract::kReadSchema, read_schema);
  routes.serve(contract::kPutSchema, put_schema);
  routes.serve(contract::kDeleteSchema, delete_schema);
  routes.serve(contract::kProposeSchema, propose_schema);
}

}  // namespace cc::api::native
