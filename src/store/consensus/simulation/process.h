// A running node: the shipped RaftNode, LeaderRequests, Proposals, Pipeline and PeerDiscovery, on a simulated disk and
// network. It calls them in the same order as LogThread, which needs threads and sockets.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "store/consensus/commit_pipeline.h"
#include "store/consensus/leader_requests.h"
#include "store/consensus/membership/peer_discovery.h"
#include "store/consensus/proposals.h"
#include "store/consensus/raft_node.h"
#include "store/consensus/simulation/disk.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus::simulation {

inline constexpr Log::Timeout kRequestTimeout = 5 * kStepsOfATimeout * kStep;

class Process final : RaftNode::Owner {
 public:
  Process(World& world, History& history, const Options& options, Disk& disk, Network& network);

  // Opens the log. With `founders` it forms a new group.
  void open(const Members* founders = nullptr);
  bool step();   // finishes the work that is due, and handles the events of this step; false: there was nothing
  void crash();  // only the destructor may follow

  // --- from the network ---
  void received(const NodeId& from, std::string bytes);
  void hello_received(const NodeInfo& info);
  void connection_lost(const NodeId& node);
  void process_ended(const NodeId& node);

  // --- from clients and operators; History checks the answers ---
  void propose(std::string command);
  void read();
  void change(Change change, Log::Then then);
  void take_snapshot() { snapshot_wanted_ = true; }

  const RaftNode* raft() const { return open_ && !broken_ ? raft_.get() : nullptr; }  // null: the log is not open
  NodeInfo info() { return discovery_.info(raft()); }
  Index visible() const { return machine_.visible(); }
  bool installs_snapshot() const { return storage_ && storage_->replaces_log(); }
  bool needs_its_state() const { return needs_its_state_; }  // the only voter has lost it, and does not open its log

  Jobs jobs;  // of the network

 private:
  // RaftNode::Owner
  Result<> apply(Index index, std::string_view command) override { return pipeline_.committed(index, command); }
  Result<std::unique_ptr<StateMachine::Snapshot>> begin_snapshot() override { return pipeline_.begin_snapshot(); }
  Result<> restore(const SnapshotReference& reference, bool verified) override {
    return pipeline_.restore(reference, verified);
  }
  void failed(Error why) override;
  void snapshot_taken() override {}
  void written(std::chrono::nanoseconds) override {}
  void send(MemberId to, const cc_message& message) override;
  MemberId member_of(const NodeId& node) const override;
  NodeId node_of(MemberId member) const override { return discovery_.node_of(member); }
  std::optional<Index> first_entry_without_state(MemberId member) const override;
  void fetch(const Peer& from, const SnapshotReference& reference, const Path& into) override;
  void closed() override { closed_ = true; }

  void tick();
  void turn();
  void check_role();
  void begin_close();

  World& world_;
  History& history_;
  const Options& options_;
  Disk& disk_;
  Network& network_;
  const LogCallbacks observer_{};
  SimulatedMachine machine_;
  SimulatedSnapshots snapshots_;
  Proposals proposals_;
  Pipeline pipeline_;
  LeaderRequests requests_;
  PeerDiscovery discovery_;
  std::unique_ptr<SimulatedLog> storage_;
  std::unique_ptr<RaftNode> raft_;

  bool open_ = false, closed_ = false, needs_its_state_ = false, snapshot_wanted_ = false;
  bool woken_ = false;  // there was an event in this step
  bool leads_ = false;
  std::optional<Error> broken_;
  std::uint64_t next_tick_;
  Index checked_members_ = 0;
};

}  // namespace cc::consensus::simulation
