// Tests clients that do not know the secret, or intercept a connection.
#include "base/crypto/crypto.h"
#include "base/mutex.h"
#include "store/consensus/transport/network_fixture.h"
#include "store/consensus/transport/proxy_fixture.h"

namespace cc::consensus {
namespace {

using ::testing::HasSubstr;

struct UnauthenticatedTest : NetworkFixture {};

TEST_F(UnauthenticatedTest, DisconnectsOtherProtocolsWithoutAResponse) {
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->start();
  node2->start();
  for (const std::string& words :
       {std::string("GET / HTTP/1.1\r\n\r\n"), std::string(10, '\0'), std::string(1u << 20, 'x'),
        std::string("\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", 11)}) {
    RawTcpClient stranger(node1->peer().address);
    stranger.send(words);
    EXPECT_EQ(stranger.read_until_closed(), "");
  }
  connect(*node1, *node2);
  EXPECT_TRUE(are_connected(*node1, *node2));
}

TEST_F(UnauthenticatedTest, EndsTheHandshakeOfAClientWithAnotherSecret) {
  const auto node1 = make_node(1);
  node1->start();
  const TlsContextPtr guessed = load_tls_context({}, {}, {}, "guessed").value();
  RawTcpClient stranger(node1->peer().address);
  EXPECT_TRUE(stranger.handshake(*guessed, "cc-messages/2"));
  EXPECT_TRUE(node1->with_lock([&]() REQUIRES(node1->mutex) { return node1->hello_counts.empty(); }));
}

TEST_F(UnauthenticatedTest, DisconnectsSilentClientsAfterATimeout) {
  const auto node1 = make_node(1);
  node1->start();
  const TlsContextPtr tls = load_tls_context({}, {}, {}, node1->options().cluster_secret).value();
  RawTcpClient without_proof(node1->peer().address);
  ASSERT_FALSE(without_proof.handshake(*tls, "cc-messages/2"));
  RawTcpClient silent(node1->peer().address), half(node1->peer().address);
  half.send("\x16\x03\x01");
  EXPECT_EQ(silent.read_until_closed(), "");
  EXPECT_EQ(half.read_until_closed(), "");
  EXPECT_EQ(without_proof.read_until_closed(), "");
}

TEST_F(UnauthenticatedTest, KeepsConnectionsOfNodesDuringAFlood) {
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->start();
  node2->start();
  std::list<RawTcpClient> flood;
  for (int i = 0; i < 200; ++i)
    flood.emplace_back(node1->peer().address);
  (*node2)->set_peers({node1->peer()});
  EXPECT_TRUE(node1->send_until_received(*node2, "here"));
  // The first connections are already closed, before their time limit.
  EXPECT_EQ(flood.front().read_until_closed(), "");
}

TEST_F(UnauthenticatedTest, TellsANodeThatItsSecretIsWrong) {
  NetworkOptions other = options();
  other.cluster_secret = "the secret of another group";
  const auto node1 = make_node(1), node2 = make_node(2, other);
  start_and_connect(*node1, *node2);
  for (TestNode* test_node : {node1.get(), node2.get()}) {
    const auto [peer, error] = test_node->wait_for_rejection();
    EXPECT_EQ(peer, test_node == node1.get() ? node2->peer() : node1->peer());
    EXPECT_EQ(error.code, Code::permission_denied);
    EXPECT_THAT(error.message, HasSubstr("raft.secret"));
    EXPECT_TRUE(test_node->with_lock([&]() REQUIRES(test_node->mutex) { return test_node->hello_counts.empty(); }));
  }
}

TEST_F(UnauthenticatedTest, RejectsReplayedMessages) {
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->start();
  node2->start();
  const std::string between = reserve_loopback_endpoint();
  Mutex mutex;  // guards `recorded`
  std::string recorded;
  {
    InterceptingProxy proxy(between, node2->peer().address, [&](bool from_dialer, std::string& bytes) {
      const MutexLock lock(mutex);
      if (from_dialer) recorded += bytes;
      return true;
    });
    (*node1)->set_peers({{2, between}});
    ASSERT_TRUE(node2->send_until_received(*node1, "once"));
    (*node1)->send(node2->id(), "the end");  // nothing follows
    ASSERT_TRUE(node2->wait_until([&]() REQUIRES(node2->mutex) { return node2->has_message(node1->id(), "the end"); }));
    node1->stop();
  }
  node2->with_lock([&]() REQUIRES(node2->mutex) {
    node2->hello_counts.clear();
    node2->messages.clear();
  });
  RawTcpClient stranger(node2->peer().address);
  stranger.send(recorded);
  stranger.read_until_closed();
  EXPECT_TRUE(node2->with_lock(
      [&]() REQUIRES(node2->mutex) { return node2->hello_counts.empty() && node2->messages.empty(); }));
}

// After a modified byte, the node ignores the rest of the connection, and connects again.
TEST_F(UnauthenticatedTest, RejectsAlteredMessages) {
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->start();
  node2->start();
  const std::string between = reserve_loopback_endpoint();
  std::atomic<std::size_t> at = 0, passed = 0;
  InterceptingProxy proxy(between, node2->peer().address, [&](bool from_dialer, std::string& bytes) {
    if (!from_dialer || at == 0) return true;
    const std::size_t begin = passed.fetch_add(bytes.size());
    if (begin <= at && at < begin + bytes.size()) {
      bytes[at - begin] ^= 1;
      at = 0;
    }
    return true;
  });
  (*node1)->set_peers({{2, between}});
  ASSERT_TRUE(node2->send_until_received(*node1, "hello"));
  for (const std::size_t where : {1u, 30u, 77u, 1000u, 70'000u}) {
    const int before = node1->with_lock([&]() REQUIRES(node1->mutex) { return node1->disconnect_counts[2]; });
    passed = 0;
    at = where;
    while (
        !node1->wait_with_short_timeout([&]() REQUIRES(node1->mutex) { return node1->disconnect_counts[2] > before; }))
      (*node1)->send(2, std::string(20'000, 'm'));
    ASSERT_TRUE(node2->send_until_received(*node1, "again " + std::to_string(where)));
  }
  for (const std::string& message : node2->with_lock([&]() REQUIRES(node2->mutex) { return node2->messages[1]; }))
    EXPECT_TRUE(message == std::string(20'000, 'm') || message == "hello" || message.starts_with("again "));
}

TEST_F(UnauthenticatedTest, DropsATruncatedMessage) {
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->start();
  node2->start();
  const std::string between = reserve_loopback_endpoint();
  std::atomic<bool> cut = false;
  InterceptingProxy proxy(between, node2->peer().address, [&](bool from_dialer, std::string& bytes) {
    if (!from_dialer || !cut || bytes.size() < 1000) return true;
    bytes.resize(bytes.size() / 2);
    cut = false;
    return false;
  });
  (*node1)->set_peers({{2, between}});
  ASSERT_TRUE(node2->send_until_received(*node1, "hello"));
  cut = true;
  (*node1)->send(2, std::string(1u << 20, 'm'));
  ASSERT_TRUE(node1->wait_until([&]() REQUIRES(node1->mutex) { return node1->disconnect_counts[2] > 0; }));
  ASSERT_TRUE(node2->send_until_received(*node1, "again"));
  EXPECT_TRUE(std::ranges::all_of(node2->with_lock([&]() REQUIRES(node2->mutex) { return node2->messages[1]; }),
                                  [](const std::string& message) { return message == "hello" || message == "again"; }));
}

TEST_F(UnauthenticatedTest, ReconnectsToANodeThatStoppedReading) {
  NetworkOptions impatient = options();
  impatient.timeout = milliseconds(300);
  const auto node1 = make_node(1, impatient), node2 = make_node(2, impatient);
  node1->start();
  node2->start();
  const std::string between = reserve_loopback_endpoint();
  InterceptingProxy proxy(between, node2->peer().address);
  (*node1)->set_peers({{2, between}});
  ASSERT_TRUE(node2->send_until_received(*node1, "hello"));
  proxy.paused = true;
  for (int i = 0; i < 20; ++i)
    (*node1)->send(2, std::string(1u << 20, 'm'));
  ASSERT_TRUE(node1->wait_until([&]() REQUIRES(node1->mutex) { return node1->disconnect_counts[2] > 0; }));
  proxy.paused = false;
  EXPECT_TRUE(node2->send_until_received(*node1, "again"));
}

}  // namespace
}  // namespace cc::consensus
