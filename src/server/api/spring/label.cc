#include "server/api/spring/label.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "model/name_mappings.h"
#include "model/quote.h"
#include "server/service/configs/mappings.h"

namespace cc::api::spring {

Task<Result<std::string>> cluster_of_label(service::Context& context, const service::Call& call,
                                           const service::SourcesRequest& asked) {
  const std::string cluster = context.mappings->target_of(MappingKind::spring_label, asked.cluster);
  if (co_await service::answers_for_cluster(context, call, asked.environment, asked.applications, cluster))
    co_return cluster;
  co_return fail(
      Code::not_found,
      fmt::format("No cluster {} in {}/{}. The label of a client names a cluster, unless it is mapped: "
                  "config-center app mapping set spring-label {} default",
                  quote(cluster), asked.environment, fmt::join(asked.applications, ","), quote(asked.cluster)));
}

}  // namespace cc::api::spring
