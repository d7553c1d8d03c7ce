// Asks all nodes for what each has only in its own memory: docs/decisions/0045-any-node-answers-for-the-cluster.md.
// Questions and answers are declared in proto/peer.proto.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "base/clock.h"
#include "base/result.h"
#include "model/node_id.h"
#include "server/service/cluster/raft_cluster.h"

namespace cc::peer {
class Query;
}  // namespace cc::peer

namespace cc::encryption {
class Keyring;
}  // namespace cc::encryption

namespace cc::service {

class InstanceRegistry;
class KeyUsageTracker;
class RecentMetrics;
struct ServiceContext;

// The thread-safe parts of a node from which it answers.
struct FanOutSources {
  const Clock& clock;
  RaftCluster& cluster;
  const InstanceRegistry* instances = nullptr;  // null: it has none
  const RecentMetrics* metrics = nullptr;       // likewise
  const KeyUsageTracker* key_usage = nullptr;   // likewise
};
// The environments whose secrets this node knows the other one to have; get_keyring::kAllEnvironments stands for all.
// `keyring`: null if contents are not encrypted.
std::vector<std::string> get_peer_environments(const NodeId& node, const consensus::Status& status,
                                               const encryption::Keyring* keyring);
// The consensus::Log::QueryHandler of a node. It checks no permissions: the node that asks has done that.
// `peer_environments`: get_peer_environments() that node.
Result<std::string> handle_peer_request(const FanOutSources& sources, std::string_view request,
                                        const std::vector<std::string>& peer_environments);

// The questions of one request, in one or more rounds. It blocks: use it on a worker for Work::survey, or in a job.
class FanOut {
 public:
  static constexpr std::chrono::seconds kPeerTimeout{2};      // for one round
  static constexpr std::size_t kMaxBytesPerRound = 1u << 20;  // the answers of all nodes together

  // Of all members, or of `only_node` this one.
  FanOut(const ServiceContext& services, Deadline deadline, const NodeId& only_node = {});
  FanOut(const FanOutSources& local_sources, Deadline deadline, const NodeId& only_node = {});

  struct Response {
    NodeId node;
    std::string site;
    std::string payload{};
    Timestamp sent_at{},
        received_at{};  // by this node's clock. Answers contain ages instead of times, because clocks differ
  };
  // `max_bytes`: the share of this node's answer.
  using RequestFactory = std::function<peer::Query(const NodeId& node, std::size_t max_bytes)>;
  // Asks the remaining nodes at the same time, this one too; with `node_filter`, only some of them. A node that does
  // not answer becomes missing.
  std::vector<Response> query(const RequestFactory& make_request,
                              const std::function<bool(const NodeId&)>& node_filter = {});

  bool has_remaining_nodes() const { return !remaining_nodes_.empty(); }
  void mark_missing(const NodeId& node);      // it is missing, and is not asked again
  void skip_unreachable();                    // the same for the nodes that this one, as the leader, has not heard from
  std::vector<NodeId> missing_nodes() const;  // sorted

 private:
  const FanOutSources local_sources_;
  const Deadline deadline_;
  NodeId self_;
  bool is_reachability_known_ = false;
  std::vector<consensus::Status::MemberStatus> remaining_nodes_;
  std::vector<NodeId> missing_nodes_;
};

}  // namespace cc::service
