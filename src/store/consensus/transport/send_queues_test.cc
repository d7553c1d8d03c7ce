#include "store/consensus/transport/send_queues.h"

#include <gtest/gtest.h>

namespace cc::consensus {
namespace {

struct SendQueuesTest : testing::Test {
  SendQueues queues;
  std::vector<std::string> taken(SendQueues::SendQueue& queue) {
    std::vector<std::string> messages;
    queues.take(queue, messages);
    return messages;
  }
};

TEST_F(SendQueuesTest, WakesTheThreadOnceForSeveralMessages) {
  queues.open(1);
  queues.open(2);
  EXPECT_TRUE(queues.put(1, "a"));
  EXPECT_FALSE(queues.put(1, "b"));
  EXPECT_FALSE(queues.put(2, "c"));
  queues.looked();
  EXPECT_TRUE(queues.put(2, "d"));
}

TEST_F(SendQueuesTest, DropsMessagesWithoutAReceiver) {
  EXPECT_FALSE(queues.put(1, "a"));
  const auto first = queues.open(1), second = queues.open(1);
  queues.put(1, "b");
  queues.close(1, first);  // not the queue that is open now
  queues.put(1, "c");
  EXPECT_TRUE(taken(*first).empty());
  EXPECT_EQ(taken(*second), (std::vector<std::string>{"b", "c"}));
  queues.close(1, second);
  EXPECT_FALSE(queues.put(1, "d"));
  EXPECT_TRUE(taken(*second).empty());
}

TEST_F(SendQueuesTest, AcceptsMessagesAgainAfterSending) {
  const auto queue = queues.open(1);
  for (std::size_t i = 0; i < SendQueues::kMaxMessages + 5; ++i)
    queues.put(1, "x");
  EXPECT_EQ(taken(*queue).size(), SendQueues::kMaxMessages);
  queues.put(1, "x");
  EXPECT_TRUE(taken(*queue).empty());  // the taken messages are not sent yet
  queues.sent(*queue, 1, 1);
  queues.put(1, "y");
  EXPECT_EQ(taken(*queue), std::vector<std::string>{"y"});
}

TEST_F(SendQueuesTest, LimitsBytes) {
  const auto queue = queues.open(1);
  queues.put(1, std::string(SendQueues::kMaxBytes - 1, 'x'));
  queues.put(1, std::string(SendQueues::kMaxBytes, 'x'));
  queues.put(1, "does not fit");
  EXPECT_EQ(taken(*queue).size(), 2u);
}

}  // namespace
}  // namespace cc::consensus
