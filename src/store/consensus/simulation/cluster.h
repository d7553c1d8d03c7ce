// The nodes of a simulated cluster and the network between them, in one thread.
#pragma once

#include <array>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "store/consensus/simulation/history.h"
#include "store/consensus/simulation/node.h"
#include "store/consensus/simulation/world.h"

namespace cc::consensus::simulation {

class Cluster {
 public:
  // `base_options`: of all nodes.
  Cluster(World& shared_world, History& shared_history, Options base_options)
      : world(shared_world), history(shared_history), base_options_(std::move(base_options)) {}

  void bootstrap(std::uint64_t node_count);  // starts the first nodes, and runs until each has a log
  void run(std::uint64_t steps);             // after each step it checks what the nodes say of their staleness
  Node& add_node();                          // it runs, and waits until the group adds it
  Node& node(const NodeId& id) { return *nodes[std::strtoul(id.text().c_str() + 1, nullptr, 10) - 1]; }
  Node& random_node();  // not a retired one
  Node* leader();       // of the latest term; null: none

  void block_link(const Node& from, const Node& to);
  void unblock_all_links();
  void clear_faults();  // of the network and the disks. A disk that hangs does so until its time is over

  World& world;
  History& history;
  std::vector<std::unique_ptr<Node>> nodes;  // by number, from 1

  struct NetworkFaults {
    double loss_probability = 0;
    std::uint64_t max_delay_steps = 3;
    std::uint64_t bytes_per_step = 0;  // of each link; 0: no limit
    friend bool operator==(const NetworkFaults&, const NetworkFaults&) = default;
  } faults;
  double hold_probability =
      0.03;  // messages that arrive much later, or at a bad time: while the receiver writes a snapshot
  // Messages of raft-rs do not overtake each other, as on a connection that stays open.
  bool preserve_order = false;

 private:
  friend class Node;
  struct Packet {
    Node* from = nullptr;
    Node* to = nullptr;
    std::string bytes;                                  // empty: a part of a long message
    std::optional<std::uint64_t> receiver_incarnation;  // not a message of raft-rs: Node::starts_ of the receiver
    bool is_held = false;
  };
  struct Link {
    double busy_until_step = 0;           // the step at which all earlier bytes have left
    std::uint64_t last_arrival_step = 0;  // of the messages that stay in order
  };

  void send(Node& from, Node& to, std::string bytes);
  std::uint64_t transmit(Node& from, Node& to, std::size_t bytes);
  void deliver_packets();
  void update_connections();
  void release_held_packets(const Node& to);

  void record_client_observation(const Node& node, Index index);  // a client of this node has learned of the command
  void record_network_fault() { last_network_fault_step_ = std::max(last_network_fault_step_, world.step); }
  void check_staleness();

  const Options base_options_;
  MemberId last_member_id_ = MemberId{1} << 62;  // like the ids of real directories
  std::set<std::pair<int, int>> blocked_links_;  // from, to
  std::map<std::pair<int, int>, Link> links_;
  bool connections_changed_ = true;
  std::multimap<std::uint64_t, Packet> packets_by_arrival_step_;  // by the step of their arrival

  struct ClientObservation {
    bool by_observer = false;  // observers are a site of their own
    Index index = 0;
  };
  std::multimap<std::uint64_t, ClientObservation>
      pending_observations_;                   // by step: a blocked machine is ahead of the world
  std::array<Index, 2> observed_index_{};      // by ClientObservation::by_observer
  std::uint64_t last_network_fault_step_ = 0;  // the last step with a fault of the network, or a change of it
};

}  // namespace cc::consensus::simulation
