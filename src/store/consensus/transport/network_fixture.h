// Fixture for tests of the network between nodes.
#pragma once

#include <algorithm>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/mutex.h"
#include "base/system/file.h"
#include "base/system/port_fixture.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

using std::chrono::milliseconds;

// A node that records every callback from its network.
class TestNode final : public Network::Receiver {
 public:
  TestNode(NodeId id, std::string address, NetworkOptions options) : options_(std::move(options)) {
    options_.listen_address = address;
    info = {.node_id = id, .address = std::move(address), .command_versions = {.max_supported = 1, .active = 1}};
  }
  ~TestNode() override { stop(); }

  void start() {
    auto listening = make_tcp_network(options_, info, *this);
    ASSERT_TRUE(listening) << listening.error().message;
    network = *std::move(listening);
  }
  void stop() { network.reset(); }
  Peer peer() const { return {info.node_id, info.address}; }
  NodeId id() const { return info.node_id; }
  Network* operator->() { return network.get(); }
  NetworkOptions& options() { return options_; }

  void on_message(NodeId from, std::string message) override {
    update([&]() REQUIRES(mutex) { messages[from].push_back(std::move(message)); });
  }
  void on_partial_message(NodeId from) override {
    update([&]() REQUIRES(mutex) { ++partial_message_counts[from]; });
  }
  void on_hello(const NodeInfo& peer_info) override {
    update([&]() REQUIRES(mutex) {
      hellos.push_back(peer_info);
      ++hello_counts[peer_info.node_id];
    });
  }
  void on_disconnected(NodeId node) override {
    update([&]() REQUIRES(mutex) { ++disconnect_counts[node]; });
  }
  void on_peer_exited(NodeId node) override {
    update([&]() REQUIRES(mutex) { ++exit_counts[node]; });
  }
  void on_rejected_by_peer(const Peer& sender, const Error& error) override {
    update([&]() REQUIRES(mutex) { rejections.emplace_back(sender, error); });
  }

  // Waits for a condition. The limit only ends tests that have failed.
  template <class Condition>
  bool wait_until(Condition condition) {
    MutexLock lock(mutex);
    return changed.wait_for(lock, std::chrono::seconds(60), condition);
  }
  template <class Condition>
  bool wait_with_short_timeout(Condition condition) {
    MutexLock lock(mutex);
    return changed.wait_for(lock, milliseconds(20), condition);
  }
  template <class Function>
  auto with_lock(Function function) {
    const MutexLock lock(mutex);
    // Unlike a direct call, this does not make the analysis prove that the function's `node->mutex` is this mutex.
    return std::invoke(function);
  }
  // Makes `sender` repeat `text` until this node receives it. Returns false after about a minute.
  bool send_until_received(TestNode& sender, const std::string& text) {
    for (int i = 0; i < 6000; ++i) {
      sender->send(id(), text);
      MutexLock lock(mutex);
      if (changed.wait_for(lock, milliseconds(10), [&]() REQUIRES(mutex) { return has_message(sender.id(), text); }))
        return true;
    }
    return false;
  }
  // Like send_until_received(), but resends only after a later short message has arrived, which proves that `text` was
  // lost.
  bool send_large_until_received(TestNode& sender, const std::string& text) {
    for (int attempt = 0; attempt < 100; ++attempt) {
      sender->send(id(), text);
      if (!send_until_received(sender, "after attempt " + std::to_string(attempt))) return false;
      if (with_lock([&]() REQUIRES(mutex) { return has_message(sender.id(), text); })) return true;
    }
    return false;
  }
  // All received messages, except those of are_connected().
  std::vector<std::string> received_messages(NodeId from) {
    return with_lock([&]() REQUIRES(mutex) {
      std::vector<std::string> result = messages[from];
      std::erase(result, "hello");
      return result;
    });
  }
  // Waits for the first rejection.
  std::pair<Peer, Error> wait_for_rejection() {
    if (!wait_until([&]() REQUIRES(mutex) { return !rejections.empty(); }))
      ADD_FAILURE() << "node " << id().text() << " was not refused";
    return with_lock(
        [&]() REQUIRES(mutex) { return rejections.empty() ? std::pair<Peer, Error>{} : rejections.front(); });
  }
  bool has_message(NodeId from, const std::string& text) const REQUIRES(mutex) {
    const auto found = messages.find(from);
    return found != messages.end() && std::ranges::find(found->second, text) != found->second.end();
  }
  Result<> fetch_file(const Peer& from, std::string file_name, const Path& destination) {
    std::promise<Result<>> done;
    network->fetch_file(from, std::move(file_name), destination,
                        [&](Result<> result) { done.set_value(std::move(result)); });
    return done.get_future().get();
  }

  NodeInfo info;
  Mutex mutex;
  CondVar changed;
  std::map<NodeId, std::vector<std::string>> messages GUARDED_BY(mutex);
  std::vector<NodeInfo> hellos GUARDED_BY(mutex);
  std::map<NodeId, int> hello_counts GUARDED_BY(mutex);
  std::map<NodeId, int> disconnect_counts GUARDED_BY(mutex);
  std::map<NodeId, int> exit_counts GUARDED_BY(mutex);
  std::map<NodeId, int> partial_message_counts GUARDED_BY(mutex);
  std::vector<std::pair<Peer, Error>> rejections GUARDED_BY(mutex);

  std::unique_ptr<Network> network;

 private:
  template <class Function>
  void update(Function function) {
    const MutexLock lock(mutex);
    std::invoke(function);
    changed.notify_all();
  }
  NetworkOptions options_;
};

class NetworkFixture : public testing::Test {
 protected:
  NetworkOptions options() const {
    NetworkOptions options;
    options.cluster_secret = "the secret of all nodes of the group";
    options.snapshot_dir = temp_dir.path();
    options.timeout = milliseconds(1000);
    return options;
  }
  std::unique_ptr<TestNode> make_node(NodeId id) { return make_node(id, options()); }
  std::unique_ptr<TestNode> make_node(NodeId id, NetworkOptions options) {
    return std::make_unique<TestNode>(id, reserve_loopback_endpoint(), std::move(options));
  }
  static void connect(TestNode& a, TestNode& b) {
    a->set_peers({a.peer(), b.peer()});
    b->set_peers({a.peer(), b.peer()});
  }
  static void start_and_connect(TestNode& a, TestNode& b) {
    a.start();
    b.start();
    connect(a, b);
  }
  static bool are_connected(TestNode& a, TestNode& b) {
    return a.send_until_received(b, "hello") && b.send_until_received(a, "hello");
  }

  TempDirectory temp_dir;
};

}  // namespace cc::consensus
