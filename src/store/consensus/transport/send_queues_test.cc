#include "store/consensus/transport/send_queues.h"

#include <gtest/gtest.h>

namespace cc::consensus {
namespace {

struct SendQueuesTest : testing::Test {
  SendQueues queues;
  std::vector<std::string> taken(SendQueues::SendQueue& queue) {
    std::vector<std::string> messages;
    queues.drain(queue, messages);
    return messages;
  }
};

TEST_F(SendQueuesTest, WakesTheThreadOnceForSeveralMessages) {
  queues.open(1);
  queues.open(2);
  EXPECT_TRUE(queues.enqueue(1, "a"));
  EXPECT_FALSE(queues.enqueue(1, "b"));
  EXPECT_FALSE(queues.enqueue(2, "c"));
  queues.clear_pending_wakeup();
  EXPECT_TRUE(queues.enqueue(2, "d"));
}

TEST_F(SendQueuesTest, DropsMessagesWithoutAReceiver) {
  EXPECT_FALSE(queues.enqueue(1, "a"));
  const auto first = queues.open(1), second = queues.open(1);
  queues.enqueue(1, "b");
  queues.close(1, first);  // not the queue that is open now
  queues.enqueue(1, "c");
  EXPECT_TRUE(taken(*first).empty());
  EXPECT_EQ(taken(*second), (std::vector<std::string>{"b", "c"}));
  queues.close(1, second);
  EXPECT_FALSE(queues.enqueue(1, "d"));
  EXPECT_TRUE(taken(*second).empty());
}

TEST_F(SendQueuesTest, AcceptsMessagesAgainAfterSending) {
  const auto queue = queues.open(1);
  for (std::size_t i = 0; i < SendQueues::kMaxQueuedMessages + 5; ++i)
    queues.enqueue(1, "x");
  EXPECT_EQ(taken(*queue).size(), SendQueues::kMaxQueuedMessages);
  queues.enqueue(1, "x");
  EXPECT_TRUE(taken(*queue).empty());  // the taken messages are not sent yet
  queues.mark_sent(*queue, {.small_message_bytes = 1, .message_count = 1});
  queues.enqueue(1, "y");
  EXPECT_EQ(taken(*queue), std::vector<std::string>{"y"});
}

TEST_F(SendQueuesTest, LimitsTheBytesOfSmallMessages) {
  const auto queue = queues.open(1);
  constexpr std::size_t kSize = 1u << 20;
  for (std::size_t i = 0; i < SendQueues::kMaxQueuedSmallMessageBytes / kSize; ++i)
    queues.enqueue(1, std::string(kSize, 'x'));
  queues.enqueue(1, "does not fit");
  EXPECT_EQ(taken(*queue).size(), SendQueues::kMaxQueuedSmallMessageBytes / kSize);
}

TEST_F(SendQueuesTest, LargeMessagesTakeNoRoomFromSmallOnes) {
  const auto queue = queues.open(1);
  for (int i = 0; i < 2; ++i)
    queues.enqueue(1, std::string(SendQueues::kMaxQueuedLargeMessageBytes / 2, 'x'));
  queues.enqueue(1, std::string(SendQueues::kLargeMessageThresholdBytes, 'x'));  // does not fit
  queues.enqueue(1, "a heartbeat");
  const auto messages = taken(*queue);
  ASSERT_EQ(messages.size(), 3u);
  EXPECT_TRUE(messages.back() == "a heartbeat");
}

}  // namespace
}  // namespace cc::consensus
