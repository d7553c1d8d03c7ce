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
  // Of several nodes: combined as contract::kMetricSeries says. Their latest samples count as simultaneous.
  RecentMetrics::Window window{};
  std::vector<NodeId> responding_nodes{}, missing_nodes{};  // those that have answered, and the others
};
// At most `max_samples` samples of `node`; empty: of all. Requires the permission `operate`. not_found if it is no
// member.
Task<Result<ClusterMetrics>> query_cluster_metrics(ServiceContext& services, const RequestContext& ctx, NodeId node,
                                                   std::size_t max_samples);

// For handle_peer_request().
std::string handle_metrics_request(const FanOutSources& sources, const peer::MetricsQuery& request);

}  // namespace cc::service
