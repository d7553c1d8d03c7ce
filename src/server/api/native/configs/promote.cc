#include "server/service/promotion/promote.h"

#include <utility>

#include "server/api/native/routes.h"
#include "server/service/configs/compare.h"
#include "server/service/promotion/environment_keys.h"

namespace cc::api::native {
namespace {

constexpr std::size_t kMaxPromotedValues = 15'000;

Task<Result<Reply<contract::PromotionResponse>>> promote(service::ServiceContext& services,
                                                         service::RequestContext& ctx,
                                                         contract::PromotionRequest params) {
  ctx.dry_run = params.dry_run;
  CO_TRY(service::PromotionResult result, co_await service::promote_configs(services, ctx, std::move(params)));
  contract::PromotionResponse& body = result;
  co_return Reply{std::move(body), {.is_idempotent_replay = result.replayed}};
}

}  // namespace

void add_promote_routes(RouteRegistry& routes) {
  routes.add_route(contract::kCompareConfigs, service::compare_scopes, {.cost = http::HandlerCost::bulk});
  routes.add_route(
      contract::kPromoteConfigs, promote,
      {.json_limits = {.max_bytes = routes.services().limits.max_transfer_bytes, .max_values = kMaxPromotedValues},
       .cost = http::HandlerCost::bulk});
  routes.add_route(contract::kReadEnvironmentKeyPatterns, service::read_environment_key_patterns);
  routes.add_route(contract::kPutEnvironmentKeyPatterns, service::put_environment_key_patterns);
}

}  // namespace cc::api::native
