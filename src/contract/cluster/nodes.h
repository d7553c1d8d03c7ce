// The nodes of the cluster: their status, and changes of the members.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "contract/common.h"
#include "model/node_id.h"

namespace cc::contract {

const Type& type_of(Of<NodeId>);

// The description of a member `missing_nodes`.
inline constexpr const char* kMissingNodes =
    "The nodes that did not answer, so that the result is incomplete; absent: it is complete";

// Something that a node has begun and not finished.
struct UnfinishedWork {
  std::string kind;  // "write", "apply" or "commit"
  std::chrono::milliseconds age{};
};
Record describe(Of<UnfinishedWork>);

struct Member {
  NodeId node;
  std::string address, membership;
  std::string site{};  // empty: the default site
  bool leads = false;
  // From the leader; without its answer only for this node.
  std::optional<bool> reachable{};
  std::optional<std::uint64_t> match{}, behind{};
  std::optional<std::chrono::milliseconds> clock_ahead{};
  bool slow = false, stalled = false, left_behind = false;
  std::optional<UnfinishedWork> oldest_work{};  // only if it is slow or stalled
};
Record describe(Of<Member>);

// The Raft group, as one node knows it.
struct Group {
  NodeId node_id;
  std::string role;
  NodeId leader_id;  // empty: there is none
  std::uint64_t term = 0;
  bool stale = false;
  std::vector<Member> members{};
  std::string error;
};
Record describe(Of<Group>);

struct NodeCounts {
  std::uint64_t environments = 0, applications = 0, configs = 0, releases = 0, drafts = 0, users = 0, keys = 0,
                audit_records = 0;
};
Record describe(Of<NodeCounts>);

struct NodeChecksum {
  Revision revision = 0;
  std::uint64_t applied = 0;
  std::string sha256;
};
Record describe(Of<NodeChecksum>);

struct NodeStatus {
  Group group;
  std::string cluster_id;
  std::uint64_t first = 0, last = 0, last_term = 0, commit = 0, applied = 0;
  Revision revision = 0;
  std::string version;
  std::optional<NodeCounts> counts{};
  std::optional<NodeChecksum> checksum{};
  std::vector<NodeId> missing_nodes{};
};
Record describe(Of<NodeStatus>);

struct NodeStatusRequest {
  bool checksum = false;
};
Record describe(Of<NodeStatusRequest>);

struct NewMember {
  NodeId node;
  std::string address;
  bool observer = false;
};
Record describe(Of<NewMember>);

struct MemberName {
  NodeId node;
};
Record describe(Of<MemberName>);

struct MembershipChange {
  NodeId node;
  std::string membership;  // "voter" or "observer"
};
Record describe(Of<MembershipChange>);

struct LeadershipTransfer {
  std::optional<NodeId> to{};  // nullopt: the most up-to-date node
};
Record describe(Of<LeadershipTransfer>);

inline constexpr Operation<NodeStatusRequest, NodeStatus> kReadCluster{
    {.path = "/v1/cluster",
     .id = "readCluster",
     .tag = "Node",
     .summary = "Show the state of this node and its cluster",
     .accepts = kConsistency,
     .successes = {{{200, "The node"}}}}};

inline constexpr Operation<NewMember, Group> kAddNode{
    {.method = Method::post,
     .path = "/v1/cluster/members",
     .id = "addNode",
     .tag = "Node",
     .summary = "Add a node to the cluster",
     .successes = {{{200, "The node is in the cluster, or was already"}}},
     .further_errors = {409}}};

// This and the transfer repair a cluster whose nodes cannot catch up. The leader checks both.
inline constexpr Operation<MembershipChange, Group> kChangeNode{
    {.method = Method::put,
     .path = "/v1/cluster/members/{node}",
     .id = "changeNode",
     .tag = "Node",
     .summary = "Make a node a voter or an observer",
     .if_behind = IfBehind::answer,
     .successes = {{{200,
                     "The membership was changed; a new voter is joining until it has caught up",
                     {},
                     R"({"node_id": 1, "role": "leader", "leader_id": 1, "term": 2, "stale": false,
          "members": [{"node": 1, "address": "10.0.0.1:7848", "membership": "voter", "leads": true,
          "reachable": true, "match": 57, "behind": 0}, {"node": 2, "address": "10.0.0.2:7848",
          "membership": "voter", "leads": false, "reachable": true, "match": 57,
          "behind": 0}, {"node": 3, "address": "10.0.0.3:7848", "membership": "observer",
          "leads": false, "reachable": false, "match": 41, "behind": 16}]})"}}},
     .further_errors = {404}}};

inline constexpr Operation<MemberName, Group> kRemoveNode{
    {.method = Method::delete_,
     .path = "/v1/cluster/members/{node}",
     .id = "removeNode",
     .tag = "Node",
     .summary = "Remove a node from the cluster permanently",
     .successes = {{{200,
                     "The node was removed",
                     {},
                     R"({"node_id": 1, "role": "leader", "leader_id": 1, "term": 2, "stale": false,
          "members": [{"node": 1, "address": "10.0.0.1:7848", "membership": "voter", "leads": true,
          "reachable": true, "match": 57, "behind": 0}, {"node": 2, "address": "10.0.0.2:7848",
          "membership": "voter", "leads": false, "reachable": true, "match": 57, "behind": 0}]})"}}},
     .further_errors = {404}}};

inline constexpr Operation<LeadershipTransfer, Group> kTransferLeadership{
    {.method = Method::post,
     .path = "/v1/cluster/transfer",
     .id = "transferLeadership",
     .tag = "Node",
     .summary = "Transfer leadership to another node",
     .if_behind = IfBehind::answer,
     .successes = {{{200,
                     "The new leader is active",
                     {},
                     R"({"node_id": 1, "role": "follower", "leader_id": 2, "term": 3, "stale": false,
          "members": [{"node": 1, "address": "10.0.0.1:7848", "membership": "voter", "leads": false,
          "reachable": true, "match": 57, "behind": 0}, {"node": 2, "address": "10.0.0.2:7848",
          "membership": "voter", "leads": true}, {"node": 3, "address": "10.0.0.3:7848",
          "membership": "voter", "leads": false}]})"}}},
     .further_errors = {404}}};

}  // namespace cc::contract
