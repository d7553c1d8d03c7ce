// A simulated machine: its data directory, its clock, its end of the network, and the shipped Replica while its process
// runs.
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

  void start();  // no effect if it runs, or is retired
  void crash();  // no effect unless it runs
  // These three stop the process.
  void lose_data_directory();
  void lose_state();
  void restore_lost_state();  // the latest file that was lost

  // Requests of clients; History checks the answers. They have no effect unless it runs.
  using AckFlag = std::shared_ptr<const bool>;  // becomes true with the answer
  AckFlag propose(const std::string& command, Log::Timeout timeout = kRequestTimeout);
  void start_read();

  const NodeId& id() const { return options.node_id; }
  Replica* replica() const { return replica_.get(); }                             // null: it does not run
  const RaftNode* raft() const { return replica_ ? replica_->raft() : nullptr; }  // null: the log is not open
  bool is_leader() const { return raft() != nullptr && raft()->role() == Role::leader; }
  Index visible_index() const {
    return state_machine_->visible_index();
  }  // the last command that readers see. requires: it runs
  bool needs_state_restore() const { return needs_state_restore_; }  // the only voter has lost it, and does not start

  const int number;
  Options options;
  simulation::Disk disk;
  SimulatedClock clock;
  bool retired = false;  // it stays down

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
  SnapshotStore& snapshots() override { return *snapshots_; }
  Result<std::uint64_t> free_bytes() const override { return UINT64_MAX; }
  Usage usage() const override { return {}; }

  bool has_peer(const Node& other) const;
  bool step();  // finishes the work that is due, and gives the replica its turn; false: there was nothing to do
  void check_invariants();
  void terminate_process();

  Cluster& cluster_;
  std::uint64_t incarnation_ = 0;
  AppliedState lost_state_;
  std::optional<Index> first_index_before_crash_;  // that it could send to others before the last crash
  bool needs_state_restore_ = false;

  // Of the process.
  std::optional<SimulatedStateMachine> state_machine_;
  std::optional<SimulatedSnapshots> snapshots_;
  SimulatedLog* log_ = nullptr;  // the replica owns it
  std::unique_ptr<Replica> replica_;
  JobQueue fetch_jobs_;
  bool wakeup_pending_ = false;
  SteadyTime next_poll_at_{};
  std::vector<Peer> peers_;
  NodeInfo info_;
  std::uint64_t info_version_ = 0;  // increases with each change of info_
  std::map<int, std::uint64_t>
      info_version_by_peer_;  // the nodes that reach this one, and the info_version_ that it has from them
  bool has_watcher_ = false;  // a client that is told of each change
  Index watched_index_ = 0, checked_members_index_ = 0;
};

}  // namespace cc::consensus::simulation
