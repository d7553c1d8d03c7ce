// The nodes of the cluster: their status, and changes of the members.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"
#include "model/node_id.h"

namespace cc::contract {

const Codec& get_codec(TypeTag<NodeId>);

// The description of a member `missing_nodes`.
inline constexpr const char* kMissingNodesDescription =
    "The nodes that did not answer, so that the result is incomplete; absent: it is complete";

// Work that a node has started but not finished.
struct PendingWork {
  std::string kind;  // "write", "apply" or "commit"
  std::chrono::milliseconds age{};
};
RecordDescriptor describe(TypeTag<PendingWork>);

struct MemberInfo {
  NodeId node;
  std::string address, membership;
  std::string site{};  // empty: the default site
  bool is_leader = false;
  // These come from the leader. If it does not respond, they are only set for the responding node.
  std::optional<bool> reachable{};
  std::optional<std::uint64_t> match_index{}, lag_entries{};
  std::optional<std::chrono::milliseconds> clock_skew{};
  bool slow = false, stalled = false, persistently_stale = false;
  std::optional<PendingWork> oldest_work{};  // only if it is slow or stalled
};
RecordDescriptor describe(TypeTag<MemberInfo>);

// One node's view of the Raft cluster.
struct ClusterStatus {
  NodeId node_id;
  std::string role;
  NodeId leader_id;  // empty if there is no leader
  std::uint64_t term = 0;
  bool stale = false;
  std::vector<MemberInfo> members{};
  std::string error;
};
RecordDescriptor describe(TypeTag<ClusterStatus>);

struct ObjectCounts {
  std::uint64_t environments = 0, applications = 0, configs = 0, releases = 0, drafts = 0, users = 0, access_keys = 0,
                audit_records = 0;
};
RecordDescriptor describe(TypeTag<ObjectCounts>);

struct StateChecksum {
  Revision revision = 0;
  std::uint64_t applied_index = 0;
  std::string sha256;
};
RecordDescriptor describe(TypeTag<StateChecksum>);

// The scheduled backups of one node. Only the leader makes them.
struct BackupStatus {
  bool is_scheduled = false;
  std::optional<Timestamp> last_success_at{};
  std::optional<Timestamp> failing_since{};  // set if and only if `failure` is
  std::optional<Error> failure{};
};
RecordDescriptor describe(TypeTag<BackupStatus>);

struct NodeStatus {
  ClusterStatus cluster;
  std::string cluster_id;
  std::uint64_t first_index = 0, last_index = 0, last_term = 0, commit_index = 0, applied_index = 0;
  Revision revision = 0;
  std::string version;
  std::optional<ObjectCounts> counts{};
  std::optional<StateChecksum> checksum{};
  std::vector<NodeId> missing_nodes{};
  std::optional<BackupStatus> backups{};  // of the leader
};
RecordDescriptor describe(TypeTag<NodeStatus>);

struct NodeStatusRequest {
  bool include_checksum = false;
};
RecordDescriptor describe(TypeTag<NodeStatusRequest>);

struct AddMemberRequest {
  NodeId node;
  std::string address;
  bool observer = false;
};
RecordDescriptor describe(TypeTag<AddMemberRequest>);

struct RemoveMemberRequest {
  NodeId node;
};
RecordDescriptor describe(TypeTag<RemoveMemberRequest>);

struct ChangeMembershipRequest {
  NodeId node;
  std::string membership;  // "voter" or "observer"
};
RecordDescriptor describe(TypeTag<ChangeMembershipRequest>);

struct TransferLeadershipRequest {
  std::optional<NodeId> target{};  // nullopt: the most up-to-date node
};
RecordDescriptor describe(TypeTag<TransferLeadershipRequest>);

inline constexpr Operation<NodeStatusRequest, NodeStatus> kReadNodeStatus{
    {.path = "/v1/cluster",
     .id = "readCluster",
     .tag = "Node",
     .summary = "Show the state of this node and its cluster",
     .responses = {{{200, "The node"}}}}};

inline constexpr Operation<AddMemberRequest, ClusterStatus> kAddMember{
    {.method = Method::post,
     .path = "/v1/cluster/members",
     .id = "addNode",
     .tag = "Node",
     .summary = "Add a node to the cluster",
     .responses = {{{200, "The node is in the cluster, or was already"}}},
     .extra_statuses = {409}}};

// This operation and the leadership transfer can repair a cluster whose nodes cannot catch up, so stale nodes accept
// them. That is safe because the leader checks both.
inline constexpr Operation<ChangeMembershipRequest, ClusterStatus> kChangeMembership{
    {.method = Method::put,
     .path = "/v1/cluster/members/{node}",
     .id = "changeNode",
     .tag = "Node",
     .summary = "Make a node a voter or an observer",
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses = {{{200,
                     "The membership was changed; a new voter is joining until it has caught up",
                     {},
                     R"({"node_id": 1, "role": "leader", "leader_id": 1, "term": 2, "stale": false,
          "members": [{"node": 1, "address": "10.0.0.1:7848", "membership": "voter", "is_leader": true,
          "reachable": true, "match": 57, "behind": 0}, {"node": 2, "address": "10.0.0.2:7848",
          "membership": "voter", "is_leader": false, "reachable": true, "match": 57,
          "behind": 0}, {"node": 3, "address": "10.0.0.3:7848", "membership": "observer",
          "is_leader": false, "reachable": false, "match": 41, "behind": 16}]})"}}}}};

inline constexpr Operation<RemoveMemberRequest, ClusterStatus> kRemoveMember{
    {.method = Method::delete_,
     .path = "/v1/cluster/members/{node}",
     .id = "removeNode",
     .tag = "Node",
     .summary = "Remove a node from the cluster permanently",
     .responses = {{{200,
                     "The node was removed",
                     {},
                     R"({"node_id": 1, "role": "leader", "leader_id": 1, "term": 2, "stale": false,
          "members": [{"node": 1, "address": "10.0.0.1:7848", "membership": "voter", "is_leader": true,
          "reachable": true, "match": 57, "behind": 0}, {"node": 2, "address": "10.0.0.2:7848",
          "membership": "voter", "is_leader": false, "reachable": true, "match": 57, "behind": 0}]})"}}}}};

inline constexpr Operation<TransferLeadershipRequest, ClusterStatus> kTransferLeadership{
    {.method = Method::post,
     .path = "/v1/cluster/transfer",
     .id = "transferLeadership",
     .tag = "Node",
     .summary = "Transfer leadership to another node",
     .stale_policy = StaleNodePolicy::serve_stale,
     .responses = {{{200,
                     "The new leader is active",
                     {},
                     R"({"node_id": 1, "role": "follower", "leader_id": 2, "term": 3, "stale": false,
          "members": [{"node": 1, "address": "10.0.0.1:7848", "membership": "voter", "is_leader": false,
          "reachable": true, "match": 57, "behind": 0}, {"node": 2, "address": "10.0.0.2:7848",
          "membership": "voter", "is_leader": true}, {"node": 3, "address": "10.0.0.3:7848",
          "membership": "voter", "is_leader": false}]})"}}},
     .extra_statuses = {404}}};

}  // namespace cc::contract
