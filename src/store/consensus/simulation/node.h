// A simulated machine: its data folder, its clock, its end of the network, and the shipped Replica while its process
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

inline constexpr Log::Timeout kRequestTimeout = 5 * kStepsOfATimeout * kStep;

class Cluster;

class Node final : Network, Replica::Disk {
 public:
  Node(Cluster& cluster, int own_number);

  void start();  // no effect if it runs, or is retired
  void crash();  // no effect unless it runs
  // These three stop the process.
  void lose_folder();
  void lose_state();
  void put_state_back();  // the newest file that was lost

  // Requests of clients; History checks the answers. They have no effect unless it runs.
  using Acknowledged = std::shared_ptr<const bool>;  // becomes true with the answer
  Acknowledged propose(const std::string& command, Log::Timeout timeout = kRequestTimeout);
  void read();

  const NodeId& id() const { return options.node_id; }
  Replica* replica() const { return replica_.get(); }                             // null: it does not run
  const RaftNode* raft() const { return replica_ ? replica_->raft() : nullptr; }  // null: the log is not open
  bool leads() const { return raft() != nullptr && raft()->role() == Role::leader; }
  Index visible() const { return machine_->visible(); }      // the last command that readers see. requires: it runs
  bool needs_its_state() const { return needs_its_state_; }  // the only voter has lost it, and does not start

  const int number;
  Options options;
  simulation::Disk disk;
  MachineClock clock;
  bool retired = false;  // it stays down

 private:
  friend class Cluster;

  // Network
  void connect_to(std::vector<Peer> peers) override;
  void set_info(NodeInfo self) override;
  void refuse(NodeId node, Error why) override;
  void send(NodeId to, std::string message) override;
  void fetch(const Peer& from, std::string name, Path into, std::move_only_function<void(Result<>)> then) override;
  Result<> reload_tls() override { return {}; }
  std::optional<Wall> certificate_expires() const override { return std::nullopt; }

  // Replica::Disk
  MemberId member() const override { return disk.member; }
  std::unique_ptr<LogStorage> open_log() override;
  SnapshotStore& snapshots() override { return *snapshots_; }
  Result<std::uint64_t> free_bytes() const override { return UINT64_MAX; }
  Usage usage() const override { return {}; }

  bool wants(const Node& other) const;
  bool step();  // finishes the work that is due, and gives the replica its turn; false: there was nothing to do
  void check_invariants();
  void end_process();

  Cluster& cluster_;
  std::uint64_t starts_ = 0;
  State lost_state_;
  std::optional<Index> first_entry_;  // that it could send to others before the last crash
  bool needs_its_state_ = false;

  // Of the process.
  std::optional<SimulatedMachine> machine_;
  std::optional<SimulatedSnapshots> snapshots_;
  SimulatedLog* log_ = nullptr;  // the replica owns it
  std::unique_ptr<Replica> replica_;
  Jobs fetches_;
  bool woken_ = false;
  Mono next_turn_{};
  std::vector<Peer> peers_;
  NodeInfo info_;
  std::uint64_t info_number_ = 0;        // increases with each change of info_
  std::map<int, std::uint64_t> hellos_;  // the nodes that reach this one, and the info_number_ that it has from them
  bool has_watcher_ = false;             // a client that is told of each change
  Index watched_ = 0, checked_members_ = 0;
};

}  // namespace cc::consensus::simulation
