// Access keys, and the report of who has access.
#include "contract/identity/access_keys.h"

#include "server/api/native/routes.h"
#include "server/service/access/access_report.h"
#include "server/service/access/access_keys.h"

namespace cc::api::native {
namespace {

using service::RequestContext;
using service::ServiceContext;

Task<Result<Page<contract::AccessKeyResponse>>> list_keys(ServiceContext& services, const RequestContext& ctx, PageRequest page) {
  CO_TRY(auto found, service::list_access_keys(services, ctx, page));
  CO_TRY(auto items, co_await service::describe_access_keys(services, ctx, std::move(found.items)));
  co_return Page<contract::AccessKeyResponse>{.items = std::move(items), .next = std::move(found.next)};
}

Task<Result<Reply<contract::CreateAccessKeyResponse>>> create_key(ServiceContext& services, const RequestContext& ctx, contract::CreateAccessKeyRequest request) {
  CO_TRY(const auto created, co_await service::create_access_key(services, ctx, std::move(request)));
  co_return Reply{created, {.repeated = created.replayed, .headers = {{"Cache-Control", "no-store"}}}};
}

Task<Result<Reply<contract::AccessKeyResponse>>> revoke_key(ServiceContext& services, const RequestContext& ctx, contract::RevokeAccessKeyRequest target) {
  CO_TRY(const auto revoked, co_await service::revoke_access_key(services, ctx, target.id));
  co_return Reply{revoked.item, {.repeated = revoked.replayed, .send_body_on_dry_run = true}};
}

}  // namespace

void add_access_key_routes(RouteRegistry& routes) {
  routes.serve(contract::kListAccessKeys, list_keys);
  routes.serve(contract::kCreateAccessKey, create_key);
  routes.serve(contract::kRevokeAccessKey, revoke_key);
  routes.serve(contract::kReportAccess, service::build_access_report);
}

}  // namespace cc::api::native
