// Queries all nodes for data that each keeps only in memory. The messages are declared in proto/peer.proto. See
// docs/decisions/0045-cluster-queries-fan-out.md.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <set>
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

class BackupCatalog;
class InstanceRegistry;
class AccessKeyUsageTracker;
class RecentMetrics;
struct ServiceContext;

// The thread-safe components that a node uses to respond. The pointers are not owned and may be null.
struct FanOutDependencies {
  const Clock& clock;
  RaftCluster& cluster;
  const InstanceRegistry* instances = nullptr;
  const RecentMetrics* metrics = nullptr;
  const AccessKeyUsageTracker* key_usage = nullptr;
  const BackupCatalog* backups = nullptr;
};
// Returns the environments whose secrets `node` is known to hold; encryption::kAllEnvironments stands for all.
// `keyring` is null if contents are not encrypted.
std::vector<std::string> peer_secret_environments(const NodeId& node, const consensus::Status& status,
                                                  const encryption::Keyring* keyring);
// Handles a query from a peer, as the node's consensus::Log::QueryHandler. Checks no permissions, because the sender
// has done so. `peer_environments` is the result of peer_secret_environments() for the sender.
Result<std::string> handle_peer_request(const FanOutDependencies& dependencies, std::string_view request,
                                        const std::vector<std::string>& peer_environments);

// Runs one or more rounds of queries for one request. It blocks, so use it on a WorkKind::fan_out worker or in a
// background job. Not thread-safe.
class FanOut {
 public:
  static constexpr std::chrono::seconds kPeerTimeout{2};      // for one round
  static constexpr std::size_t kMaxBytesPerRound = 1u << 20;  // total size of all nodes' responses

  // Targets all members, or just `only_node` if it is set.
  FanOut(const ServiceContext& services, Deadline deadline, const NodeId& only_node = {});
  FanOut(const FanOutDependencies& local_dependencies, Deadline deadline, const NodeId& only_node = {});

  struct Response {
    NodeId node;
    std::string site;
    std::string payload{};
    // Measured with this node's clock. Payloads contain ages instead of timestamps, because clocks differ.
    Timestamp sent_at{}, received_at{};
  };
  // Builds the request for `node`, whose response must fit in `max_bytes`.
  using RequestFactory = std::function<peer::Query(const NodeId& node, std::size_t max_bytes)>;
  // Concurrently queries the remaining nodes, including this one, that pass the optional `node_filter`. Nodes that do
  // not respond are marked missing.
  std::vector<Response> query(const RequestFactory& make_request,
                              const std::function<bool(const NodeId&)>& node_filter = {});

  bool has_remaining_nodes() const { return !remaining_nodes_.empty(); }
  void mark_node_missing(const NodeId& node);  // excludes the node from later rounds
  void skip_unreachable_nodes();               // on the leader, marks unreachable nodes as missing
  std::vector<NodeId> missing_nodes() const;   // sorted
  // Returns the sites of observers in which all nodes are missing, sorted. Their clients cannot use another node.
  std::vector<std::string> missing_sites() const;

 private:
  const FanOutDependencies local_sources_;
  const Deadline deadline_;
  NodeId self_;
  bool is_reachability_known_ = false;
  std::vector<consensus::Status::MemberStatus> remaining_nodes_;
  std::vector<NodeId> missing_nodes_;
  std::set<std::string> sites_;
};

}  // namespace cc::service
