#include "server/service/configs/promote.h"

#include <utility>

#include "server/api/native/routes.h"
#include "server/service/configs/environment_keys.h"

namespace cc::api::native {
namespace {

constexpr std::size_t kMaxPromotedValues = 15'000;

Task<Result<Reply<contract::Promotion>>> promote(service::Context& context, service::Call& call,
                                                 contract::PromotionRequest wanted) {
  call.dry_run = wanted.dry_run;
  CO_TRY(service::Promotion done, co_await service::promote(context, call, std::move(wanted)));
  contract::Promotion& shown = done;
  co_return Reply{std::move(shown), {.repeated = done.repeated}};
}

}  // namespace

void add_promote_routes(Routes& routes) {
  routes.serve(contract::kPromote, promote,
               {.limits = {.bytes = routes.context().limits.transfer, .values = kMaxPromotedValues}});
  routes.serve(contract::kReadEnvironmentKeys,
               [](service::Context& context, const service::Call& call, contract::Nothing) {
                 return service::read_environment_keys(context, call);
               });
  routes.serve(contract::kPutEnvironmentKeys, service::put_environment_keys);
}

}  // namespace cc::api::native
