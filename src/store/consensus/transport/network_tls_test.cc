#include "base/crypto/test_certificate.h"
#include "base/test_errors.h"
#include "store/consensus/transport/network_fixture.h"

namespace cc::consensus {
namespace {

using ::testing::HasSubstr;

struct TlsTest : NetworkFixture {
  NetworkOptions with(TestCertificateAuthority& signer, const std::string& name) {
    signer.issue(name);
    NetworkOptions tls_options = options();
    tls_options.tls_certificate_file = signer.certificate_file(name);
    tls_options.tls_key_file = signer.key_file(name);
    tls_options.tls_ca_file = signer.ca_file();
    return tls_options;
  }
  TempDirectory certificates, others;
  TestCertificateAuthority authority{certificates.path()}, other_authority{others.path()};
};

TEST_F(TlsTest, ConnectsNodesWithCertificatesOfOneAuthority) {
  const auto node1 = make_node(1, with(authority, "1")), node2 = make_node(2, with(authority, "2"));
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  const std::string large(10u << 20, 'x');
  EXPECT_TRUE(node1->send_large_until_received(*node2, large));
  ASSERT_TRUE(write_file(temp_dir.path() / "17", large));
  EXPECT_TRUE(node1->fetch_file(node2->peer(), "17", temp_dir.path() / "into"));
  EXPECT_TRUE(read_file(temp_dir.path() / "into") == large);
}

TEST_F(TlsTest, RejectsACertificateOfAnotherAuthority) {
  const auto node1 = make_node(1, with(authority, "1"));
  NetworkOptions forged = with(other_authority, "2");
  forged.tls_ca_file = authority.ca_file();  // so that the other side must detect it
  const auto node2 = make_node(2, forged);
  start_and_connect(*node1, *node2);
  for (TestNode* test_node : {node1.get(), node2.get()}) {
    const Error error = test_node->wait_for_rejection().second;
    EXPECT_EQ(error.code, Code::permission_denied);
    EXPECT_THAT(error.message, HasSubstr("certificate"));
    EXPECT_TRUE(test_node->with_lock([&]() REQUIRES(test_node->mutex) { return test_node->hello_counts.empty(); }));
  }
}

TEST_F(TlsTest, RejectsANodeWithoutACertificate) {
  const auto node1 = make_node(1, with(authority, "1")), node2 = make_node(2);
  start_and_connect(*node1, *node2);
  EXPECT_EQ(node2->wait_for_rejection().second.code, Code::permission_denied);
  EXPECT_TRUE(node1->with_lock([&]() REQUIRES(node1->mutex) { return node1->hello_counts.empty(); }));
  EXPECT_TRUE(node2->with_lock([&]() REQUIRES(node2->mutex) { return node2->hello_counts.empty(); }));
}

TEST_F(TlsTest, RequiresItsOwnNameInItsCertificate) {
  const auto listens = [&](const std::string& names) -> Result<> {
    TestNode receiver(1, reserve_loopback_endpoint(), with(authority, "another"));
    authority.issue("another", names);
    receiver.options().listen_address = reserve_loopback_endpoint();
    TRYV(make_tcp_network(receiver.options(), receiver.info, receiver));
    return {};
  };
  EXPECT_TRUE(listens("DNS:localhost,DNS:1"));
  for (const char* names : {"DNS:localhost", "DNS:*", "DNS:11", "DNS:1.example.com"}) {
    const Result<> rejected = listens(names);
    ASSERT_FALSE(rejected) << names;
    EXPECT_THAT(rejected.error(), HasReason("raft_certificate_missing_node_id", {{"node", 1}}));
  }
}

// Node 3 listens at the address of node 2, and then says that it is node 2.
TEST_F(TlsTest, RejectsANodeThatClaimsTheNameOfAnother) {
  const auto node1 = make_node(1, with(authority, "1")), forger = make_node(3, with(authority, "3"));
  node1->start();
  forger->start();
  NodeInfo claimed = forger->info;
  claimed.node_id = 2;
  (*forger)->set_local_info(claimed);
  ASSERT_TRUE(write_file(temp_dir.path() / "17", "a snapshot"));
  EXPECT_FALSE(forger->fetch_file(node1->peer(), "17", temp_dir.path() / "stolen"));

  const Peer node2{.id = 2, .address = forger->peer().address};
  const Result<> fetched = node1->fetch_file(node2, "17", temp_dir.path() / "forged");
  ASSERT_FALSE(fetched);
  EXPECT_THAT(fetched.error(), HasReason("peer_certificate_of_other_node"));

  (*forger)->set_peers({node1->peer()});
  (*node1)->set_peers({node2});
  EXPECT_EQ(forger->wait_for_rejection().second.code, Code::permission_denied);
  EXPECT_THAT(node1->wait_for_rejection().second, HasReason("peer_certificate_of_other_node"));
  EXPECT_TRUE(node1->with_lock([&]() REQUIRES(node1->mutex) { return node1->hello_counts.empty(); }));
}

TEST_F(TlsTest, ConnectsNodesInEachStepOfAChangeOfTheSecret) {
  using Secrets = std::pair<std::string, std::string>;
  const std::vector<Secrets> steps{{"old", ""}, {"old", "new"}, {"new", "old"}, {"new", ""}};
  for (const bool certificates_used : {false, true}) {
    const auto make = [&](int id, const Secrets& secrets) {
      NetworkOptions tls_options = certificates_used ? with(authority, std::to_string(id)) : options();
      std::tie(tls_options.cluster_secret, tls_options.previous_cluster_secret) = secrets;
      return make_node(id, tls_options);
    };
    for (std::size_t i = 0; i + 1 < steps.size(); ++i) {
      const auto node1 = make(1, steps[i]), node2 = make(2, steps[i + 1]);
      start_and_connect(*node1, *node2);
      EXPECT_TRUE(are_connected(*node1, *node2)) << "step " << i;
    }
    const auto node1 = make(1, {"new", "newer"}), node2 = make(2, {"old", "new"});
    start_and_connect(*node1, *node2);
    EXPECT_EQ(node2->wait_for_rejection().second.code, Code::permission_denied);
  }
}

TEST_F(TlsTest, AlsoRequiresTheSecret) {
  NetworkOptions other = with(authority, "2");
  other.cluster_secret = "another secret";
  const auto node1 = make_node(1, with(authority, "1")), node2 = make_node(2, other);
  start_and_connect(*node1, *node2);
  EXPECT_THAT(node2->wait_for_rejection().second.message, HasSubstr("raft.secret"));
}

TEST_F(TlsTest, ReloadsFilesForNewConnections) {
  const NetworkOptions files = with(authority, "1");
  const auto node1 = make_node(1, files), node2 = make_node(2, with(other_authority, "2"));
  node1->start();
  node2->start();
  ASSERT_TRUE(write_file(files.tls_key_file, "no key"));
  EXPECT_FALSE((*node1)->reload_tls());
  const NetworkOptions renewed = with(other_authority, "1");
  for (const auto& [to, from] : {std::pair(files.tls_key_file, renewed.tls_key_file),
                                 std::pair(files.tls_certificate_file, renewed.tls_certificate_file),
                                 std::pair(files.tls_ca_file, renewed.tls_ca_file)}) {
    ASSERT_TRUE(write_file(to, read_file(from).value()));
  }
  ASSERT_TRUE((*node1)->reload_tls());
  EXPECT_GT((*node1)->certificate_expiry(), SystemClock().wall_time());
  connect(*node1, *node2);
  EXPECT_TRUE(are_connected(*node1, *node2));
}

TEST_F(TlsTest, RejectsUnusableFilesImmediately) {
  const auto rejected = [&](const NetworkOptions& tls_options) {
    TestNode receiver(1, reserve_loopback_endpoint(), tls_options);
    receiver.options().listen_address = reserve_loopback_endpoint();
    const auto listening = make_tcp_network(receiver.options(), receiver.info, receiver);
    return listening ? Error{} : listening.error();
  };
  NetworkOptions some = with(authority, "1");
  some.tls_ca_file.clear();
  EXPECT_EQ(rejected(some).code, Code::invalid_argument);
  EXPECT_THAT(rejected(some), HasReason("raft_tls_files_incomplete"));
  NetworkOptions invalid = with(authority, "1");
  invalid.tls_key_file = certificates.path() / "none";
  EXPECT_EQ(rejected(invalid).code, Code::invalid_argument);
  EXPECT_THAT(rejected(invalid).message, HasSubstr("none"));
  authority.issue("2");
  invalid.tls_key_file = authority.key_file("2");
  EXPECT_EQ(rejected(invalid).code, Code::invalid_argument);
}

}  // namespace
}  // namespace cc::consensus
