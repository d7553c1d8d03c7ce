#include "server/service/scopes/mappings.h"

#include <string>
#include <utility>

#include "contract/configs/mappings.h"
#include "server/api/native/routes.h"

namespace cc::api::native {
namespace {

Result<contract::ListNameMappingsResponse> list_mappings(service::ServiceContext& services,
                                                         const service::RequestContext& ctx) {
  TRY(const std::vector<NameMappingEntry> mappings, service::list_mappings(services, ctx));
  contract::ListNameMappingsResponse response;
  for (const NameMappingEntry& mapping : mappings)
    response.items.push_back(contract::to_mapping_info(mapping));
  return response;
}

// Completes the response. `after`: as for service::preview_mapping().
template <class Body>
Task<Result<Reply<Body>>> mapping_reply(service::ServiceContext& services, const service::RequestContext& ctx,
                                        NameMappingEntry after, Body body, ReplyMetadata head) {
  if (ctx.dry_run) {
    CO_TRY(body.preview, co_await service::preview_mapping(services, ctx, std::move(after)));
    head = {.send_body_on_dry_run = !body.preview.empty()};
  }
  co_return Reply<Body>{std::move(body), std::move(head)};
}

Task<Result<Reply<contract::PutNameMappingResponse>>> put_mapping(service::ServiceContext& services,
                                                                  const service::RequestContext& ctx,
                                                                  NameMappingEntry mapping) {
  CO_TRY(const auto result, co_await service::put_mapping(services, ctx, mapping));
  const contract::PutNameMappingResponse saved{contract::to_mapping_info(mapping), result.revision};
  co_return co_await mapping_reply(services, ctx, mapping, saved, make_reply_metadata(result));
}

Task<Result<Reply<contract::DeleteNameMappingResponse>>> delete_mapping(service::ServiceContext& services,
                                                                        const service::RequestContext& ctx,
                                                                        contract::DeleteNameMappingRequest target) {
  CO_TRY(const auto result, co_await service::delete_mapping(services, ctx, target.kind, target.name));
  const contract::DeleteNameMappingResponse removed{std::string(to_string(target.kind)), target.name, result.revision};
  const NameMappingEntry unmapped{.kind = target.kind, .name = target.name, .target = {}};
  co_return co_await mapping_reply(services, ctx, unmapped, removed, make_reply_metadata(result));
}

}  // namespace

void add_name_mapping_routes(RouteRegistry& routes) {
  routes.add_route(contract::kListNameMappings, list_mappings);
  routes.add_route(contract::kPutNameMapping, put_mapping);
  routes.add_route(contract::kDeleteNameMapping, delete_mapping);
}

}  // namespace cc::api::native
