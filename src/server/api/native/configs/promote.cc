#include "server/service/promotion/promote.h"

#include <utility>

#include "server/api/native/routes.h"
#include "server/service/promotion/environment_keys.h"

namespace cc::api::native {
namespace {

constexpr std::size_t kMaxPromotedValues = 15'000;

Task<Result<Reply<contract::PromotionResponse>>> promote(service::ServiceContext& services, service::RequestContext& ctx,
                                                 contract::PromotionRequest params) {
  ctx.dry_run = params.dry_run;
  CO_TRY(service::PromotionResult result, co_await service::promote(services, ctx, std::move(params)));
  contract::PromotionResponse& body = result;
  co_return Reply{std::move(body), {.repeated = result.replayed}};
}

}  // namespace

void add_promote_routes(RouteRegistry& routes) {
  routes.serve(contract::kPromote, promote,
               {.limits = {.max_bytes = routes.context().limits.max_transfer_bytes, .max_values = kMaxPromotedValues}});
  routes.serve(contract::kReadEnvironmentKeys,
               [](service::ServiceContext& services, const service::RequestContext& ctx, contract::Empty) {
                 return service::read_environment_keys(services, ctx);
               });
  routes.serve(contract::kPutEnvironmentKeys, service::put_environment_keys);
}

}  // namespace cc::api::native
