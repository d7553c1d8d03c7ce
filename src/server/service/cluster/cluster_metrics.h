// The metrics of the last hour, of one node or of all.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/node_id.h"
#include "server/service/cluster/fan_out.h"
#include "server/service/cluster/recent_metrics.h"

namespace cc::peer {
class MetricsQuery;
}  // namespace cc::peer

namespace cc::service {

struct RequestContext;

struct ClusterMetrics {
  // Aggregated across nodes as contract::kMetricSeries specifies. Their latest samples are treated as simultaneous.
  RecentMetrics::Window window{};
  std::vector<NodeId> responding_nodes{}, missing_nodes{};
};
// Returns up to `max_samples` samples of `only_node`, or of all nodes if it is empty. Requires the permission
// `operate`. Fails with not_found if `only_node` is not a member.
Task<Result<ClusterMetrics>> query_cluster_metrics(ServiceContext& services, const RequestContext& ctx,
                                                   NodeId only_node, std::size_t max_samples);

// Returns this node's serialized response to query_cluster_metrics().
std::string handle_metrics_request(const FanOutDependencies& dependencies, const peer::MetricsQuery& request);

}  // namespace cc::service
