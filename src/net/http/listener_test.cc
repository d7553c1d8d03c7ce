#include "net/http/listener.h"

#include <vector>

#include <gtest/gtest.h>

namespace cc::http {
namespace {

// The clients are in the kernel's backlog before the listener runs.
class ListenerTest : public testing::Test {
 protected:
  static constexpr std::size_t kClients = 100;

  ListenerTest() {
    EXPECT_TRUE(listener.open("127.0.0.1", 0, "server.port"));
    for (std::size_t i = 0; i < kClients; ++i)
      clients.emplace_back(io).connect({asio::ip::address_v4::loopback(), listener.port()});
    tasks.spawn("accept", listener.run_accept_loop(
                              [this](Socket socket, const std::string&) { handed_over.push_back(std::move(socket)); }));
  }
  ~ListenerTest() override {
    listener.close();
    io.run();
  }
  void run_until_handed_over(std::size_t count) {
    while (handed_over.size() < count)
      io.run_one();
  }

  asio::io_context io;
  ManualClock clock;
  ResourceUsage usage;
  Listener listener{io, usage, clock};
  TaskGroup tasks{io.get_executor()};
  std::vector<Socket> clients, handed_over;
};

TEST_F(ListenerTest, EmptiesTheBacklogAtOnceAndHandsOverFewAtATimeInOrder) {
  run_until_handed_over(2);
  EXPECT_LT(handed_over.size(), 20U);
  EXPECT_EQ(usage.connection_count, kClients - handed_over.size());
  run_until_handed_over(kClients);
  EXPECT_EQ(usage.connection_count, 0U);
  for (std::size_t i = 0; i < kClients; ++i)
    EXPECT_EQ(handed_over[i].remote_endpoint(), clients[i].local_endpoint());
}

TEST_F(ListenerTest, QueuesLessThanTheLimitOfConnections) {
  usage.max_connections = 40;
  run_until_handed_over(1);
  EXPECT_EQ(usage.connection_count, 30U);
  run_until_handed_over(kClients);
}

TEST_F(ListenerTest, ReleasesQueuedConnectionsWhenItIsClosed) {
  run_until_handed_over(1);
  listener.close();
  io.run();
  EXPECT_EQ(usage.connection_count, 0U);
  EXPECT_EQ(handed_over.size(), 1U);
}

}  // namespace
}  // namespace cc::http
