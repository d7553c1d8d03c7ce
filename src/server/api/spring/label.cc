#include "server/api/spring/label.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "model/name_mappings.h"
#include "model/quote.h"
#include "server/service/scopes/mappings.h"

namespace cc::api::spring {

Task<Result<std::string>> resolve_label(service::ServiceContext& services, const service::RequestContext& ctx,
                                        const service::PropertySourcesRequest& request) {
  const std::string cluster = services.mappings->resolve(NameMappingKind::spring_label, request.cluster);
  if (co_await service::is_config_cluster_served(services, ctx, request.environment, request.applications, cluster))
    co_return cluster;
  co_return fail(Code::not_found,
                 fmt::format("No cluster {} in {}/{}. The label of a client names a cluster, unless it is mapped: "
                             "config-center app mapping set spring-label {} default",
                             quote_for_message(cluster), request.environment, fmt::join(request.applications, ","),
                             quote_for_message(request.cluster)));
}

}  // namespace cc::api::spring
