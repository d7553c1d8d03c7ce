#include "server/service/cluster/read_consistency.h"

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "server/service/configs/configs.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

using testing::HasSubstr;
using testing::SizeIs;

class ReadConsistencyTest : public testing::Test {
 protected:
  Revision publish(const std::string& content = "x") {
    return node
        .run(service::publish_config(node.services(), node.admin_context(),
                                     {.address = ConfigAddress::parse("dev/shop/default/a").value(),
                                      .source = NewContent{content, ConfigFormat::text}}))
        .value()
        .revision;
  }
  auto start(ReadConsistency consistency) {
    const RequestContext ctx = node.admin_context();
    return node.start(await_consistency(node.services(), ctx.session, ctx.deadline, consistency));
  }

  TestNode node;
};

TEST_F(ReadConsistencyTest, ReturnsImmediatelyIfTheNodeHasTheRevision) {
  const Revision revision = publish();
  EXPECT_TRUE(start({.min_revision = revision})->done());
  EXPECT_TRUE(start({})->done());
}

TEST_F(ReadConsistencyTest, WaitsForALaterRevision) {
  const Revision revision = publish();
  auto waiting = start({.min_revision = revision + 2});
  publish("1");
  EXPECT_FALSE(waiting->done());
  publish("2");
  EXPECT_TRUE(waiting->wait_for_result());
  EXPECT_EQ(node.view().revision(), revision + 2);
}

TEST_F(ReadConsistencyTest, ReportsItsOwnRevisionAfterATimeout) {
  const Revision revision = publish();
  const RequestContext ctx = node.admin_context();
  auto waiting = node.start(await_consistency(
      node.services(), ctx.session, node.clock().now() + std::chrono::milliseconds(5), {.min_revision = revision + 1}));
  EXPECT_FALSE(waiting->done());
  node.clock().advance(std::chrono::milliseconds(5));
  const auto late = waiting->wait_for_result();
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Code::timeout);
  EXPECT_THAT(late.error().message, HasSubstr("revision " + std::to_string(revision)));
  EXPECT_THAT(late.error().message, HasSubstr("another node"));
  EXPECT_THAT(late.error().details_json, HasSubstr("\"revision\":" + std::to_string(revision)));
  EXPECT_EQ(ctx.session->change_listener_count(), 0u);
}

TEST_F(ReadConsistencyTest, LimitsTheWait) {
  auto waiting = start({.min_revision = 1'000});  // the timeout of the call is 30 s
  node.clock().advance(kCatchUpTimeout - std::chrono::milliseconds(1));
  node.services().sessions.notify_all_listeners();
  node.run_until_idle();
  EXPECT_FALSE(waiting->done());
  node.clock().advance(std::chrono::milliseconds(1));
  node.services().sessions.notify_all_listeners();
  const auto late = waiting->wait_for_result();
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Code::timeout);
}

TEST_F(ReadConsistencyTest, EndsTheWaitAtShutdown) {
  auto waiting = start({.min_revision = 1'000});
  cancel_waiting_requests(node.services());
  const auto ended = waiting->wait_for_result();
  ASSERT_FALSE(ended);
  EXPECT_EQ(ended.error().code, Code::unavailable);
}

TEST_F(ReadConsistencyTest, EndsTheWaitWhenTheClientDisconnects) {
  auto waiting = start({.min_revision = 1'000});
  waiting->cancel();
  node.run_until([&] { return waiting->done(); });
  EXPECT_TRUE(waiting->has_exception());
  node.view().update({}, 1'000);  // must not access freed memory
}

TEST_F(ReadConsistencyTest, WaitsForTheBarrierOnAStrongRead) {
  node.cluster().hold_barriers = true;
  auto waiting = start({.linearizable = true});
  EXPECT_FALSE(waiting->done());
  ASSERT_THAT(node.cluster().held_barriers, SizeIs(1));
  node.cluster().held_barriers.front()({});
  EXPECT_TRUE(waiting->wait_for_result());
}

TEST_F(ReadConsistencyTest, RejectsAStrongReadWithoutALeader) {
  node.cluster().leaderless = true;
  const auto refused = start({.linearizable = true})->wait_for_result();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::unavailable);
  EXPECT_THAT(refused.error(), HasReason("read_without_strong_consistency"));
  EXPECT_TRUE(start({.min_revision = node.view().revision()})->wait_for_result());
}

TEST_F(ReadConsistencyTest, EndsAnUnansweredBarrierWithItsRequest) {
  node.cluster().hold_barriers = true;
  const RequestContext ctx = node.admin_context();
  const auto ended =
      node.run(await_consistency(node.services(), ctx.session, node.clock().now(), {.linearizable = true}));
  ASSERT_FALSE(ended);
  EXPECT_EQ(ended.error().code, Code::timeout);
}

}  // namespace
}  // namespace cc::service
