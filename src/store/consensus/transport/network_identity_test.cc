// Tests nodes that know the secret, but must reject each other.
#include "base/test_errors.h"
#include "store/consensus/transport/network_fixture.h"
#include "store/consensus/transport/proxy_fixture.h"

namespace cc::consensus {
namespace {

using ::testing::HasSubstr;

struct IdentityTest : NetworkFixture {
  std::unique_ptr<TestNode> make_twin(const TestNode& node) {
    return std::make_unique<TestNode>(node.info.node_id, reserve_loopback_endpoint(), options());
  }
};

TEST_F(IdentityTest, NodesOfTwoGroupsRejectEachOtherWithTheReason) {
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->info.cluster_id = "apples";
  node2->info.cluster_id = "pears";
  start_and_connect(*node1, *node2);
  for (auto [test_node, other] : {std::pair{node1.get(), node2.get()}, std::pair{node2.get(), node1.get()}}) {
    const auto [peer, error] = test_node->wait_for_rejection();
    EXPECT_EQ(error.code, Code::conflict);
    EXPECT_THAT(error.message, HasSubstr("apples"));
    EXPECT_THAT(error.message, HasSubstr("pears"));
    EXPECT_THAT(error.message, HasSubstr("raft.peers"));
    EXPECT_EQ(peer, other->peer());
    EXPECT_TRUE(test_node->with_lock([&]() REQUIRES(test_node->mutex) { return test_node->hello_counts.empty(); }));
  }
}

TEST_F(IdentityTest, NodeWithoutAGroupTalksToAll) {
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->info.cluster_id = "apples";
  start_and_connect(*node1, *node2);
  EXPECT_TRUE(are_connected(*node1, *node2));
}

TEST_F(IdentityTest, NodeThatTurnsOutToBeInAnotherGroupIsRejected) {
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->info.cluster_id = "apples";
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  node2->info.cluster_id = "pears";
  (*node2)->set_local_info(node2->info);
  EXPECT_EQ(node1->wait_for_rejection().second.code, Code::conflict);
  EXPECT_EQ(node2->wait_for_rejection().second.code, Code::conflict);
  EXPECT_TRUE(node1->wait_until([&]() REQUIRES(node1->mutex) { return node1->disconnect_counts[2] > 0; }));
  EXPECT_TRUE(node2->wait_until([&]() REQUIRES(node2->mutex) { return node2->disconnect_counts[1] > 0; }));
}

TEST_F(IdentityTest, RejectedNodeReconnectsOnceTheReasonIsGone) {
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->info.cluster_id = "apples";
  node2->info.cluster_id = "pears";
  start_and_connect(*node1, *node2);
  ASSERT_EQ(node1->wait_for_rejection().second.code, Code::conflict);
  node2->info.cluster_id = "apples";
  (*node2)->set_local_info(node2->info);
  EXPECT_TRUE(are_connected(*node1, *node2));
}

TEST_F(IdentityTest, OthersRejectASecondNodeWithTheSameId) {
  const auto node1 = make_node(1), node2 = make_node(2), twin = make_twin(*node2);
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  twin->start();
  (*twin)->set_peers({node1->peer()});
  const auto [peer, error] = twin->wait_for_rejection();
  EXPECT_EQ(error.code, Code::conflict);
  EXPECT_THAT(error, HasReason("node_id_taken", {{"node", 2}}));
  EXPECT_THAT(error.message, HasSubstr(node2->peer().address));
  EXPECT_EQ(peer, node1->peer());
  EXPECT_TRUE(are_connected(*node1, *node2));
  EXPECT_EQ(node1->with_lock([&]() REQUIRES(node1->mutex) { return node1->disconnect_counts[2]; }), 0);
}

TEST_F(IdentityTest, OthersRejectASecondNodeWithTheSameIdThatTheyDial) {
  const auto node1 = make_node(1), node2 = make_node(2), twin = make_twin(*node2);
  node1->start();
  node2->start();
  twin->start();
  (*node2)->set_peers({node1->peer()});
  ASSERT_TRUE(are_connected(*node1, *node2));
  (*node1)->set_peers({twin->peer()});
  const Error error = twin->wait_for_rejection().second;
  EXPECT_EQ(error.code, Code::conflict);
  EXPECT_THAT(error, HasReason("node_id_taken"));
}

TEST_F(IdentityTest, IdOfAStoppedNodeCanBeUsedAgain) {
  const auto node1 = make_node(1), node2 = make_node(2), next = make_twin(*node2);
  start_and_connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  node2->stop();
  next->start();
  (*next)->set_peers({node1->peer()});
  EXPECT_TRUE(node1->send_until_received(*next, "here"));
  EXPECT_TRUE(next->with_lock([&]() REQUIRES(next->mutex) { return next->rejections.empty(); }));
}

// Simulates a power failure of the machine or of the network: no connection is closed.
TEST_F(IdentityTest, IdOfASilentNodeCanBeUsedAgain) {
  const auto node1 = make_node(1), node2 = make_node(2), next = make_twin(*node2);
  const std::string between = reserve_loopback_endpoint(), back = reserve_loopback_endpoint();
  InterceptingProxy outbound(between, node1->peer().address), inbound(back, node2->peer().address);
  node2->info.address = back;
  node1->start();
  node2->start();
  (*node2)->set_peers({{1, between}});
  ASSERT_TRUE(are_connected(*node1, *node2));
  outbound.paused = inbound.paused = true;
  next->start();
  (*next)->set_peers({node1->peer()});
  EXPECT_TRUE(node1->send_until_received(*next, "here"));
  EXPECT_TRUE(next->with_lock([&]() REQUIRES(next->mutex) { return next->rejections.empty(); }));
}

TEST_F(IdentityTest, NodeRejectsAnotherWithItsOwnId) {
  const auto node1 = make_node(1), twin = make_twin(*node1);
  node1->start();
  twin->start();
  (*twin)->set_peers({{2, node1->peer().address}});
  const Error error = twin->wait_for_rejection().second;
  EXPECT_EQ(error.code, Code::conflict);
  EXPECT_THAT(error, HasReason("node_id_already_running"));
  EXPECT_TRUE(node1->with_lock([&]() REQUIRES(node1->mutex) { return node1->hello_counts.empty(); }));
}

TEST_F(IdentityTest, DetectsAnAddressOfTheNodeItself) {
  const auto node1 = make_node(1);
  node1->start();
  (*node1)->set_peers({{2, node1->peer().address}});
  const Error error = node1->wait_for_rejection().second;
  EXPECT_EQ(error.code, Code::conflict);
  EXPECT_THAT(error, HasReason("node_connected_to_itself"));
}

TEST_F(IdentityTest, DetectsAnAddressOfAnotherNode) {
  const auto node1 = make_node(1), node2 = make_node(2);
  node1->start();
  node2->start();
  (*node1)->set_peers({{3, node2->peer().address}});
  const Error error = node1->wait_for_rejection().second;
  EXPECT_EQ(error.code, Code::not_found);
  EXPECT_THAT(error, HasReason("other_node_at_address", {{"found", 2}, {"expected", 3}}));
  EXPECT_TRUE(node2->with_lock([&]() REQUIRES(node2->mutex) { return node2->rejections.empty(); }));
}

}  // namespace
}  // namespace cc::consensus
