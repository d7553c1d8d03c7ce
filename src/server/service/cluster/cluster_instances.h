// The instances of all nodes. An instance that has used several nodes appears once, with its newest record. One whose
// gray release was promoted is not notified, and appears with the published version at once.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/node_id.h"
#include "server/service/cluster/instances.h"
#include "server/service/cluster/survey.h"

namespace cc::peer {
class InstanceCountsQuestion;
class InstancesQuestion;
}  // namespace cc::peer

namespace cc::service {

struct Call;

struct LocatedInstance : Instance {
  NodeId node;  // the node that has the record
  std::string site;
};

struct InstanceListing {
  std::vector<LocatedInstance> items{};  // sorted by position_of()
  std::string next{};                    // `after` of the next page; empty: this is the last one
  std::vector<NodeId> missing_nodes{};   // their instances may be absent, or appear with an older record
};
// At most `limit` instances of the range, for the configs that the caller may read. The function sets
// InstanceRange::scopes. requires: limit > 0
Task<Result<InstanceListing>> list_instances(Context& context, const Call& call, InstanceRange range,
                                             std::size_t limit);

// The instances of one config that have the same content.
struct InstanceCount {
  // Apollo's clients ask every five minutes, all others more often.
  static constexpr std::chrono::minutes kActiveFor{6};

  std::string key;
  Version version = 0;
  std::string gray{};
  std::uint64_t instances = 0;
  std::uint64_t active = 0;  // those with a request within kActiveFor
  bool operator==(const InstanceCount&) const = default;
};
struct InstanceCounts {
  std::vector<InstanceCount> items{};  // sorted by key, version and gray release
  std::vector<NodeId> missing_nodes{};
};
// Counts for those of the configs that the caller may read.
Task<Result<InstanceCounts>> count_instances(Context& context, const Call& call, std::vector<std::string> keys);

// For the response to a change, which is already made: the same call, but it waits only briefly for other nodes.
Call with_short_deadline(const Context& context, Call call);

// For answer_question().
std::string answer_about_instances(const SurveySources& sources, const peer::InstancesQuestion& question);
std::string answer_about_instance_counts(const SurveySources& sources, const peer::InstanceCountsQuestion& question);

}  // namespace cc::service
