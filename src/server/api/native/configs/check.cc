#include <utility>

#include "server/api/native/routes.h"
#include "server/service/checks/check_config.h"
#include "server/service/checks/content_entries.h"

namespace cc::api::native {
namespace {

// The contents can be those of secret configs.
Task<Result<Reply<contract::ListEntriesResponse>>> handle_list_entries(service::ServiceContext& services,
                                                                       const service::RequestContext& ctx,
                                                                       contract::ListEntriesRequest request) {
  CO_TRY(auto response, co_await service::list_content_entries(services, ctx, std::move(request)));
  co_return Reply{std::move(response), {.headers = {{"Cache-Control", "no-store"}}}};
}

}  // namespace

void add_config_check_routes(RouteRegistry& routes) {
  const std::size_t max_bytes = routes.services().limits.max_transfer_bytes;
  routes.add_route(contract::kCheckConfig, service::check_config,
                   {.json_limits = {.max_bytes = max_bytes, .max_values = 10}});
  routes.add_route(contract::kListEntries, handle_list_entries,
                   {.json_limits = {.max_bytes = max_bytes, .max_values = 1000}});
}

}  // namespace cc::api::native
