#include <thread>

#include "base/crypto/crypto.h"
#include "base/test_errors.h"
#include "store/consensus/transport/network_fixture.h"
#include "store/consensus/transport/proxy_fixture.h"

namespace cc::consensus {
namespace {

struct FileTest : NetworkFixture {
  void SetUp() override {
    node2->options().snapshot_dir = offered.path();
    node1->start();
    node2->start();
  }
  void offer(const std::string& name, const std::string& content) {
    ASSERT_TRUE(write_file(offered.path() / name, content));
  }

  TempDirectory offered;
  Path destination = temp_dir.path() / "into";
  std::unique_ptr<TestNode> node1 = make_node(1), node2 = make_node(2);
};

TEST_F(FileTest, TransfersFilesOfAnySize) {
  for (const std::size_t size : {0u, 1u, 65536u, 524287u, 524288u, 524289u, 20u << 20}) {
    const std::string content = random_bytes(size);
    offer("17", content);
    const auto fetched = node1->fetch_file(node2->peer(), "17", destination);
    ASSERT_TRUE(fetched) << fetched.error().message;
    EXPECT_TRUE(read_file(destination) == content) << size;
    std::filesystem::remove(destination);
  }
}

TEST_F(FileTest, TransfersSeveralFilesAndMessagesAtOnce) {
  connect(*node1, *node2);
  ASSERT_TRUE(are_connected(*node1, *node2));
  std::vector<std::string> contents;
  std::vector<std::future<Result<>>> all;
  for (int i = 0; i < 5; ++i) {
    contents.push_back(random_bytes(3u << 20));
    offer(std::to_string(i), contents.back());
  }
  for (int i = 0; i < 5; ++i) {
    auto done = std::make_shared<std::promise<Result<>>>();
    all.push_back(done->get_future());
    (*node1)->fetch_file(node2->peer(), std::to_string(i), temp_dir.path() / ("copy" + std::to_string(i)),
                         [done](Result<> result) { done->set_value(std::move(result)); });
  }
  EXPECT_TRUE(node1->send_until_received(*node2, "meanwhile"));
  for (std::size_t i = 0; i < 5; ++i) {
    EXPECT_TRUE(all[i].get());
    EXPECT_TRUE(read_file(temp_dir.path() / ("copy" + std::to_string(i))) == contents[i]);
  }
}

TEST_F(FileTest, ReturnsNotFoundForOtherFiles) {
  offer("17", "x");
  offer("secret", "x");
  std::filesystem::create_symlink(offered.path() / "secret", offered.path() / "18");
  std::filesystem::create_directory(offered.path() / "19");
  for (const char* name : {"16", "18", "19"}) {
    const auto fetched = node1->fetch_file(node2->peer(), name, destination);
    ASSERT_FALSE(fetched) << name;
    EXPECT_EQ(fetched.error().code, Code::not_found);
    EXPECT_THAT(fetched.error(), HasReason("peer_at_address", {{"node", 2}}));
  }
  for (const char* name : {"", "secret", "../17", "17/", "/17", "1.7", "123456789012345678901"})
    EXPECT_EQ(node1->fetch_file(node2->peer(), name, destination).error().code, Code::invalid_argument) << name;
  EXPECT_FALSE(std::filesystem::exists(destination));
}

TEST_F(FileTest, DoesNotOverwriteAFile) {
  offer("17", "new");
  ASSERT_TRUE(write_file(destination, "old"));
  EXPECT_EQ(node1->fetch_file(node2->peer(), "17", destination).error().code, Code::already_exists);
  EXPECT_EQ(read_file(destination), "old");
}

TEST_F(FileTest, RejectsUnreachableAndWrongNodes) {
  offer("17", "x");
  EXPECT_EQ(node1->fetch_file({3, node2->peer().address}, "17", destination).error().code, Code::conflict);
  EXPECT_EQ(node1->fetch_file({3, reserve_loopback_endpoint()}, "17", destination).error().code, Code::unavailable);
  node1->info.cluster_id = "apples";
  node2->info.cluster_id = "pears";
  (*node1)->set_local_info(node1->info);
  (*node2)->set_local_info(node2->info);
  EXPECT_EQ(node1->fetch_file(node2->peer(), "17", destination).error().code, Code::conflict);
  EXPECT_FALSE(std::filesystem::exists(destination));
}

TEST_F(FileTest, RemovesAnInterruptedFile) {
  offer("17", random_bytes(5u << 20));
  const std::string between = reserve_loopback_endpoint();
  std::atomic<std::size_t> passed = 0;
  InterceptingProxy proxy(between, node2->peer().address, [&](bool from_dialer, std::string& bytes) {
    if (!from_dialer) passed += bytes.size();
    return passed < 2u << 20;
  });
  const auto fetched = node1->fetch_file({2, between}, "17", destination);
  ASSERT_FALSE(fetched);
  EXPECT_EQ(fetched.error().code, Code::unavailable);
  EXPECT_FALSE(std::filesystem::exists(destination));
}

TEST_F(FileTest, RemovesAnAlteredFile) {
  offer("17", random_bytes(5u << 20));
  const std::string between = reserve_loopback_endpoint();
  std::atomic<std::size_t> passed = 0;
  InterceptingProxy proxy(between, node2->peer().address, [&](bool from_dialer, std::string& bytes) {
    if (!from_dialer && (passed += bytes.size()) > 2u << 20) bytes[0] ^= 1;
    return true;
  });
  EXPECT_EQ(node1->fetch_file({2, between}, "17", destination).error().code, Code::corruption);
  EXPECT_FALSE(std::filesystem::exists(destination));
}

TEST_F(FileTest, FinishesAFileThatIsDeletedMeanwhile) {
  const std::string content = random_bytes(20u << 20);
  offer("17", content);
  const std::string between = reserve_loopback_endpoint();
  std::atomic<std::size_t> passed = 0;
  InterceptingProxy proxy(between, node2->peer().address, [&](bool from_dialer, std::string& bytes) {
    if (!from_dialer && (passed += bytes.size()) > 1u << 20) std::filesystem::remove(offered.path() / "17");
    return true;
  });
  EXPECT_TRUE(node1->fetch_file({2, between}, "17", destination));
  EXPECT_TRUE(read_file(destination) == content);
}

// For longer than a transfer may stall, the proxy frees so little of the sender's buffer that it cannot write.
TEST_F(FileTest, TransfersAFileOverAThinLink) {
  for (TestNode* test_node : {node1.get(), node2.get()}) {
    test_node->stop();
    test_node->options().timeout = milliseconds(500);
    test_node->start();
  }
  const std::string content = random_bytes(20u << 20);
  offer("17", content);
  const std::string between = reserve_loopback_endpoint();
  std::atomic<int> slow_chunks = 30;
  InterceptingProxy proxy(between, node2->peer().address, [&](bool from_dialer, std::string& bytes) {
    if (!from_dialer && bytes.size() > 8192 && slow_chunks-- > 0) std::this_thread::sleep_for(milliseconds(100));
    return true;
  });
  const auto fetched = node1->fetch_file({2, between}, "17", destination);
  ASSERT_TRUE(fetched) << fetched.error().message;
  EXPECT_TRUE(read_file(destination) == content);
}

TEST_F(FileTest, GivesUpOnAStalledTransfer) {
  node1->stop();
  node1->options().timeout = milliseconds(100);
  node1->start();
  offer("17", random_bytes(20u << 20));
  const std::string between = reserve_loopback_endpoint();
  std::atomic<InterceptingProxy*> to_silence = nullptr;
  std::atomic<std::size_t> passed = 0;
  InterceptingProxy proxy(between, node2->peer().address, [&](bool from_dialer, std::string& bytes) {
    if (!from_dialer && (passed += bytes.size()) > 1u << 20) to_silence.load()->paused = true;
    return true;
  });
  to_silence = &proxy;
  EXPECT_EQ(node1->fetch_file({2, between}, "17", destination).error().code, Code::timeout);
  EXPECT_FALSE(std::filesystem::exists(destination));
}

TEST_F(FileTest, SupportsShutdownDuringATransfer) {
  offer("17", random_bytes(20u << 20));
  for (int i = 0; i < 6; ++i) {
    std::promise<Result<>> done;
    (*node1)->fetch_file(node2->peer(), "17", destination, [&](Result<> result) { done.set_value(std::move(result)); });
    if (i % 2 == 0) node2->stop();
    if (i % 2 == 1) node1->stop();
    if (const auto result = done.get_future().get(); result) std::filesystem::remove(destination);
    EXPECT_FALSE(std::filesystem::exists(destination));
    if (i % 2 == 0) node2->start();
    if (i % 2 == 1) node1->start();
  }
}

}  // namespace
}  // namespace cc::consensus
