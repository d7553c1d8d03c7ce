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
  // All nodes start from `base_options`. The references must outlive the cluster.
  Cluster(World& shared_world, History& shared_history, Options base_options)
      : world(shared_world), history(shared_history), base_options_(std::move(base_options)) {}

  void bootstrap(std::uint64_t node_count);  // starts the first nodes, and runs until each has a log
  void run(std::uint64_t steps);             // Checks the nodes' reported staleness after each step.
  Node& add_node();                          // Starts a node that waits for the cluster to add it.
  Node& node(const NodeId& id) { return *nodes[std::strtoul(id.text().c_str() + 1, nullptr, 10) - 1]; }
  Node& random_node();  // Never returns a retired node.
  Node* leader();       // Returns the leader with the highest term, or null.

  void block_link(const Node& from, const Node& to);
  void unblock_all_links();
  void clear_faults();  // Clears network and disk faults. A disk hang in progress runs its course.

  World& world;
  History& history;
  std::vector<std::unique_ptr<Node>> nodes;  // Node N is at index N - 1.

  struct NetworkFaults {
    double loss_probability = 0;
    std::uint64_t max_delay_steps = 3;
    std::uint64_t bytes_per_step = 0;  // The bandwidth of each link; 0 means unlimited.
    friend bool operator==(const NetworkFaults&, const NetworkFaults&) = default;
  } faults;
  // The chance that a message is held back until much later, or until the receiver is writing a snapshot.
  double hold_probability = 0.03;
  // If true, Raft messages are never reordered, as on a connection that stays open.
  bool preserve_order = false;

 private:
  friend class Node;
  struct Packet {
    Node* from = nullptr;
    Node* to = nullptr;
    std::string bytes;                                  // Empty for a fragment of a long message.
    std::optional<std::uint64_t> receiver_incarnation;  // Set only for messages other than Raft's.
    bool is_held = false;
  };
  struct Link {
    double busy_until_step = 0;           // the step at which all earlier bytes have left
    std::uint64_t last_arrival_step = 0;  // Counts only messages that stay in order.
  };

  void send(Node& from, Node& to, std::string bytes);
  std::uint64_t transmit(Node& from, Node& to, std::size_t bytes);
  void deliver_packets();
  void update_connections();
  void release_held_packets(const Node& to);

  void record_client_observation(const Node& node, Index index);  // a client of this node has learned of the command
  void record_network_fault() { last_network_fault_step_ = std::max(last_network_fault_step_, world.current_step); }
  void check_staleness();

  const Options base_options_;
  MemberId last_member_id_ = MemberId{1} << 62;  // like the ids of real directories
  std::set<std::pair<int, int>> blocked_links_;  // from, to
  std::map<std::pair<int, int>, Link> links_;
  bool connections_changed_ = true;
  std::multimap<std::uint64_t, Packet> packets_by_arrival_step_;

  struct ClientObservation {
    bool by_observer = false;  // observers are a site of their own
    Index index = 0;
  };
  // Keyed by step, because a blocked node runs ahead of the world.
  std::multimap<std::uint64_t, ClientObservation> pending_observations_;
  std::array<Index, 2> observed_index_{};      // by ClientObservation::by_observer
  std::uint64_t last_network_fault_step_ = 0;  // the last step with a fault of the network, or a change of it
};

}  // namespace cc::consensus::simulation
