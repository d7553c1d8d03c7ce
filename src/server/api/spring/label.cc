#include "server/api/spring/label.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "model/name_mappings.h"
#include "model/quote.h"
#include "server/service/configs/config_lookup.h"
#include "server/service/configs/environments.h"

namespace cc::api::spring {
namespace {

Task<bool> has_cluster(service::Context& context, const service::Call& call, const service::SourcesRequest& asked,
                       const std::string& cluster) {
  for (const std::string& application : asked.applications) {
    if (!context.view.list(fmt::format("{}/{}/{}/", asked.environment, application, cluster), {}, 1).empty())
      co_return true;
  }
  for (const std::string& application : asked.applications) {
    const auto clusters = co_await service::list_clusters(context, call, asked.environment, application, {});
    if (clusters && std::ranges::find(clusters->items, cluster, &Cluster::name) != clusters->items.end())
      co_return true;
  }
  co_return false;
}

}  // namespace

Task<Result<std::string>> cluster_of_label(service::Context& context, const service::Call& call,
                                           const service::SourcesRequest& asked) {
  const std::string cluster = context.mappings->target_of(MappingKind::spring_label, asked.cluster);
  if (cluster.empty() || cluster == service::kDefaultCluster || is_default_branch(cluster)) co_return cluster;
  if (co_await has_cluster(context, call, asked, cluster)) co_return cluster;
  co_return fail(
      Code::not_found,
      fmt::format("No cluster {} in {}/{}. The label of a client names a cluster, unless it is mapped: "
                  "config-center app mapping set spring-label {} default",
                  quote(cluster), asked.environment, fmt::join(asked.applications, ","), quote(asked.cluster)));
}

}  // namespace cc::api::spring
