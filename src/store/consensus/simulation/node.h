// A simulated machine: a data directory, a clock, a network endpoint and, while its process runs, the production
// Replica.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "store/consensus/replica.h"
#include "store/consensus/simulation/disk.h"

namespace cc::consensus::simulation {

inline constexpr Log::Timeout kRequestTimeout = 5 * kStepsPerElectionTimeout * kStepDuration;

class Cluster;

class Node final : Network, Replica::Disk {
 public:
  Node(Cluster& cluster, int node_number);

  void start();  // No effect if the node is running or retired.
  void crash();  // No effect unless the node is running.
  // These three stop the process.
  void lose_data_directory();
  void lose_state_file();
  void restore_lost_state_file();  // Puts back the most recent state that was lost.

  // Client requests, whose responses History checks. They are ignored unless the node is running.
  using AckFlag = std::shared_ptr<const bool>;  // Becomes true when the command is acknowledged.
  AckFlag propose(const std::string& command, Log::Timeout timeout = kRequestTimeout);
  void start_read();

  const NodeId& id() const { return options.node_id; }
  Replica* replica() const { return replica_.get(); }                             // Null while the node is down.
  const RaftNode* raft() const { return replica_ ? replica_->raft() : nullptr; }  // Null while the log is closed.
  bool is_leader() const { return raft() != nullptr && raft()->role() == Role::leader; }
  // Returns the last command that readers see. The node must be running.
  Index visible_index() const { return state_machine_->visible_index(); }
  // Returns true if the node cannot start because it is the sole voter and has lost its state.
  bool needs_state_restore() const { return needs_state_restore_; }

  const int number;
  Options options;
  simulation::Disk disk;
  SimulatedClock clock;
  bool retired = false;  // A retired node never starts again.

 private:
  friend class Cluster;

  // Network
  void set_peers(std::vector<Peer> peers) override;
  void set_local_info(NodeInfo info) override;
  void reject_peer(NodeId node, Error error) override;
  void send(NodeId to, std::string message) override;
  void fetch_file(const Peer& from, std::string name, Path destination,
                  std::move_only_function<void(Result<>)> callback) override;
  Result<> reload_tls() override { return {}; }
  std::optional<Timestamp> certificate_expiry() const override { return std::nullopt; }

  // Replica::Disk
  MemberId member_id() const override { return disk.member_id; }
  std::unique_ptr<LogStorage> open_log() override;
  SnapshotStore& snapshot_store() override { return *snapshots_; }
  Result<std::uint64_t> free_bytes() const override { return UINT64_MAX; }
  Usage usage() const override { return {}; }

  bool has_peer(const Node& other) const;
  bool step();  // Runs due jobs and polls the replica. Returns false if there was nothing to do.
  void check_invariants();
  void terminate_process();

  Cluster& cluster_;
  std::uint64_t incarnation_ = 0;
  AppliedState lost_state_;
  std::optional<Index> first_index_before_crash_;  // The oldest entry that it could send to peers then.
  bool needs_state_restore_ = false;

  // The state of the running process.
  std::optional<SimulatedStateMachine> state_machine_;
  std::optional<SimulatedSnapshotStore> snapshots_;
  SimulatedLogStorage* log_ = nullptr;  // the replica owns it
  std::unique_ptr<Replica> replica_;
  JobQueue fetch_jobs_;
  bool wakeup_pending_ = false;
  SteadyTime next_poll_at_{};
  std::vector<Peer> peers_;
  NodeInfo info_;
  std::uint64_t info_version_ = 0;  // increases with each change of info_
  // The peers that can reach this node, each with the last info_version_ received from it.
  std::map<int, std::uint64_t> info_version_by_peer_;
  bool has_watcher_ = false;  // Simulates a client that watches every change.
  Index watched_index_ = 0, checked_members_index_ = 0;
};

}  // namespace cc::consensus::simulation
