// The nodes of a simulated cluster and the network between them, in one thread.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "store/consensus/simulation/disk.h"
#include "store/consensus/simulation/history.h"
#include "store/consensus/simulation/process.h"
#include "store/consensus/simulation/world.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus::simulation {

class Cluster;

// A machine: its data folder, its process if that runs, and its end of the network.
class Node final : Network {
 public:
  Node(Cluster& cluster, int own_number);

  void start(const Members* founders = nullptr);  // no effect if it runs, or is retired
  void crash();                                   // no effect unless it runs
  // These three stop the process.
  void lose_folder();
  void lose_state();
  void put_state_back();  // the newest file that was lost

  const NodeId& id() const { return options.node_id; }
  const RaftNode* raft() const { return process ? process->raft() : nullptr; }
  bool leads() const { return raft() != nullptr && raft()->role() == Role::leader; }

  const int number;
  Options options;
  Disk disk;
  std::unique_ptr<Process> process;
  bool retired = false;  // it stays down

 private:
  friend class Cluster;

  // Network
  void connect_to(std::vector<Peer> peers) override;
  void set_info(NodeInfo self) override;
  void refuse(NodeId node, Error why) override { violation(node, "is refused: " + why.message); }
  void send(NodeId to, std::string message) override;
  void fetch(const Peer& from, std::string name, Path into, std::move_only_function<void(Result<>)> then) override;
  Result<> reload_tls() override { return {}; }
  std::optional<Wall> certificate_expires() const override { return std::nullopt; }

  bool wants(const Node& other) const;

  Cluster& cluster_;
  std::uint64_t starts_ = 0;
  std::vector<Peer> peers_;
  NodeInfo info_;
  std::uint64_t info_number_ = 0;        // increases with each change of info_
  std::map<int, std::uint64_t> hellos_;  // the nodes that reach this one, and the info_number_ that it has from them
  State lost_state_;
  std::optional<Index> first_entry_;  // that it could send to others before the last crash
};

class Cluster {
 public:
  // Forms a group of `size` nodes. `settings`: of all nodes.
  Cluster(World& shared, History& checks, Options settings, std::uint64_t size);

  void run(std::uint64_t steps);
  Node& add_node();  // it runs, and waits until the group adds it
  Node& node(const NodeId& id) { return *nodes[std::strtoul(id.text().c_str() + 1, nullptr, 10) - 1]; }
  Node& random_node();  // not a retired one
  Node* leader();       // of the newest term; null: none

  void block(const Node& from, const Node& to);
  void unblock_all();
  void remove_faults();  // of the network and the disks

  World& world;
  History& history;
  std::vector<std::unique_ptr<Node>> nodes;  // by number, from 1

  // Faults of the network.
  double loss = 0;
  double held = 0.03;  // messages that arrive much later, or at a bad time: while the receiver writes a snapshot
  std::uint64_t max_delay = 3;

 private:
  friend class Node;
  struct Packet {
    Node* from = nullptr;
    Node* to = nullptr;
    std::string bytes;
    std::optional<std::uint64_t> only_for_start;  // a request or a reply: Node::starts_ of the receiver
    bool held = false;
  };

  void send(Node& from, Node& to, std::string bytes);
  void update_connections();
  void release_held(const Node& to);

  const Options settings_;
  MemberId last_member_ = MemberId{1} << 62;  // like the ids of real folders
  std::set<std::pair<int, int>> blocked_;     // from, to
  bool connections_changed_ = true;
  std::multimap<std::uint64_t, Packet> packets_;  // by the step of their arrival
};

}  // namespace cc::consensus::simulation
