#include "server/service/scopes/mappings.h"

#include <string>
#include <utility>

#include "contract/configs/mappings.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

Result<contract::ListMappingsResponse> list_mappings(service::ServiceContext& services,
                                                     const service::RequestContext& ctx, contract::Empty) {
  TRY(const std::vector<Mapping> mappings, service::list_mappings(services, ctx));
  contract::ListMappingsResponse response;
  for (const Mapping& mapping : mappings)
    response.items.push_back(contract::to_mapping_info(mapping));
  return response;
}

// Completes the response. `after`: as for service::preview_mapping().
template <class Body>
Task<Result<Reply<Body>>> mapping_reply(service::ServiceContext& services, const service::RequestContext& ctx,
                                        Mapping after, Body body, ReplyHead head) {
  if (ctx.dry_run) {
    CO_TRY(body.preview, co_await service::preview_mapping(services, ctx, std::move(after)));
    head = {.send_body_on_dry_run = !body.preview.empty()};
  }
  co_return Reply<Body>{std::move(body), std::move(head)};
}

Task<Result<Reply<contract::PutMappingResponse>>> put_mapping(service::ServiceContext& services,
                                                              const service::RequestContext& ctx, Mapping mapping) {
  CO_TRY(const auto result, co_await service::put_mapping(services, ctx, mapping));
  const contract::PutMappingResponse saved{contract::to_mapping_info(mapping), result.revision};
  co_return co_await mapping_reply(services, ctx, mapping, saved, make_reply_head(result));
}

Task<Result<Reply<contract::DeleteMappingResponse>>> delete_mapping(service::ServiceContext& services,
                                                                    const service::RequestContext& ctx,
                                                                    contract::DeleteMappingRequest target) {
  CO_TRY(const auto result, co_await service::delete_mapping(services, ctx, target.kind, target.name));
  const contract::DeleteMappingResponse removed{std::string(to_string(target.kind)), target.name, result.revision};
  const Mapping unmapped{.kind = target.kind, .name = target.name, .target = {}};
  co_return co_await mapping_reply(services, ctx, unmapped, removed, make_reply_head(result));
}

}  // namespace

void add_mapping_routes(RouteRegistry& routes) {
  routes.add_route(contract::kListMappings, list_mappings);
  routes.add_route(contract::kPutMapping, put_mapping);
  routes.add_route(contract::kDeleteMapping, delete_mapping);
}

}  // namespace cc::api::native
