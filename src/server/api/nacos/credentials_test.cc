#include "server/api/nacos/credentials.h"

#include <latch>

#include <gtest/gtest.h>

#include "server/service/access/users.h"
#include "server/service/test_node.h"

namespace cc::api::nacos {
namespace {

// Otherwise a client could try any number of passwords against the cache while the workers are busy.
TEST(NacosLoginCache, CountsAWrongGuessThatIsNeverHashed) {
  service::TestNode node;
  service::ServiceContext& services = node.services();
  ASSERT_TRUE(node.run(
      put_user(services, node.admin_context(), {.name = "ann", .display_name = {}, .password = "password of ann"})));
  LoginCache cache(services);
  const auto log_in = [&](const char* password) {
    return cache.log_in(node.anonymous_context(), {.authorization = "", .user = "ann", .password = password});
  };
  ASSERT_TRUE(node.run(log_in("password of ann")));

  const auto busy = std::make_shared<std::latch>(1);
  const auto partial_message = std::make_shared<std::latch>(service::WorkerPools::kPasswordHashThreads);
  for (std::size_t i = 0; i < service::WorkerPools::kPasswordHashThreads; ++i) {
    asio::post(services.workers.pool(service::WorkKind::password_hash), [busy, partial_message] {
      partial_message->count_down();
      busy->wait();
    });
  }
  partial_message->wait();  // the worker of the first login could still take the guess
  EXPECT_TRUE(node.run(log_in("password of ann"))) << "needs no worker";
  const auto guess = node.start(log_in("a guess"));
  node.run_until_idle();
  node.clock().advance(services.request_timeout + std::chrono::seconds(1));
  busy->count_down();
  EXPECT_EQ(guess->wait_for_result().error().code, Code::timeout);
  EXPECT_EQ(services.lockout.get_status("ann").failure_count, 1U);
}

}  // namespace
}  // namespace cc::api::nacos
