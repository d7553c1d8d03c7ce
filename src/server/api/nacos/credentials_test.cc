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
  service::Context& context = node.context();
  ASSERT_TRUE(
      node.run(put_user(context, node.admin(), {.name = "ann", .display_name = {}, .password = "password of ann"})));
  LoginCache cache(context);
  const auto log_in = [&](const char* password) {
    return cache.log_in(node.nobody(), {.authorization = "", .user = "ann", .password = password});
  };
  ASSERT_TRUE(node.run(log_in("password of ann")));

  const auto busy = std::make_shared<std::latch>(1);
  const auto begun = std::make_shared<std::latch>(service::Workers::kPasswords);
  for (std::size_t i = 0; i < service::Workers::kPasswords; ++i) {
    asio::post(context.workers.of(service::Work::password), [busy, begun] {
      begun->count_down();
      busy->wait();
    });
  }
  begun->wait();  // the worker of the first login could still take the guess
  EXPECT_TRUE(node.run(log_in("password of ann"))) << "needs no worker";
  const auto guess = node.start(log_in("a guess"));
  node.settle();
  node.clock().advance(context.timeout + std::chrono::seconds(1));
  busy->count_down();
  EXPECT_EQ(guess->value().error().code, Code::timeout);
  EXPECT_EQ(context.lockout.status_of("ann").failures, 1U);
}

}  // namespace
}  // namespace cc::api::nacos
