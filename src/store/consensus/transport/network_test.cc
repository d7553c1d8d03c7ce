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
  const auto one = node(1), two = node(2);
  start_and_connect(*one, *two);
  ASSERT_TRUE(connected(*one, *two));
  std::vector<std::string> sent;
  for (int i = 0; i < 20'000; ++i)
    sent.push_back("message " + std::to_string(i));
  one->look([&] { one->messages.clear(); });
  two->look([&] { two->messages.clear(); });
  for (const std::string& message : sent) {
    (*one)->send(2, message);
    (*two)->send(1, message);
  }
  ASSERT_TRUE(two->until([&] { return two->has(1, sent.back()); }));
  ASSERT_TRUE(one->until([&] { return one->has(2, sent.back()); }));
  EXPECT_THAT(two->heard(1), ElementsAreArray(sent));
  EXPECT_THAT(one->heard(2), ElementsAreArray(sent));
}

TEST_F(NetworkTest, DeliversMessagesOfAnySize) {
  const auto one = node(1), two = node(2);
  start_and_connect(*one, *two);
  ASSERT_TRUE(connected(*one, *two));
  two->look([&] { two->messages.clear(); });
  std::vector<std::string> sent;
  for (const std::size_t size :
       {0u, 1u, 4u, 5u, 65530u, 65531u, 65532u, 65535u, 65536u, 65537u, 10u << 20, 131072u, 262144u, 10u << 20, 7u}) {
    sent.push_back(random_bytes(size));
  }
  for (const std::string& message : sent)
    (*one)->send(2, message);
  ASSERT_TRUE(two->until([&] { return two->has(1, sent.back()); }));
  EXPECT_TRUE(two->heard(1) == sent);
}

TEST_F(NetworkTest, DoesNotReportShortMessagesAsArriving) {
  const auto one = node(1), two = node(2);
  start_and_connect(*one, *two);
  ASSERT_TRUE(connected(*one, *two));
  ASSERT_TRUE(two->hears(*one, "short"));
  EXPECT_TRUE(two->look([&] { return two->receivings.empty(); }));
}

// The proxy reads so slowly that it accepts nothing for longer than the timeout.
TEST_F(NetworkTest, ReportsALongMessageWhileItArrivesOverAThinLink) {
  constexpr int kReports = 16;
  const auto one = node(1), two = node(2);
  one->start();
  two->start();
  std::atomic<bool> thin = false;
  const std::string between = free_address();
  const Proxy proxy(between, two->peer().address, [&](bool from_dialer, std::string&) {
    if (thin && from_dialer) std::this_thread::sleep_for(milliseconds(100));
    return true;
  });
  (*one)->connect_to({{2, between}});
  ASSERT_TRUE(two->hears(*one, "hello"));
  const std::string message(64u << 20, 'm');
  const Mono began = mono_now();
  thin = true;
  (*one)->send(2, message);
  (*one)->send(2, "behind it");
  ASSERT_TRUE(two->until([&] { return two->receivings[1] >= kReports; }));
  EXPECT_GE(mono_now() - began, kReports * options().timeout / 8) << "at most eight reports within the timeout";
  thin = false;
  ASSERT_TRUE(two->until([&] { return two->has(1, "behind it"); }));
  EXPECT_TRUE(two->look([&] { return two->has(1, message); }));
  EXPECT_EQ(one->look([&] { return one->losses[2]; }), 0);
}

TEST_F(NetworkTest, KeepsTheOrderOfEachThread) {
  const auto one = node(1), two = node(2);
  start_and_connect(*one, *two);
  ASSERT_TRUE(connected(*one, *two));
  constexpr int kThreads = 4, kEach = 2000;
  {
    std::vector<std::jthread> threads;
    for (int thread = 0; thread < kThreads; ++thread) {
      threads.emplace_back([&, thread] {
        for (int i = 0; i < kEach; ++i)
          (*one)->send(2, std::to_string(thread) + " " + std::to_string(i));
      });
    }
  }
  for (int thread = 0; thread < kThreads; ++thread) {
    ASSERT_TRUE(two->until([&] { return two->has(1, std::to_string(thread) + " " + std::to_string(kEach - 1)); }));
    std::vector<std::string> expected, came;
    for (int i = 0; i < kEach; ++i)
      expected.push_back(std::to_string(thread) + " " + std::to_string(i));
    std::ranges::copy_if(two->heard(1), std::back_inserter(came),
                         [&](const std::string& message) { return message.starts_with(std::to_string(thread) + " "); });
    EXPECT_THAT(came, ElementsAreArray(expected));
  }
}

TEST_F(NetworkTest, ConnectsThreeNodes) {
  std::vector<std::unique_ptr<TestNode>> nodes;
  std::vector<Peer> peers;
  for (const int id : {1, 2, 3}) {
    nodes.push_back(node(id));
    peers.push_back(nodes.back()->peer());
  }
  for (const auto& each : nodes) {
    each->start();
    (*each)->connect_to(peers);
  }
  for (const auto& a : nodes) {
    for (const auto& b : nodes) {
      if (a != b) EXPECT_TRUE(a->hears(*b, "hello"));
    }
  }
}

TEST_F(NetworkTest, SendsToANodeThatConnectedItself) {
  const auto one = node(1), two = node(2);
  one->start();
  two->start();
  (*one)->connect_to({two->peer()});
  EXPECT_TRUE(one->hears(*two, "back"));
  EXPECT_TRUE(two->hears(*one, "forth"));
}

TEST_F(NetworkTest, DisconnectsRemovedNodes) {
  const auto one = node(1), two = node(2);
  start_and_connect(*one, *two);
  ASSERT_TRUE(connected(*one, *two));
  (*one)->connect_to({});
  ASSERT_TRUE(one->hears(*two, "still there"));  // it needs a connection
  ASSERT_TRUE(two->hears(*one, "so it is answered"));
  (*two)->connect_to({});
  EXPECT_TRUE(one->until([&] { return one->losses[2] > 0; }));
  EXPECT_TRUE(two->until([&] { return two->losses[1] > 0; }));
}

TEST_F(NetworkTest, DropsMessagesToUnknownNodes) {
  const auto one = node(1), two = node(2);
  one->start();
  (*one)->send(2, "unknown node");
  (*one)->connect_to({two->peer()});
  (*one)->send(2, "nor now");
  two->start();
  ASSERT_TRUE(two->hears(*one, "at last"));
  EXPECT_EQ(two->heard(1).front(), "at last");
}

TEST_F(NetworkTest, ReconnectsToARestartedNode) {
  const auto one = node(1), two = node(2);
  start_and_connect(*one, *two);
  ASSERT_TRUE(connected(*one, *two));
  for (int i = 1; i <= 3; ++i) {
    two->stop();
    ASSERT_TRUE(one->until([&] { return one->losses[2] >= i; }));
    two->look([&] { two->messages.clear(); });
    one->look([&] { one->messages.clear(); });
    two->start();
    (*two)->connect_to({one->peer()});
    ASSERT_TRUE(connected(*one, *two));
  }
  EXPECT_TRUE(one->look([&] { return one->refusals.empty(); }));
  EXPECT_TRUE(two->look([&] { return two->refusals.empty(); }));
}

// With this long timeout, only a refused connection is reported in time.
TEST_F(NetworkTest, ReportsAnEndedNodeWhenConnectionsCloseAndNewOnesAreRefused) {
  NetworkOptions patient = options();
  patient.timeout = std::chrono::minutes(10);
  const auto one = node(1, patient), two = node(2, patient);
  start_and_connect(*one, *two);
  ASSERT_TRUE(connected(*one, *two));
  two->stop();
  EXPECT_TRUE(one->until([&] { return one->ends[2] > 0; }));
  two->start();
  (*two)->connect_to({one->peer()});
  two->look([&] { two->messages.clear(); });
  one->look([&] { one->messages.clear(); });
  ASSERT_TRUE(connected(*one, *two));
  EXPECT_EQ(one->look([&] { return one->ends[2]; }), 1) << "once";
}

TEST_F(NetworkTest, DoesNotReportANodeThatReconnectsImmediately) {
  NetworkOptions patient = options();
  patient.timeout = std::chrono::minutes(10);
  const auto one = node(1, patient), two = node(2, patient);
  std::atomic<bool> cut_one = false, cut_two = false;
  const std::string to_one = free_address(), to_two = free_address();
  one->start();
  two->start();
  const Proxy first(to_one, one->peer().address, [&](bool, std::string&) { return !cut_one.exchange(false); });
  const Proxy second(to_two, two->peer().address, [&](bool, std::string&) { return !cut_two.exchange(false); });
  (*one)->connect_to({{2, to_two}});
  (*two)->connect_to({{1, to_one}});
  ASSERT_TRUE(connected(*one, *two));
  cut_one = cut_two = true;
  (*one)->send(2, "the last message");
  (*two)->send(1, "the last message");
  ASSERT_TRUE(one->until([&] { return one->losses[2] > 0; }));
  ASSERT_TRUE(two->until([&] { return two->losses[1] > 0; }));
  ASSERT_TRUE(one->hears(*two, "again"));
  ASSERT_TRUE(two->hears(*one, "again"));
  EXPECT_EQ(one->look([&] { return one->ends[2]; }), 0);
  EXPECT_EQ(two->look([&] { return two->ends[1]; }), 0);
}

// Between distant nodes, a handshake takes several round trips.
TEST_F(NetworkTest, FinishesASlowHandshakeWhenTheOtherNodeConnects) {
  NetworkOptions patient = options();
  patient.timeout = std::chrono::minutes(10);
  const auto one = node(1, patient), two = node(2, patient);
  std::atomic<int> handshakes = 0;
  const std::string to_two = free_address();
  one->start();
  two->start();
  const Proxy slow(to_two, two->peer().address, [&](bool from_dialer, std::string& bytes) {
    const bool is_client_hello = from_dialer && bytes.starts_with("\x16\x03\x01");
    if (is_client_hello && ++handshakes == 1) {
      std::this_thread::sleep_for(milliseconds(150));  // longer than an attempt may take to connect
      (*two)->connect_to({one->peer()});
      one->until([&] { return one->mets[2] > 0; });
    }
    return true;
  });
  (*one)->connect_to({{2, to_two}});
  ASSERT_TRUE(connected(*one, *two));
  EXPECT_EQ(handshakes, 1);
}

TEST_F(NetworkTest, ReachesAMovedNodeAtItsNewAddress) {
  const auto one = node(1), two = node(2), moved = std::make_unique<TestNode>(2, free_address(), options());
  one->start();
  two->start();
  (*one)->connect_to({two->peer()});
  ASSERT_TRUE(two->hears(*one, "here"));
  two->stop();
  moved->start();
  (*one)->connect_to({moved->peer()});
  EXPECT_TRUE(moved->hears(*one, "there"));
}

TEST_F(NetworkTest, SendsChangedNodeInformation) {
  const auto one = node(1), two = node(2);
  start_and_connect(*one, *two);
  ASSERT_TRUE(connected(*one, *two));
  one->info.group = "a group";
  one->info.formed = true;
  one->info.versions.known = 7;
  (*one)->set_info(one->info);
  ASSERT_TRUE(two->until([&] {
    return std::ranges::any_of(two->greetings, [](const NodeInfo& info) { return info.group == "a group"; });
  }));
  const NodeInfo heard = two->look([&] { return two->greetings.back(); });
  EXPECT_EQ(heard.node, 1);
  EXPECT_EQ(heard.address, one->info.address);
  EXPECT_TRUE(heard.formed);
  EXPECT_EQ(heard.versions, one->info.versions);
}

TEST_F(NetworkTest, ResolvesHostNames) {
  const auto one = node(1), two = node(2);
  one->start();
  two->start();
  const std::string port = two->peer().address.substr(two->peer().address.find(':'));
  (*one)->connect_to({{2, "localhost" + port}});
  EXPECT_TRUE(two->hears(*one, "hello"));
}

TEST_F(NetworkTest, RejectsAnUnusableAddressImmediately) {
  const auto one = node(1);
  one->start();
  NetworkOptions taken = options();
  for (const auto& [listen, remedy] : std::map<std::string, std::string>{
           {one->peer().address, "raft_choose_other_port"}, {"192.0.2.1:7848", "raft_use_local_address"}}) {
    taken.listen = listen;
    const auto refused = listen_on_tcp(taken, {}, *one);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::unavailable);
    EXPECT_THAT(refused.error(), HasReason(remedy));
  }
  taken.listen = "nowhere";
  EXPECT_EQ(listen_on_tcp(taken, {}, *one).error().code, Code::invalid_argument);
  taken = options();
  taken.secret.clear();
  EXPECT_EQ(listen_on_tcp(taken, {}, *one).error().code, Code::invalid_argument);
}

TEST_F(NetworkTest, CanShutDownAtAnyTime) {
  const auto one = node(1);
  one->start();
  (*one)->connect_to({{2, "127.0.0.1:1"}, {3, "192.0.2.1:7848"}, {4, "no address"}});
  for (int i = 0; i < 20; ++i) {
    const auto two = node(2);
    two->start();
    (*two)->connect_to({one->peer(), {3, "192.0.2.1:7848"}});
    (*two)->send(1, std::string(1u << 20, 'x'));
    if (i % 2 == 0) EXPECT_TRUE(two->until([&] { return two->mets[1] > 0; }));
    for (int j = 0; j < i; ++j)
      (*two)->send(1, std::string(1u << 20, 'x'));
    std::atomic<int> notified = 0;
    (*two)->fetch(one->peer(), "1", folder.path() / "into", [&](Result<> how) {
      EXPECT_FALSE(how);
      ++notified;
    });
    two->stop();
    EXPECT_EQ(notified, 1);
  }
}

}  // namespace
}  // namespace cc::consensus
