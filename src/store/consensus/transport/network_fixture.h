// Fixture for tests of the network between nodes.
#pragma once

#include <algorithm>
#include <condition_variable>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/system/file.h"
#include "base/system/port_fixture.h"
#include "store/consensus/transport/network.h"

namespace cc::consensus {

using std::chrono::milliseconds;

// One node: records all calls of its network.
class TestNode final : public Network::Receiver {
 public:
  TestNode(NodeId id, std::string address, NetworkOptions options) : options_(std::move(options)) {
    options_.listen = address;
    info = {.node = id, .address = std::move(address), .versions = {.known = 1, .used = 1}};
  }
  ~TestNode() override { stop(); }

  void start() {
    auto listening = listen_on_tcp(options_, info, *this);
    ASSERT_TRUE(listening) << listening.error().message;
    network = *std::move(listening);
  }
  void stop() { network.reset(); }
  Peer peer() const { return {info.node, info.address}; }
  NodeId id() const { return info.node; }
  Network* operator->() { return network.get(); }
  NetworkOptions& options() { return options_; }

  void received(NodeId from, std::string message) override {
    change([&] { messages[from].push_back(std::move(message)); });
  }
  void receiving(NodeId from) override {
    change([&] { ++receivings[from]; });
  }
  void hello_received(const NodeInfo& other) override {
    change([&] {
      greetings.push_back(other);
      ++mets[other.node];
    });
  }
  void connection_lost(NodeId node) override {
    change([&] { ++losses[node]; });
  }
  void process_ended(NodeId node) override {
    change([&] { ++ends[node]; });
  }
  void refused(const Peer& by, const Error& why) override {
    change([&] { refusals.emplace_back(by, why); });
  }

  // Waits for a condition. The limit only ends tests that have failed.
  template <class Condition>
  bool until(Condition condition) {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, std::chrono::seconds(60), condition);
  }
  template <class Condition>
  bool until_soon(Condition condition) {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, milliseconds(20), condition);
  }
  template <class Look>
  auto look(Look look) {
    const std::lock_guard lock(mutex);
    return look();
  }
  // Waits for a message with this text, which the other node repeats until then.
  bool hears(TestNode& other, const std::string& text) {
    for (int i = 0; i < 6000; ++i) {
      other->send(id(), text);
      std::unique_lock lock(mutex);
      if (changed.wait_for(lock, milliseconds(10), [&] { return has(other.id(), text); })) return true;
    }
    return false;
  }
  // The same for a large text. It is only repeated if it was lost: a short message that was sent later has arrived.
  bool hears_large(TestNode& other, const std::string& text) {
    for (int attempt = 0; attempt < 100; ++attempt) {
      other->send(id(), text);
      if (!hears(other, "after attempt " + std::to_string(attempt))) return false;
      if (look([&] { return has(other.id(), text); })) return true;
    }
    return false;
  }
  // All received messages, except those of connected().
  std::vector<std::string> heard(NodeId from) {
    return look([&] {
      std::vector<std::string> all = messages[from];
      std::erase(all, "hello");
      return all;
    });
  }
  // Waits for the first refusal.
  std::pair<Peer, Error> refusal() {
    if (!until([&] { return !refusals.empty(); })) ADD_FAILURE() << "node " << id().text() << " was not refused";
    return look([&] { return refusals.empty() ? std::pair<Peer, Error>{} : refusals.front(); });
  }
  bool has(NodeId from, const std::string& text) const {  // mutex is held
    const auto found = messages.find(from);
    return found != messages.end() && std::ranges::find(found->second, text) != found->second.end();
  }
  Result<> fetch(const Peer& from, std::string name, const Path& into) {
    std::promise<Result<>> done;
    network->fetch(from, std::move(name), into, [&](Result<> how) { done.set_value(std::move(how)); });
    return done.get_future().get();
  }

  NodeInfo info;
  std::mutex mutex;
  std::condition_variable changed;
  // guarded by mutex:
  std::map<NodeId, std::vector<std::string>> messages;
  std::vector<NodeInfo> greetings;
  std::map<NodeId, int> mets, losses, ends, receivings;
  std::vector<std::pair<Peer, Error>> refusals;

  std::unique_ptr<Network> network;

 private:
  template <class Change>
  void change(Change how) {
    const std::lock_guard lock(mutex);
    how();
    changed.notify_all();
  }
  NetworkOptions options_;
};

class NetworkFixture : public testing::Test {
 protected:
  NetworkOptions options() const {
    NetworkOptions options;
    options.secret = "the secret of all nodes of the group";
    options.files = folder.path();
    options.timeout = milliseconds(1000);
    return options;
  }
  std::unique_ptr<TestNode> node(NodeId id) { return node(id, options()); }
  std::unique_ptr<TestNode> node(NodeId id, NetworkOptions options) {
    return std::make_unique<TestNode>(id, free_address(), std::move(options));
  }
  static void connect(TestNode& a, TestNode& b) {
    a->connect_to({a.peer(), b.peer()});
    b->connect_to({a.peer(), b.peer()});
  }
  static void start_and_connect(TestNode& a, TestNode& b) {
    a.start();
    b.start();
    connect(a, b);
  }
  static bool connected(TestNode& a, TestNode& b) { return a.hears(b, "hello") && b.hears(a, "hello"); }

  TempDirectory folder;
};

}  // namespace cc::consensus
