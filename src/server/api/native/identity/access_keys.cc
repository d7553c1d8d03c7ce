// Access keys, and the report of who has access.
#include "contract/identity/access_keys.h"

#include "server/api/native/routes.h"
#include "server/service/access/access_keys.h"
#include "server/service/access/access_report.h"

namespace cc::api::native {
namespace {

using service::RequestContext;
using service::ServiceContext;

Task<Result<Page<contract::AccessKeyResponse>>> list_keys(ServiceContext& services, const RequestContext& ctx,
                                                          PageRequest page) {
  CO_TRY(auto found, service::list_access_keys(services, ctx, page));
  CO_TRY(auto items, co_await service::describe_access_keys(services, ctx, std::move(found.items)));
  co_return Page<contract::AccessKeyResponse>{.items = std::move(items), .next_cursor = std::move(found.next_cursor)};
}

Task<Result<Reply<contract::CreateAccessKeyResponse>>> create_key(ServiceContext& services, const RequestContext& ctx,
                                                                  contract::CreateAccessKeyRequest request) {
  CO_TRY(const auto created, co_await service::create_access_key(services, ctx, std::move(request)));
  co_return Reply{created, {.is_idempotent_replay = created.replayed, .headers = {{"Cache-Control", "no-store"}}}};
}

Task<Result<Reply<contract::AccessKeyResponse>>> revoke_key(ServiceContext& services, const RequestContext& ctx,
                                                            contract::RevokeAccessKeyRequest target) {
  CO_TRY(const auto revoked, co_await service::revoke_access_key(services, ctx, target.id));
  co_return Reply{revoked.item, {.is_idempotent_replay = revoked.replayed, .send_body_on_dry_run = true}};
}

}  // namespace

void add_access_key_routes(RouteRegistry& routes) {
  routes.add_route(contract::kListAccessKeys, list_keys);
  routes.add_route(contract::kCreateAccessKey, create_key);
  routes.add_route(contract::kRevokeAccessKey, revoke_key);
  routes.add_route(contract::kReadAccessReport, service::build_access_report);
}

}  // namespace cc::api::native
