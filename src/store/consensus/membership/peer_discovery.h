// Tracks what other nodes report about themselves, chooses which of them to connect to, and forms or joins a cluster.
// Log thread only.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "store/consensus/log.h"
#include "store/consensus/membership/rejection_tracker.h"
#include "store/consensus/membership/restore_registry.h"
#include "store/consensus/raft_node.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

class PeerDiscovery {
 public:
  // All references must outlive this object.
  PeerDiscovery(const Clock& clock, const Options& options, const StateMachine& state_machine, MemberId self)
      : clock_(clock),
        options_(options),
        state_machine_(state_machine),
        self_(self),
        restore_registry_(options.directory) {}

  // --- events ---
  // Returns an error if the node must be rejected, with the reason.
  Result<> on_hello(const NodeInfo& info);
  void on_disconnected(const NodeId& node) { disconnected_nodes_.insert(node); }
  void record_contact(const NodeId& node) { rejections_.record_contact(node); }  // Call for each Raft message.
  // Records a rejection, and returns true if this node should stop because most members reject it. `raft` is null while
  // the log is closed.
  bool on_rejected_by_peer(const Peer& peer, const Error& error, const RaftNode* raft);

  // --- called on every tick while the log is open ---
  // Forms a cluster with the other initial members, or alone if no other node connects. Does nothing while they are not
  // ready, or if a cluster already exists and has to add this node.
  // requires: raft.is_log_empty()
  Result<> bootstrap_or_join(RaftNode& raft);
  // On the leader, proposes a membership change for a node with a new address, site or data directory. Node IDs never
  // change.
  void reconcile_members(RaftNode& raft);
  // On the leader, rejects a node that returns with a data directory that has since been replaced. The cluster has
  // moved on without what that directory acknowledged.
  void reject_replaced_members(Network& network, const RaftNode& raft);
  // On the leader, notifies removed nodes of their removal.
  void reject_removed_members(Network& network, const RaftNode& raft);
  // Updates last_quorum_loss_error(), and logs it.
  void detect_quorum_loss(const RaftNode& raft);
  // Keeps connections to all members, and reports this node's state to them.
  void update_connections(Network& network, const RaftNode& raft);

  // Returns what this node reports to its peers. `raft` is null while the log is closed.
  NodeInfo local_info(const RaftNode* raft);
  // Returns the node's last report, or null if there was none.
  const NodeInfo* find_peer_info(const NodeId& node) const;
  // Returns true if the connected voters, including this node if it votes, form a majority.
  bool can_reach_quorum(const MemberList& members) const;
  NodeId find_node_id(MemberId member) const;             // Empty if no peer has reported this ID.
  bool can_reach_voter(const MemberList& members) const;  // whether another voter is connected
  // Computes Status::max_common_command_version. `local_version` is the latest version that this node supports.
  std::uint64_t max_common_command_version(const MemberList& members, std::uint64_t local_version) const;
  std::string_view find_encryption_public_key(const NodeId& node) const;  // Empty if the node is disconnected.
  const std::string& bootstrap_wait_reason() const { return bootstrap_wait_reason_; }  // Status::bootstrap_wait_reason
  bool is_local_node_removed() const { return removed_; }                              // Status::removed
  std::vector<Status::JoinRequest> join_requests(const MemberList& members) const;     // Status::join_requests
  const std::optional<Error>& last_quorum_loss_error() const {
    return quorum_loss_error_;
  }  // Status::quorum_loss_error
  // Returns true if the last bootstrap_or_join() found that LogCallbacks::on_ready_to_restore_backup is due.
  bool is_ready_to_restore_backup() const { return can_restore_; }
  void clear_bootstrap_wait_reason() { bootstrap_wait_reason_.clear(); }

 private:
  // Whether a node has connected with the data directory of this member. Until then, the id of a member is a
  // placeholder. The ids of restored nodes remain placeholders.
  bool has_connected(MemberId member);

  const Clock& clock_;
  const Options& options_;
  const StateMachine& state_machine_;
  const MemberId self_;
  const SteadyTime started_at_ = clock_.now();
  std::map<NodeId, NodeInfo> known_peers_;    // the last report of each node since this process started
  std::set<NodeId> disconnected_nodes_;       // those that are not connected now
  std::set<NodeId> nodes_with_new_address_;   // those that have reported a new address, which the log does not have yet
  std::map<NodeId, SteadyTime> replaced_at_;  // nodes with a replaced directory, and the time when it was noticed
  RestoreRegistry restore_registry_;
  RejectionTracker rejections_;
  NodeInfo sent_info_;
  std::vector<Peer> dialed_peers_;
  std::string bootstrap_wait_reason_;
  bool removed_ = false;
  bool can_restore_ = false;
  std::optional<QuorumLossSurvivor> survivor_info_;  // NodeInfo::quorum_loss_survivor of this node
  std::optional<Error> quorum_loss_error_;
  SteadyTime quorum_loss_logged_at_{};
  std::map<NodeId, SteadyTime> removal_notice_at_;  // when removed nodes are informed next
};

}  // namespace cc::consensus
