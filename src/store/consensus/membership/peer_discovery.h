// The other nodes: what they report about themselves, which connections this node keeps, and how it joins or forms a
// group. Log thread only.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "store/consensus/log.h"
#include "store/consensus/membership/duplicate_restores.h"
#include "store/consensus/membership/rejections.h"
#include "store/consensus/raft_node.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

class PeerDiscovery {
 public:
  PeerDiscovery(const Clock& clock, const Options& options, const StateMachine& machine, MemberId self)
      : clock_(clock), options_(options), machine_(machine), self_(self), duplicate_restores_(options.directory) {}

  // --- events ---
  // Returns an error if the node must be rejected, with the reason.
  Result<> hello_received(const NodeInfo& info);
  void connection_lost(const NodeId& node) { lost_.insert(node); }
  void heard(const NodeId& node) { rejections_.heard(node); }  // a message between members arrived
  // Whether most members reject this node, so that it should stop. `raft` null: the group is not open.
  bool refused(const Peer& by, const Error& why, const RaftNode* raft);

  // --- in each tick, while the group is open ---
  // Forms a group with the other initial members, or alone when no other node connects, or waits until an existing
  // group adds this node. requires: raft.empty()
  Result<> form_or_join(RaftNode& raft);
  // On the leader: updates the log for a node with a new address, site or data folder. Node ids are permanent.
  void correct_members(RaftNode& raft);
  // Rejects a data folder that was replaced and comes back: the group has continued without what it had acknowledged.
  void refuse_replaced(Network& network, const RaftNode& raft);
  // On the leader: tells removed nodes that they were removed.
  void refuse_removed(Network& network, const RaftNode& raft);
  // Updates majority_lost(), and logs it.
  void check_majority(const RaftNode& raft);
  // Keeps connections to all members, and reports this node's state to them.
  void connect(Network& network, const RaftNode& raft);

  // The data that this node reports to the others. `raft` null: the group is not open.
  NodeInfo info(const RaftNode* raft);
  // The last report of that node; null when there was none.
  const NodeInfo* info_of(const NodeId& node) const;
  // Whether this node and the voters that it is connected to are a majority.
  bool reaches_majority(const Members& members) const;
  NodeId node_of(MemberId member) const;
  bool reaches_voter(const Members& members) const;  // whether another voter is connected
  // Status::version_known_by_all. `own`: the newest version that this node knows.
  std::uint64_t version_known_by_all(const Members& members, std::uint64_t own) const;
  std::string_view settings_id_of(const NodeId& node) const;                    // Status::Server::settings_id
  const std::string& waits_for() const { return waits_for_; }                   // Status::waits_for
  bool removed() const { return removed_; }                                     // Status::removed
  std::vector<Status::Applicant> applicants(const Members& members) const;      // Status::applicants
  const std::optional<Error>& majority_lost() const { return majority_lost_; }  // Status::majority_lost
  bool may_restore() const { return may_restore_; }  // LogCallbacks::may_restore, as of the last form_or_join()
  void clear_waits_for() { waits_for_.clear(); }

 private:
  // Whether a node has connected with the data folder of this member. Until then, the id of a member is a placeholder.
  // The ids of restored nodes remain placeholders.
  bool has_connected(MemberId member);

  const Clock& clock_;
  const Options& options_;
  const StateMachine& machine_;
  const MemberId self_;  // of this node's folder
  const Mono began_ = clock_.now();
  std::map<NodeId, NodeInfo> met_;   // the last report of each node since this process started
  std::set<NodeId> lost_;            // those that are not connected now
  std::set<NodeId> moved_;           // those that have reported a new address, which the log does not have yet
  std::map<NodeId, Mono> replaced_;  // nodes with a replaced folder, and the time when it was noticed
  DuplicateRestores duplicate_restores_;
  Rejections rejections_;
  NodeInfo sent_info_;
  std::vector<Peer> connected_to_;
  std::string waits_for_;
  bool removed_ = false;
  bool may_restore_ = false;
  std::optional<Survivor> survivor_;  // NodeInfo::survivor of this node
  std::optional<Error> majority_lost_;
  Mono majority_lost_logged_{};
  std::map<NodeId, Mono> tell_removed_;  // when removed nodes are informed next
};

}  // namespace cc::consensus
