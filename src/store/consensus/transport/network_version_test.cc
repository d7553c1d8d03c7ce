// Tests nodes with different versions of the protocol or of the commands.
#include <boost/asio/write.hpp>

#include "base/test_errors.h"
#include "store/consensus/transport/framing.h"
#include "store/consensus/transport/network_fixture.h"
#include "store/consensus/transport/proxy_fixture.h"

namespace cc::consensus {
namespace {

struct VersionTest : NetworkFixture {
  std::unique_ptr<TestNode> make_versioned_node(int id, StateMachine::CommandVersions versions) {
    auto result = make_node(id);
    result->info.command_versions = versions;
    return result;
  }
};

// Versions of commands can be compared only within one version of the protocol.
TEST_F(VersionTest, RejectsADialerWithAnotherProtocol) {
  const auto node1 = make_node(1);
  node1->start();
  const std::string secret = node1->options().cluster_secret;
  const TlsContextPtr tls = load_tls_context({}, {}, {}, secret).value();
  const auto gets_response = [&](std::string_view protocol) {
    RawTcpClient other(node1->peer().address);
    if (other.handshake(*tls, protocol)) return false;
    std::string sent = compute_auth_proof(other.tls().native_handle(), secret, ConnectionSide::dialer);
    const Hello hello{.node_info = {.node_id = 2, .command_versions = {.max_supported = 10, .active = 1}},
                      .incarnation_id = "other"};
    append_record(RecordType::hello, encode(hello), sent);
    boost::system::error_code error;
    asio::write(other.tls(), asio::buffer(sent), error);
    char response = 0;
    return other.tls().read_some(asio::buffer(&response, 1), error) == 1;
  };
  for (const std::string_view protocol : {"cc-messages", "cc-file", "cc-messages/1", "cc-file/1", "cc-messages/3", ""})
    EXPECT_FALSE(gets_response(protocol)) << protocol;
  EXPECT_TRUE(node1->with_lock([&]() REQUIRES(node1->mutex) { return node1->hello_counts.empty(); }));
  EXPECT_TRUE(gets_response("cc-messages/2"));
}

TEST_F(VersionTest, IgnoresARecordOfALaterRelease) {
  const auto node1 = make_node(1);
  node1->start();
  const std::string secret = node1->options().cluster_secret;
  const TlsContextPtr tls = load_tls_context({}, {}, {}, secret).value();
  RawTcpClient other(node1->peer().address);
  ASSERT_FALSE(other.handshake(*tls, "cc-messages/2"));
  std::string sent = compute_auth_proof(other.tls().native_handle(), secret, ConnectionSide::dialer);
  append_record(RecordType::hello,
                encode(Hello{.node_info = {.node_id = 2, .command_versions = {.max_supported = 1, .active = 1}}}),
                sent);
  append_record(static_cast<RecordType>(200), "unknown", sent);
  append_record(RecordType::message, "known", sent);
  asio::write(other.tls(), asio::buffer(sent));
  EXPECT_TRUE(node1->wait_until([&]() REQUIRES(node1->mutex) { return node1->has_message(2, "known"); }));
}

TEST_F(VersionTest, ReportsAnAcceptorWithAnotherProtocol) {
  const TlsContextPtr tls = load_tls_context({}, {}, {}, options().cluster_secret).value();
  SSL_CTX_set_alpn_select_cb(
      tls->native_handle(),
      [](SSL*, const unsigned char**, unsigned char*, const unsigned char*, unsigned, void*) {
        return SSL_TLSEXT_ERR_ALERT_FATAL;
      },
      nullptr);
  const std::string address = reserve_loopback_endpoint();
  const HostAndPort at = parse_host_and_port(address).value();
  asio::io_context io;
  asio::ip::tcp::acceptor acceptor(io, {asio::ip::make_address(at.host), at.port});
  const auto node1 = make_node(1);
  node1->start();
  (*node1)->set_peers({{2, address}});
  asio::ssl::stream<asio::ip::tcp::socket> other(acceptor.accept(), *tls);
  boost::system::error_code ignored;
  other.handshake(asio::ssl::stream_base::server, ignored);
  const Error error = node1->wait_for_rejection().second;
  EXPECT_EQ(error.code, Code::invalid_argument);
  EXPECT_THAT(error, HasReason("peer_protocol_differs"));
}

TEST_F(VersionTest, TellsAnOldNodeWhichVersionItNeeds) {
  const auto node1 = make_versioned_node(1, {.max_supported = 6, .active = 6}),
             node2 = make_versioned_node(2, {.max_supported = 5, .active = 5});
  start_and_connect(*node1, *node2);
  for (TestNode* test_node : {node1.get(), node2.get()}) {
    const Error error = test_node->wait_for_rejection().second;
    EXPECT_EQ(error.code, Code::invalid_argument);
    EXPECT_THAT(error, HasReason("node_too_old_for_cluster", {{"used", 6}, {"node", 2}, {"known", 5}}));
    EXPECT_TRUE(test_node->with_lock([&]() REQUIRES(test_node->mutex) { return test_node->hello_counts.empty(); }));
  }
}

TEST_F(VersionTest, DisconnectsOldNodesWhenTheGroupUsesNewerCommands) {
  const auto node1 = make_versioned_node(1, {.max_supported = 6, .active = 5}),
             node2 = make_versioned_node(2, {.max_supported = 5, .active = 5});
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  node1->info.command_versions.active = 6;
  (*node1)->set_local_info(node1->info);
  EXPECT_THAT(node2->wait_for_rejection().second, HasReason("node_too_old_for_cluster"));
}

}  // namespace
}  // namespace cc::consensus
