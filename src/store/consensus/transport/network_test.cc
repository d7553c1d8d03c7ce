#include "store/consensus/transport/network.h"

#include <atomic>
#include <thread>

#include "base/crypto/crypto.h"
#include "base/test_errors.h"
#include "store/consensus/transport/network_fixture.h"
#include "store/consensus/transport/proxy_fixture.h"

namespace cc::consensus {
namespace {

using ::testing::ElementsAreArray;

using NetworkTest = NetworkFixture;

TEST_F(NetworkTest, DeliversMessagesInOrder) {
  const auto node1 = make_node(1), node2 = make_node(2);
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  std::vector<std::string> sent;
  for (int i = 0; i < 20'000; ++i)
    sent.push_back("message " + std::to_string(i));
  node1->with_lock([&]() REQUIRES(node1->mutex) { node1->messages.clear(); });
  node2->with_lock([&]() REQUIRES(node2->mutex) { node2->messages.clear(); });
  for (const std::string& message : sent) {
    (*node1)->send(2, message);
    (*node2)->send(1, message);
  }
  ASSERT_TRUE(node2->wait_until([&]() REQUIRES(node2->mutex) { return node2->has_message(1, sent.back()); }));
  ASSERT_TRUE(node1->wait_until([&]() REQUIRES(node1->mutex) { return node1->has_message(2, sent.back()); }));
  EXPECT_THAT(node2->received_messages(1), ElementsAreArray(sent));
  EXPECT_THAT(node1->received_messages(2), ElementsAreArray(sent));
}

TEST_F(NetworkTest, DeliversMessagesOfAnySize) {
  const auto node1 = make_node(1), node2 = make_node(2);
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  node2->with_lock([&]() REQUIRES(node2->mutex) { node2->messages.clear(); });
  std::vector<std::string> sent;
  for (const std::size_t size :
       {0u, 1u, 4u, 5u, 65530u, 65531u, 65532u, 65535u, 65536u, 65537u, 10u << 20, 131072u, 262144u, 10u << 20, 7u}) {
    sent.push_back(random_bytes(size));
  }
  for (const std::string& message : sent)
    (*node1)->send(2, message);
  ASSERT_TRUE(node2->wait_until([&]() REQUIRES(node2->mutex) { return node2->has_message(1, sent.back()); }));
  EXPECT_TRUE(node2->received_messages(1) == sent);
}

TEST_F(NetworkTest, DoesNotReportShortMessagesAsArriving) {
  const auto node1 = make_node(1), node2 = make_node(2);
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  ASSERT_TRUE(node2->send_until_received(*node1, "short"));
  EXPECT_TRUE(node2->with_lock([&]() REQUIRES(node2->mutex) { return node2->partial_message_counts.empty(); }));
}

// The proxy reads so slowly that it accepts nothing for longer than the timeout.
TEST_F(NetworkTest, ReportsALongMessageWhileItArrivesOverAThinLink) {
  constexpr int kReports = 16;
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->start();
  node2->start();
  std::atomic<bool> thin = false;
  const std::string between = reserve_loopback_endpoint();
  const InterceptingProxy proxy(between, node2->peer().address, [&](bool from_dialer, std::string&) {
    if (thin && from_dialer) std::this_thread::sleep_for(milliseconds(100));
    return true;
  });
  (*node1)->set_peers({{2, between}});
  ASSERT_TRUE(node2->send_until_received(*node1, "hello"));
  const std::string message(64u << 20, 'm');
  const SteadyTime started_at = steady_now();
  thin = true;
  (*node1)->send(2, message);
  (*node1)->send(2, "behind it");
  ASSERT_TRUE(node2->wait_until([&]() REQUIRES(node2->mutex) { return node2->partial_message_counts[1] >= kReports; }));
  EXPECT_GE(steady_now() - started_at, kReports * options().timeout / 8) << "at most eight reports within the timeout";
  thin = false;
  ASSERT_TRUE(node2->wait_until([&]() REQUIRES(node2->mutex) { return node2->has_message(1, "behind it"); }));
  EXPECT_TRUE(node2->with_lock([&]() REQUIRES(node2->mutex) { return node2->has_message(1, message); }));
  EXPECT_EQ(node1->with_lock([&]() REQUIRES(node1->mutex) { return node1->disconnect_counts[2]; }), 0);
}

TEST_F(NetworkTest, KeepsTheOrderOfEachThread) {
  const auto node1 = make_node(1), node2 = make_node(2);
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  constexpr int kThreads = 4, kMessagesPerThread = 2000;
  {
    std::vector<std::jthread> threads;
    for (int thread = 0; thread < kThreads; ++thread) {
      threads.emplace_back([&, thread] {
        for (int i = 0; i < kMessagesPerThread; ++i)
          (*node1)->send(2, std::to_string(thread) + " " + std::to_string(i));
      });
    }
  }
  for (int thread = 0; thread < kThreads; ++thread) {
    ASSERT_TRUE(node2->wait_until([&]() REQUIRES(node2->mutex) {
      return node2->has_message(1, std::to_string(thread) + " " + std::to_string(kMessagesPerThread - 1));
    }));
    std::vector<std::string> expected, came;
    for (int i = 0; i < kMessagesPerThread; ++i)
      expected.push_back(std::to_string(thread) + " " + std::to_string(i));
    std::ranges::copy_if(node2->received_messages(1), std::back_inserter(came),
                         [&](const std::string& message) { return message.starts_with(std::to_string(thread) + " "); });
    EXPECT_THAT(came, ElementsAreArray(expected));
  }
}

TEST_F(NetworkTest, ConnectsThreeNodes) {
  std::vector<std::unique_ptr<TestNode>> nodes;
  std::vector<Peer> peers;
  for (const int id : {1, 2, 3}) {
    nodes.push_back(make_node(id));
    peers.push_back(nodes.back()->peer());
  }
  for (const auto& test_node : nodes) {
    test_node->start();
    (*test_node)->set_peers(peers);
  }
  for (const auto& a : nodes) {
    for (const auto& b : nodes) {
      if (a != b) EXPECT_TRUE(a->send_until_received(*b, "hello"));
    }
  }
}

TEST_F(NetworkTest, SendsToANodeThatConnectedItself) {
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->start();
  node2->start();
  (*node1)->set_peers({node2->peer()});
  EXPECT_TRUE(node1->send_until_received(*node2, "back"));
  EXPECT_TRUE(node2->send_until_received(*node1, "forth"));
}

TEST_F(NetworkTest, DisconnectsRemovedNodes) {
  const auto node1 = make_node(1), node2 = make_node(2);
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  (*node1)->set_peers({});
  ASSERT_TRUE(node1->send_until_received(*node2, "still there"));  // it needs a connection
  ASSERT_TRUE(node2->send_until_received(*node1, "so it is answered"));
  (*node2)->set_peers({});
  EXPECT_TRUE(node1->wait_until([&]() REQUIRES(node1->mutex) { return node1->disconnect_counts[2] > 0; }));
  EXPECT_TRUE(node2->wait_until([&]() REQUIRES(node2->mutex) { return node2->disconnect_counts[1] > 0; }));
}

TEST_F(NetworkTest, DropsMessagesToUnknownNodes) {
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->start();
  (*node1)->send(2, "unknown node");
  (*node1)->set_peers({node2->peer()});
  (*node1)->send(2, "nor now");
  node2->start();
  ASSERT_TRUE(node2->send_until_received(*node1, "at last"));
  EXPECT_EQ(node2->received_messages(1).front(), "at last");
}

TEST_F(NetworkTest, ReconnectsToARestartedNode) {
  const auto node1 = make_node(1), node2 = make_node(2);
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  for (int i = 1; i <= 3; ++i) {
    node2->stop();
    ASSERT_TRUE(node1->wait_until([&]() REQUIRES(node1->mutex) { return node1->disconnect_counts[2] >= i; }));
    node2->with_lock([&]() REQUIRES(node2->mutex) { node2->messages.clear(); });
    node1->with_lock([&]() REQUIRES(node1->mutex) { node1->messages.clear(); });
    node2->start();
    (*node2)->set_peers({node1->peer()});
    ASSERT_TRUE(are_connected(*node1, *node2));
  }
  EXPECT_TRUE(node1->with_lock([&]() REQUIRES(node1->mutex) { return node1->rejections.empty(); }));
  EXPECT_TRUE(node2->with_lock([&]() REQUIRES(node2->mutex) { return node2->rejections.empty(); }));
}

// With this long timeout, only a refused connection is reported in time.
TEST_F(NetworkTest, ReportsAnEndedNodeWhenConnectionsCloseAndNewOnesAreRefused) {
  NetworkOptions patient = options();
  patient.timeout = std::chrono::minutes(10);
  const auto node1 = make_node(1, patient), node2 = make_node(2, patient);
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  node2->stop();
  EXPECT_TRUE(node1->wait_until([&]() REQUIRES(node1->mutex) { return node1->exit_counts[2] > 0; }));
  node2->start();
  (*node2)->set_peers({node1->peer()});
  node2->with_lock([&]() REQUIRES(node2->mutex) { node2->messages.clear(); });
  node1->with_lock([&]() REQUIRES(node1->mutex) { node1->messages.clear(); });
  ASSERT_TRUE(are_connected(*node1, *node2));
  EXPECT_EQ(node1->with_lock([&]() REQUIRES(node1->mutex) { return node1->exit_counts[2]; }), 1) << "once";
}

TEST_F(NetworkTest, DoesNotReportANodeThatReconnectsImmediately) {
  NetworkOptions patient = options();
  patient.timeout = std::chrono::minutes(10);
  const auto node1 = make_node(1, patient), node2 = make_node(2, patient);
  std::atomic<bool> cut_one = false, cut_two = false;
  const std::string to_one = reserve_loopback_endpoint(), to_two = reserve_loopback_endpoint();
  node1->start();
  node2->start();
  const InterceptingProxy first(to_one, node1->peer().address,
                                [&](bool, std::string&) { return !cut_one.exchange(false); });
  const InterceptingProxy second(to_two, node2->peer().address,
                                 [&](bool, std::string&) { return !cut_two.exchange(false); });
  (*node1)->set_peers({{2, to_two}});
  (*node2)->set_peers({{1, to_one}});
  ASSERT_TRUE(are_connected(*node1, *node2));
  cut_one = cut_two = true;
  (*node1)->send(2, "the last message");
  (*node2)->send(1, "the last message");
  ASSERT_TRUE(node1->wait_until([&]() REQUIRES(node1->mutex) { return node1->disconnect_counts[2] > 0; }));
  ASSERT_TRUE(node2->wait_until([&]() REQUIRES(node2->mutex) { return node2->disconnect_counts[1] > 0; }));
  ASSERT_TRUE(node1->send_until_received(*node2, "again"));
  ASSERT_TRUE(node2->send_until_received(*node1, "again"));
  EXPECT_EQ(node1->with_lock([&]() REQUIRES(node1->mutex) { return node1->exit_counts[2]; }), 0);
  EXPECT_EQ(node2->with_lock([&]() REQUIRES(node2->mutex) { return node2->exit_counts[1]; }), 0);
}

// Between distant nodes, a handshake takes several round trips.
TEST_F(NetworkTest, FinishesASlowHandshakeWhenTheOtherNodeConnects) {
  NetworkOptions patient = options();
  patient.timeout = std::chrono::minutes(10);
  const auto node1 = make_node(1, patient), node2 = make_node(2, patient);
  std::atomic<int> handshakes = 0;
  const std::string to_two = reserve_loopback_endpoint();
  node1->start();
  node2->start();
  const InterceptingProxy slow(to_two, node2->peer().address, [&](bool from_dialer, std::string& bytes) {
    const bool is_client_hello = from_dialer && bytes.starts_with("\x16\x03\x01");
    if (is_client_hello && ++handshakes == 1) {
      std::this_thread::sleep_for(milliseconds(150));  // longer than an attempt may take to connect
      (*node2)->set_peers({node1->peer()});
      node1->wait_until([&]() REQUIRES(node1->mutex) { return node1->hello_counts[2] > 0; });
    }
    return true;
  });
  (*node1)->set_peers({{2, to_two}});
  ASSERT_TRUE(are_connected(*node1, *node2));
  EXPECT_EQ(handshakes, 1);
}

TEST_F(NetworkTest, ReachesAMovedNodeAtItsNewAddress) {
  const auto node1 = make_node(1), node2 = make_node(2),
             moved = std::make_unique<TestNode>(2, reserve_loopback_endpoint(), options());
  node1->start();
  node2->start();
  (*node1)->set_peers({node2->peer()});
  ASSERT_TRUE(node2->send_until_received(*node1, "here"));
  node2->stop();
  moved->start();
  (*node1)->set_peers({moved->peer()});
  EXPECT_TRUE(moved->send_until_received(*node1, "there"));
}

TEST_F(NetworkTest, SendsChangedNodeInformation) {
  const auto node1 = make_node(1), node2 = make_node(2);
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  node1->info.cluster_id = "a group";
  node1->info.bootstrapped = true;
  node1->info.command_versions.max_supported = 7;
  (*node1)->set_local_info(node1->info);
  ASSERT_TRUE(node2->wait_until([&]() REQUIRES(node2->mutex) {
    return std::ranges::any_of(node2->hellos, [](const NodeInfo& info) { return info.cluster_id == "a group"; });
  }));
  const NodeInfo last_hello = node2->with_lock([&]() REQUIRES(node2->mutex) { return node2->hellos.back(); });
  EXPECT_EQ(last_hello.node_id, 1);
  EXPECT_EQ(last_hello.address, node1->info.address);
  EXPECT_TRUE(last_hello.bootstrapped);
  EXPECT_EQ(last_hello.command_versions, node1->info.command_versions);
}

TEST_F(NetworkTest, ResolvesHostNames) {
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->start();
  node2->start();
  const std::string port = node2->peer().address.substr(node2->peer().address.find(':'));
  (*node1)->set_peers({{2, "localhost" + port}});
  EXPECT_TRUE(node2->send_until_received(*node1, "hello"));
}

TEST_F(NetworkTest, RejectsAnUnusableAddressImmediately) {
  const auto node1 = make_node(1);
  node1->start();
  NetworkOptions taken = options();
  for (const auto& [listen, remedy] : std::map<std::string, std::string>{
           {node1->peer().address, "raft_choose_other_port"}, {"192.0.2.1:7848", "raft_use_local_address"}}) {
    taken.listen_address = listen;
    const auto rejected = make_tcp_network(taken, {}, *node1);
    ASSERT_FALSE(rejected);
    EXPECT_EQ(rejected.error().code, Code::unavailable);
    EXPECT_THAT(rejected.error(), HasReason(remedy));
  }
  taken.listen_address = "nowhere";
  EXPECT_EQ(make_tcp_network(taken, {}, *node1).error().code, Code::invalid_argument);
  taken = options();
  taken.cluster_secret.clear();
  EXPECT_EQ(make_tcp_network(taken, {}, *node1).error().code, Code::invalid_argument);
}

TEST_F(NetworkTest, CanShutDownAtAnyTime) {
  const auto node1 = make_node(1);
  node1->start();
  (*node1)->set_peers({{2, "127.0.0.1:1"}, {3, "192.0.2.1:7848"}, {4, "no address"}});
  for (int i = 0; i < 20; ++i) {
    const auto node2 = make_node(2);
    node2->start();
    (*node2)->set_peers({node1->peer(), {3, "192.0.2.1:7848"}});
    (*node2)->send(1, std::string(1u << 20, 'x'));
    if (i % 2 == 0) EXPECT_TRUE(node2->wait_until([&]() REQUIRES(node2->mutex) { return node2->hello_counts[1] > 0; }));
    for (int j = 0; j < i; ++j)
      (*node2)->send(1, std::string(1u << 20, 'x'));
    std::atomic<int> notified = 0;
    (*node2)->fetch_file(node1->peer(), "1", temp_dir.path() / "into", [&](Result<> result) {
      EXPECT_FALSE(result);
      ++notified;
    });
    node2->stop();
    EXPECT_EQ(notified, 1);
  }
}

}  // namespace
}  // namespace cc::consensus
