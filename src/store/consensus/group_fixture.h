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

using Number = int;  // of a node, which is its id

class GroupTest : public LogFixture {
 protected:
  struct Node {
    Options options;
    std::unique_ptr<FakeStateMachine> machine;
    std::unique_ptr<Log> log;
  };

  // Prepares nodes that will form a group.
  void found(Number count) {
    std::vector<Peer> peers;
    for (Number id = 1; id <= count; ++id)
      peers.push_back({.id = id, .address = free_address()});
    for (const Peer& peer : peers)
      prepare(std::stoi(peer.id.text()), peer.address).peers = peers;
  }
  Options& prepare(Number id, const std::string& address) {
    Options& options = nodes[id].options;
    options.directory = folder.path() / std::to_string(id);
    options.node_id = id;
    options.address = address;
    options.secret = "the secret of this group, which is long enough";
    options.election_timeout = milliseconds(300);
    options.heartbeat_interval = milliseconds(50);
    options.min_free_disk = 0;
    options.reopen_delay = milliseconds(10);
    return options;
  }
  void start(Number id) {
    Node& node = nodes[id];
    node.machine = std::make_unique<FakeStateMachine>(folder.path() / fmt::format("{}.state", id));
    node.log = opened(node.options, *node.machine);
    ASSERT_TRUE(node.log);
  }
  void start_all() {
    for (auto& [id, node] : nodes)
      if (!node.log) start(id);
  }
  void stop(Number id) { nodes[id].log.reset(); }
  void wipe(Number id) {
    std::filesystem::remove_all(nodes[id].options.directory);
    std::filesystem::remove(folder.path() / fmt::format("{}.state", id));
  }

  Log& log(Number id) { return *nodes[id].log; }
  Number leader() {
    for (auto& [id, node] : nodes)
      if (node.log && node.log->status().role == Role::leader) return id;
    return 0;
  }
  Number wait_for_leader() {
    Number found = 0;
    EXPECT_TRUE(eventually([&] { return (found = leader()) != 0; }));
    return found;
  }
  Number a_follower() {
    const Number leads = wait_for_leader();
    for (auto& [id, node] : nodes)
      if (node.log && id != leads) return id;
    return 0;
  }

  Result<> barrier(Number id, milliseconds timeout = kTimeout) {
    std::promise<Result<>> done;
    log(id).read_barrier(timeout, [&](Result<> how) { done.set_value(std::move(how)); });
    return done.get_future().get();
  }
  Result<> change(Number id, Change what, milliseconds timeout = kTimeout) {
    std::promise<Result<>> done;
    log(id).change(std::move(what), timeout, [&](Result<> how) { done.set_value(std::move(how)); });
    return done.get_future().get();
  }
  Membership membership(Number seen_by, Number of) {
    for (const auto& server : log(seen_by).status().servers)
      if (server.id == of) return server.membership;
    return Membership::observer;
  }

  // All applied commands; a command that was proposed again may be there more than once.
  std::map<std::string, int> commands(Number id) {
    std::map<std::string, int> all;
    for (const auto& [index, command] : nodes[id].machine->commands())
      ++all[command];
    return all;
  }
  // All running nodes have applied the same.
  void expect_agreement() {
    const Number leads = wait_for_leader();
    ASSERT_TRUE(ask(log(leads), "the end " + std::to_string(++ends)).get());
    for (auto& [id, node] : nodes) {
      if (!node.log) continue;
      // A node that has just started refuses at once, if it has heard of no leader for an election timeout.
      Result<> reached;
      const auto is_reached = [&] { return (reached = barrier(id)).has_value(); };
      ASSERT_TRUE(eventually(is_reached)) << "node " << id << ": " << reached.error().message;
      ASSERT_TRUE(node.log->flush());
    }
    for (auto& [id, node] : nodes) {
      if (!node.log) continue;
      EXPECT_EQ(node.machine->commands(), nodes[leads].machine->commands()) << "node " << id;
    }
  }

  std::map<Number, Node> nodes;
  int ends = 0;
};

}  // namespace cc::consensus
