// Access keys, and the report of who has access.
#include "contract/identity/keys.h"

#include "server/api/native/routes.h"
#include "server/service/access/access_report.h"
#include "server/service/access/manage_access_keys.h"

namespace cc::api::native {
namespace {

using service::Call;
using service::Context;

Task<Result<Page<contract::ShownKey>>> list_keys(Context& context, const Call& call, PageRequest page) {
  CO_TRY(auto found, service::list_keys(context, call, page));
  CO_TRY(auto shown, co_await service::show_keys(context, call, std::move(found.items)));
  co_return Page<contract::ShownKey>{.items = std::move(shown), .next = std::move(found.next)};
}

Task<Result<Reply<contract::CreatedKey>>> create_key(Context& context, const Call& call, contract::KeyRequest request) {
  CO_TRY(const auto created, co_await service::create_key(context, call, std::move(request)));
  co_return Reply{created, {.repeated = created.repeated, .headers = {{"Cache-Control", "no-store"}}}};
}

Task<Result<Reply<contract::ShownKey>>> revoke_key(Context& context, const Call& call, contract::KeyId which) {
  CO_TRY(const auto revoked, co_await service::revoke_key(context, call, which.id));
  co_return Reply{revoked.item, {.repeated = revoked.repeated, .also_after_dry_run = true}};
}

}  // namespace

void add_key_routes(Routes& routes) {
  routes.serve(contract::kListKeys, list_keys);
  routes.serve(contract::kCreateKey, create_key);
  routes.serve(contract::kRevokeKey, revoke_key);
  routes.serve(contract::kReportAccess, service::report_access);
}

}  // namespace cc::api::native
