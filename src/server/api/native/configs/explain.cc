// Where a value comes from, and who changed it.
#include "server/service/history/explain.h"

#include "contract/configs/explain.h"
#include "server/api/apollo/inspect.h"
#include "server/api/native/routes.h"
#include "server/service/history/blame.h"

namespace cc::api::native {
namespace {

Task<Result<contract::ExplainKeyResponse>> explain_for_client(service::ServiceContext& services,
                                                              const service::RequestContext& ctx,
                                                              contract::ExplainKeyRequest params) {
  co_return co_await service::explain_key(
      services, ctx, params,
      params.apollo_namespace.empty() ? service::select_merged_property_sources : apollo::select_namespace_sources);
}

}  // namespace

void add_explain_routes(RouteRegistry& routes) {
  routes.add_route(contract::kExplainKey, explain_for_client);
  routes.add_route(contract::kBlameConfig, service::blame_config);
}

}  // namespace cc::api::native
