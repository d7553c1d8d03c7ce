// Access keys.
#include "contract/identity/keys.h"

#include "server/api/native/routes.h"
#include "server/service/access/manage_access_keys.h"

namespace cc::api::native {
namespace {

using service::Call;
using service::Context;

Result<Page<contract::ShownKey>> list_keys(Context& context, const Call& call, const PageRequest& page) {
  TRY(auto found, service::list_keys(context, call, page));
  Page<contract::ShownKey> shown{.next = found.next};
  for (AccessKey& each : found.items)
    shown.items.push_back({.key = std::move(each)});
  return shown;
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
}

}  // namespace cc::api::native
