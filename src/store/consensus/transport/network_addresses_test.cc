// Tests nodes whose names DNS does not know, as after a change of their addresses.
#include "store/consensus/transport/dialer.h"
#include "store/consensus/transport/known_addresses.h"
#include "store/consensus/transport/network_fixture.h"

namespace cc::consensus {
namespace {

struct AddressesTest : NetworkFixture {
  // It listens on 127.0.0.1, and tells the others a name that does not resolve.
  std::unique_ptr<TestNode> unknown_to_dns(NodeId id) {
    NetworkOptions with = options();
    with.addresses_file = folder.path() / ("addresses-" + id.text());
    auto made = node(id, with);
    std::string& address = made->info.address;
    address = "node.invalid" + address.substr(address.find(':'));
    return made;
  }
  std::unique_ptr<TestNode> started(std::unique_ptr<TestNode> node) {
    node->start();
    return node;
  }
};

TEST_F(AddressesTest, NodeIsDialedWhereItConnectsFrom) {
  const auto one = node(1), moved = unknown_to_dns(2);
  start_and_connect(*one, *moved);
  EXPECT_TRUE(connected(*one, *moved));
}

TEST_F(AddressesTest, NodeFindsTheOthersAfterARestart) {
  const auto one = node(1), moved = unknown_to_dns(2);
  one->options().addresses_file = folder.path() / "addresses";
  start_and_connect(*one, *moved);
  ASSERT_TRUE(connected(*one, *moved));
  (*moved)->connect_to({});  // it cannot find the other one any more
  one->stop();
  one->start();
  (*one)->connect_to({moved->peer()});
  EXPECT_TRUE(moved->hears(*one, "back"));
}

TEST_F(AddressesTest, NodesThatHaveBothMovedFindEachOtherThroughAThird) {
  const auto third = started(node(1)), a = started(unknown_to_dns(2)), b = started(unknown_to_dns(3));
  for (TestNode* each : {third.get(), a.get(), b.get()})
    (*each)->connect_to({third->peer(), a->peer(), b->peer()});
  EXPECT_TRUE(connected(*a, *b));
}

TEST_F(AddressesTest, SnapshotIsFetchedFromANodeThatHasMoved) {
  const auto one = node(1), moved = unknown_to_dns(2);
  start_and_connect(*one, *moved);
  ASSERT_TRUE(connected(*one, *moved));
  ASSERT_TRUE(write_file(folder.path() / "1", "content"));
  EXPECT_TRUE(one->fetch(moved->peer(), "1", folder.path() / "fetched"));
}

TEST_F(AddressesTest, NodeAtTheOldAddressOfAnotherKeepsItsConnections) {
  const auto one = node(1), two = node(2);
  start_and_connect(*one, *two);
  ASSERT_TRUE(connected(*one, *two));
  (*one)->connect_to({two->peer(), {3, two->peer().address}});
  EXPECT_EQ(one->refusal().second.code, Code::not_found);
  EXPECT_TRUE(two->hears(*one, "afterwards"));
  EXPECT_EQ(one->look([&] { return one->losses[2]; }), 0);
}

TEST_F(AddressesTest, NodeWhoseNameDoesNotResolveListensEverywhereIfItMay) {
  const auto one = started(node(1)), moved = unknown_to_dns(2);
  moved->options().listen = moved->info.address;
  EXPECT_FALSE(listen_on_tcp(moved->options(), moved->info, *moved));
  moved->options().may_listen_everywhere = true;
  moved->start();
  ASSERT_TRUE(moved->network);
  connect(*one, *moved);
  EXPECT_TRUE(connected(*one, *moved));
}

TEST_F(AddressesTest, StoredAddressesHoldForOneNameAndAShortTime) {
  const Path file = folder.path() / "addresses";
  const Peer peer{1, "a.example:7848"};
  const auto address = asio::ip::make_address("fd00::7");
  KnownAddresses(file).reached(peer, address);
  EXPECT_TRUE(KnownAddresses(file).of(peer) == address);
  EXPECT_FALSE(KnownAddresses(file).of({1, "b.example:7848"}));
  std::filesystem::last_write_time(file, std::filesystem::last_write_time(file) - 2 * KnownAddresses::kFileLifetime);
  EXPECT_FALSE(KnownAddresses(file).of(peer));
}

TEST(ServiceOfPod, IsOnlyFoundInNamesOfStatefulSets) {
  EXPECT_EQ(service_of_pod("cc-0.peers"), "peers");
  EXPECT_EQ(service_of_pod("cc-12.peers.shop.svc.cluster.local"), "peers.shop.svc.cluster.local");
  for (const char* other : {"cc-0", "cc-a.peers", "cc-.peers", "cc-0.example.com", "cc-0.eu.example.com", "10.0.0.1"})
    EXPECT_EQ(service_of_pod(other), "") << other;
}

}  // namespace
}  // namespace cc::consensus
