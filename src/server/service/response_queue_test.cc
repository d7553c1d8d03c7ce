#include "server/service/response_queue.h"

#include <chrono>
#include <functional>
#include <future>
#include <string>
#include <utility>

#include <gmock/gmock.h>

#include "server/service/test_node.h"

namespace cc::service {
namespace {

Task<Result<>> run_in_turn(ServiceContext& services, identity::QuotaOwner owner, SteadyTime deadline,
                           std::function<void()> job) {
  ResponseQueueTicket turn(services, owner);
  CO_TRYV(co_await turn.await_turn(deadline));
  co_return co_await turn.await_turn_and_run(std::move(job));
}

TEST(ResponseWork, GivesEachOwnerOnePlaceOnTheWorkers) {
  TestNode node;
  const auto ann = identity::QuotaOwner::from_user("ann"), bob = identity::QuotaOwner::from_user("bob");
  const SteadyTime now = node.clock().now(), later = now + std::chrono::minutes(1);
  std::promise<void> finish;
  const std::future<void> finished = finish.get_future();
  const auto first = node.start(run_in_turn(node.services(), ann, later, [&] { finished.wait(); }));
  const auto second = node.start(run_in_turn(node.services(), ann, later, [] {}));
  const auto refused = node.run(run_in_turn(node.services(), ann, now, [] {}));
  EXPECT_TRUE(!refused && refused.error().code == Code::timeout);
  EXPECT_TRUE(node.run(run_in_turn(node.services(), bob, later, [] {}))) << "another owner does not wait";
  EXPECT_FALSE(second->done());
  finish.set_value();
  EXPECT_TRUE(first->wait_for_result());
  EXPECT_TRUE(second->wait_for_result());
  EXPECT_TRUE(node.services().response_queues.empty());
}

TEST(ShortWork, LetsOthersGoFirstWhenTheTimeOfItsOwnerIsUsedUp) {
  TestNode node;
  ServiceContext& services = node.services();
  const RequestContext busy = node.admin_context(), other = node.anonymous_context();
  ASSERT_TRUE(
      node.run(run_with_cpu_budget(services, busy, [&] { node.clock().advance(std::chrono::milliseconds(10)); })));
  ASSERT_TRUE(services.cpu_budget.is_exhausted(node.clock(), busy.quota_owner()));
  EXPECT_FALSE(services.cpu_budget.is_exhausted(node.clock(), other.quota_owner()));

  std::string order;
  TaskGroup requests(services.io.get_executor());
  const auto request = [](ServiceContext& on, const RequestContext& by, std::string& out, char name) -> Task<> {
    EXPECT_TRUE(co_await run_with_cpu_budget(on, by, [&] { out += name; }));
  };
  for (int i = 0; i < 3; ++i)
    requests.spawn("busy", request(services, busy, order, 'b'));
  requests.spawn("other", request(services, other, order, 'o'));
  node.run_until([&] { return requests.size() == 0; });
  EXPECT_LE(order.find('o'), 1u) << order;
  EXPECT_EQ(order.size(), 4u);

  node.clock().advance(std::chrono::seconds(1));
  EXPECT_FALSE(services.cpu_budget.is_exhausted(node.clock(), busy.quota_owner()));
}

}  // namespace
}  // namespace cc::service
