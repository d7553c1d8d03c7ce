#include "server/service/response_work.h"

#include <atomic>
#include <future>
#include <thread>

#include <gmock/gmock.h>

#include "server/service/test_node.h"

namespace cc::service {
namespace {

TEST(ResponseWork, RunsOnAWorkerOnlyIfItIsLarge) {
  TestNode node;
  const Call call = node.admin();
  std::thread::id ran;
  const auto job = [&] { ran = std::this_thread::get_id(); };
  ASSERT_TRUE(node.run(run_response_work(node.context(), call, kLargeResponse - 1, job)));
  EXPECT_EQ(ran, std::this_thread::get_id());
  ASSERT_TRUE(node.run(run_response_work(node.context(), call, kLargeResponse, job)));
  EXPECT_NE(ran, std::this_thread::get_id());
}

TEST(ResponseWork, GivesEachCallerOnePlaceOnTheWorkers) {
  TestNode node;
  const Call call = node.admin();
  Call late = call;
  late.deadline = node.clock().now();
  std::promise<void> finish;
  const std::future<void> finished = finish.get_future();
  std::atomic<int> begun = 0;
  const auto first = node.start(run_response_work(node.context(), call, kLargeResponse, [&] {
    ++begun;
    finished.wait();
  }));
  const auto second = node.start(run_response_work(node.context(), call, kLargeResponse, [&] { ++begun; }));
  const auto refused = node.run(run_response_work(node.context(), late, kLargeResponse, [&] { ++begun; }));
  EXPECT_TRUE(!refused && refused.error().code == Code::timeout);
  EXPECT_FALSE(second->done());
  finish.set_value();
  EXPECT_TRUE(first->value());
  EXPECT_TRUE(second->value());
  EXPECT_EQ(begun.load(), 2);
  EXPECT_TRUE(node.context().response_queues.empty());
}

}  // namespace
}  // namespace cc::service
