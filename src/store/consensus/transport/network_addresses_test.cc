// Tests nodes whose names DNS does not know, as after a change of their addresses.
#include "store/consensus/transport/dialer.h"
#include "store/consensus/transport/network_fixture.h"
#include "store/consensus/transport/peer_address_cache.h"

namespace cc::consensus {
namespace {

struct AddressesTest : NetworkFixture {
  // It listens on 127.0.0.1, and tells the others a name that does not resolve.
  std::unique_ptr<TestNode> unknown_to_dns(NodeId id) {
    NetworkOptions with = options();
    with.address_cache_file = temp_dir.path() / ("addresses-" + id.text());
    auto result = make_node(id, with);
    std::string& address = result->info.address;
    address = "node.invalid" + address.substr(address.find(':'));
    return result;
  }
  std::unique_ptr<TestNode> started(std::unique_ptr<TestNode> node) {
    node->start();
    return node;
  }
};

TEST_F(AddressesTest, NodeIsDialedWhereItConnectsFrom) {
  const auto node1 = make_node(1), moved = unknown_to_dns(2);
  start_and_connect(*node1, *moved);
  EXPECT_TRUE(are_connected(*node1, *moved));
}

TEST_F(AddressesTest, NodeFindsTheOthersAfterARestart) {
  const auto node1 = make_node(1), moved = unknown_to_dns(2);
  node1->options().address_cache_file = temp_dir.path() / "addresses";
  start_and_connect(*node1, *moved);
  ASSERT_TRUE(are_connected(*node1, *moved));
  (*moved)->set_peers({});  // it cannot find the other one any more
  node1->stop();
  node1->start();
  (*node1)->set_peers({moved->peer()});
  EXPECT_TRUE(moved->send_until_received(*node1, "back"));
}

TEST_F(AddressesTest, NodesThatHaveBothMovedFindEachOtherThroughAThird) {
  const auto third = started(make_node(1)), a = started(unknown_to_dns(2)), b = started(unknown_to_dns(3));
  for (TestNode* test_node : {third.get(), a.get(), b.get()})
    (*test_node)->set_peers({third->peer(), a->peer(), b->peer()});
  EXPECT_TRUE(are_connected(*a, *b));
}

TEST_F(AddressesTest, SnapshotIsFetchedFromANodeThatHasMoved) {
  const auto node1 = make_node(1), moved = unknown_to_dns(2);
  start_and_connect(*node1, *moved);
  ASSERT_TRUE(are_connected(*node1, *moved));
  ASSERT_TRUE(write_file(temp_dir.path() / "1", "content"));
  EXPECT_TRUE(node1->fetch_file(moved->peer(), "1", temp_dir.path() / "fetched"));
}

TEST_F(AddressesTest, NodeAtTheOldAddressOfAnotherKeepsItsConnections) {
  const auto node1 = make_node(1), node2 = make_node(2);
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  (*node1)->set_peers({node2->peer(), {3, node2->peer().address}});
  EXPECT_EQ(node1->wait_for_rejection().second.code, Code::not_found);
  EXPECT_TRUE(node2->send_until_received(*node1, "afterwards"));
  EXPECT_EQ(node1->with_lock([&]() REQUIRES(node1->mutex) { return node1->disconnect_counts[2]; }), 0);
}

TEST_F(AddressesTest, NodeWhoseNameDoesNotResolveListensEverywhereIfItMay) {
  const auto node1 = started(make_node(1)), moved = unknown_to_dns(2);
  moved->options().listen_address = moved->info.address;
  EXPECT_FALSE(make_tcp_network(moved->options(), moved->info, *moved));
  moved->options().allow_wildcard_bind_fallback = true;
  moved->start();
  ASSERT_TRUE(moved->network);
  connect(*node1, *moved);
  EXPECT_TRUE(are_connected(*node1, *moved));
}

TEST_F(AddressesTest, StoredAddressesHoldForOneNameAndAShortTime) {
  const Path file = temp_dir.path() / "addresses";
  const Peer peer{1, "a.example:7848"};
  const auto address = asio::ip::make_address("fd00::7");
  PeerAddressCache(file).update(peer, address);
  EXPECT_TRUE(PeerAddressCache(file).find(peer) == address);
  EXPECT_FALSE(PeerAddressCache(file).find({1, "b.example:7848"}));
  std::filesystem::last_write_time(file, std::filesystem::last_write_time(file) - 2 * PeerAddressCache::kMaxFileAge);
  EXPECT_FALSE(PeerAddressCache(file).find(peer));
}

TEST(ServiceOfPod, IsOnlyFoundInNamesOfStatefulSets) {
  EXPECT_EQ(headless_service_name("cc-0.peers"), "peers");
  EXPECT_EQ(headless_service_name("cc-12.peers.shop.svc.cluster.local"), "peers.shop.svc.cluster.local");
  for (const char* other : {"cc-0", "cc-a.peers", "cc-.peers", "cc-0.example.com", "cc-0.eu.example.com", "10.0.0.1"})
    EXPECT_EQ(headless_service_name(other), "") << other;
}

}  // namespace
}  // namespace cc::consensus
