// Fixture for tests of several nodes: their logs are in this process, and connected over TCP on this machine. The tests
// must not depend on the result of elections: on a busy machine another node may be elected at any time.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/system/port_fixture.h"
#include "store/consensus/log_fixture.h"

namespace cc::consensus {

using std::chrono::milliseconds;

using NodeNumber = int;  // Also used as the node ID.

class ClusterTest : public LogFixture {
 protected:
  struct Node {
    Options options;
    std::unique_ptr<FakeStateMachine> state_machine;
    std::unique_ptr<Log> log;
  };

  // Configures nodes 1 to `count` as the initial members of a cluster, without starting them.
  void configure_cluster(NodeNumber count) {
    std::vector<Peer> peers;
    for (NodeNumber id = 1; id <= count; ++id)
      peers.push_back({.id = id, .address = reserve_loopback_endpoint()});
    for (const Peer& peer : peers)
      configure_node(std::stoi(peer.id.text()), peer.address).initial_peers = peers;
  }
  Options& configure_node(NodeNumber id, const std::string& address) {
    Options& options = nodes[id].options;
    options.directory = temp_dir.path() / std::to_string(id);
    options.node_id = id;
    options.advertise_address = address;
    options.cluster_secret = "the secret of this group, which is long enough";
    options.election_timeout = milliseconds(300);
    options.heartbeat_interval = milliseconds(50);
    options.min_free_bytes = 0;
    options.reopen_delay = milliseconds(10);
    return options;
  }
  void start(NodeNumber id) {
    Node& node = nodes[id];
    node.state_machine = std::make_unique<FakeStateMachine>(temp_dir.path() / fmt::format("{}.state", id));
    node.log = open_log(node.options, *node.state_machine);
    ASSERT_TRUE(node.log);
  }
  void start_all() {
    for (auto& [id, node] : nodes)
      if (!node.log) start(id);
  }
  void stop(NodeNumber id) { nodes[id].log.reset(); }
  void wipe_data(NodeNumber id) {
    std::filesystem::remove_all(nodes[id].options.directory);
    std::filesystem::remove(temp_dir.path() / fmt::format("{}.state", id));
  }

  Log& log(NodeNumber id) { return *nodes[id].log; }
  NodeNumber leader() {
    for (auto& [id, node] : nodes)
      if (node.log && node.log->status().role == Role::leader) return id;
    return 0;
  }
  NodeNumber wait_for_leader() {
    NodeNumber found = 0;
    EXPECT_TRUE(eventually([&] { return (found = leader()) != 0; }));
    return found;
  }
  NodeNumber find_follower() {
    const NodeNumber leader_id = wait_for_leader();
    for (auto& [id, node] : nodes)
      if (node.log && id != leader_id) return id;
    return 0;
  }

  Result<> read_barrier(NodeNumber id, milliseconds timeout = kRequestTimeout) {
    std::promise<Result<>> done;
    log(id).read_barrier(timeout, [&](Result<> result) { done.set_value(std::move(result)); });
    return done.get_future().get();
  }
  Result<> change_membership(NodeNumber id, MembershipChange request, milliseconds timeout = kRequestTimeout) {
    std::promise<Result<>> done;
    log(id).change_membership(std::move(request), timeout, [&](Result<> result) { done.set_value(std::move(result)); });
    return done.get_future().get();
  }
  MemberType membership(NodeNumber seen_by, NodeNumber member) {
    for (const auto& server : log(seen_by).status().members)
      if (server.id == member) return server.type;
    return MemberType::observer;
  }

  // Returns how often the node applied each command. A retried proposal can be applied more than once.
  std::map<std::string, int> command_counts(NodeNumber id) {
    std::map<std::string, int> counts;
    for (const auto& [index, command] : nodes[id].state_machine->committed_commands())
      ++counts[command];
    return counts;
  }
  // Expects all running nodes to have applied the same commands.
  void expect_replicas_converge() {
    const NodeNumber leader_id = wait_for_leader();
    ASSERT_TRUE(propose_async(log(leader_id), "the end " + std::to_string(++marker_count)).get());
    for (auto& [id, node] : nodes) {
      if (!node.log) continue;
      // A node that has just started fails the barrier immediately if it has had no leader for an election timeout.
      Result<> reached;
      const auto is_reached = [&] { return (reached = read_barrier(id)).has_value(); };
      ASSERT_TRUE(eventually(is_reached)) << "node " << id << ": " << reached.error().message;
      ASSERT_TRUE(node.log->flush());
    }
    for (auto& [id, node] : nodes) {
      if (!node.log) continue;
      EXPECT_EQ(node.state_machine->committed_commands(), nodes[leader_id].state_machine->committed_commands())
          << "node " << id;
    }
  }

  std::map<NodeNumber, Node> nodes;
  int marker_count = 0;
};

}  // namespace cc::consensus
