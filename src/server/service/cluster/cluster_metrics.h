// The metrics of the last hour, of one node or of all.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/node_id.h"
#include "server/service/cluster/recent_metrics.h"
#include "server/service/cluster/survey.h"

namespace cc::peer {
class MetricsQuestion;
}  // namespace cc::peer

namespace cc::service {

struct Call;

struct ClusterMetrics {
  // Of several nodes: combined as contract::kMetricSeries says. Their newest samples count as simultaneous.
  RecentMetrics::Recent recent{};
  std::vector<NodeId> nodes{}, missing_nodes{};  // those that have answered, and the others
};
// At most `samples` samples of `node`; empty: of all. Requires the permission `operate`. not_found if it is no member.
Task<Result<ClusterMetrics>> cluster_metrics(Context& context, const Call& call, NodeId node, std::size_t samples);

// For answer_question().
std::string answer_about_metrics(const SurveySources& sources, const peer::MetricsQuestion& question);

}  // namespace cc::service
