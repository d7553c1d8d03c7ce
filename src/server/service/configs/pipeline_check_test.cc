#include "server/service/configs/pipeline_check.h"

#include <chrono>
#include <string>

#include <gtest/gtest.h>

#include "server/service/access/access_keys.h"
#include "server/service/configs/configs.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

class ScriptWrites : public testing::Test {
 protected:
  enum class Protocol { native, without_force };

  void publish_by_hand(const std::string& content) {
    ASSERT_TRUE(node.run(
        publish_config(node.services(), node.admin_context(), {.address = address, .source = NewContent{content}})));
  }
  bool is_accepted(Protocol protocol, const std::string& content) {
    const auto published = node.run(publish_config(node.services(), node.make_context("Bearer " + token),
                                                   {.address = address, .source = NewContent{content}},
                                                   {.via_compat_protocol = protocol == Protocol::without_force}));
    EXPECT_TRUE(published || published.error().code == Code::conflict) << published.error().message;
    return published.has_value();
  }

  TestNode node;
  const ConfigAddress address = ConfigAddress::parse("dev/shop/default/a.yaml").value();
  const std::string token = node.run(create_access_key(node.services(), node.admin_context(),
                                                       {.environment = "dev", .role = Role::publisher}))
                                .value()
                                .token;
};

TEST_F(ScriptWrites, AreRefusedForADayIfTheyCannotBeForced) {
  ASSERT_TRUE(is_accepted(Protocol::native, "pool: 4"));
  publish_by_hand("pool: 5");
  node.clock().advance(std::chrono::hours(23));
  EXPECT_FALSE(is_accepted(Protocol::without_force, "pool: 4"));
  node.clock().advance(std::chrono::hours(2));
  EXPECT_FALSE(is_accepted(Protocol::native, "pool: 4"));
  EXPECT_TRUE(is_accepted(Protocol::without_force, "pool: 4"));
}

TEST_F(ScriptWrites, MayHaveAValueThatPeopleWroteAndReplacedLongAgo) {
  publish_by_hand("pool: 3");
  publish_by_hand("pool: 4");
  node.clock().advance(std::chrono::hours(25));
  publish_by_hand("pool: 5");
  EXPECT_FALSE(is_accepted(Protocol::native, "pool: 4"));
  EXPECT_TRUE(is_accepted(Protocol::native, "pool: 3"));
}

}  // namespace
}  // namespace cc::service
