// Where a value comes from, and who changed it.
#include "server/service/configs/explain.h"

#include "contract/configs/explain.h"
#include "server/api/apollo/inspect.h"
#include "server/api/native/routes.h"
#include "server/service/configs/blame.h"

namespace cc::api::native {
namespace {

Task<Result<contract::Explanation>> explain_for_client(service::Context& context, const service::Call& call,
                                                       contract::KeyToExplain wanted) {
  co_return co_await service::explain_key(
      context, call, wanted,
      wanted.apollo_namespace.empty() ? service::select_merged_sources : apollo::select_namespace_sources);
}

}  // namespace

void add_explain_routes(Routes& routes) {
  routes.serve(contract::kExplainKey, explain_for_client);
  routes.serve(contract::kBlameConfig, service::blame_config);
}

}  // namespace cc::api::native
