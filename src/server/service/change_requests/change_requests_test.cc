#include "server/service/change_requests/change_requests.h"

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "base/text/text.h"
#include "server/identity/errors.h"
#include "server/service/configs/drafts.h"
#include "server/service/test_node.h"

namespace cc::service {
namespace {

using namespace std::chrono_literals;

const ConfigAddress kReviewed = ConfigAddress::parse("prod/shop/default/application.yaml").value();

class ChangeRequestsTest : public testing::Test {
 protected:
  ChangeRequestsTest() {
    node.create_user("li", {{.role = Role::publisher}});
    node.create_user("zhang", {{.role = Role::publisher}});
    publish("a: 1\n");
    log::Command command;
    command.mutable_put_environment()->set_name("prod");
    command.mutable_put_environment()->set_approvals(1);
    node.must_propose(std::move(command));
  }
  Result<PublishResult> publish(const std::string& content) {
    return node.run(service::publish_config(node.services(), node.admin_context(),
                                            {.address = kReviewed, .content = content, .format = {}, .comment = {}}));
  }
  RequestContext as(const std::string& user) { return node.make_context(node.make_bearer_token(user)); }
  Result<ChangeRequestResult> open(const std::string& user, ChangeRequestItem item) {
    return node.run(put_change_request(node.services(), as(user), {.title = "Raise a", .configs = {std::move(item)}}));
  }
  ChangeRequest read(std::uint64_t number) { return node.queries().get_change_request(number).value(); }
  void approve(const std::string& user, std::uint64_t number) {
    const auto done = node.run(review_change_request(
        node.services(), as(user), {.request = {number}, .verdict = "approve"}, read(number).revision));
    ASSERT_TRUE(done) << done.error().message;
  }
  std::string content() { return node.view().find(kReviewed.to_string())->content.unchecked_bytes(); }

  TestNode node;
};

TEST_F(ChangeRequestsTest, RejectsChangedAndOutdatedDrafts) {
  const auto draft = node.run(save_draft(
      node.services(), as("li"),
      {.address = kReviewed, .content = "a: 2\n", .format = {}, .expected_revision = {}, .base_release = {}}));
  ASSERT_TRUE(draft);
  EXPECT_EQ(open("zhang", {.address = kReviewed, .draft_revision = draft->revision - 1}).error().code, Code::conflict);
  ASSERT_TRUE(open("zhang", {.address = kReviewed, .draft_revision = draft->revision}));
  EXPECT_EQ(read(1).authors, (std::vector<std::string>{"li", "zhang"}));
}

TEST_F(ChangeRequestsTest, KeepsConfigsAsTheyAre) {
  const ConfigAddress other = ConfigAddress::parse("prod/shop/default/other.yaml").value();
  const auto put = [&](std::uint64_t number, std::vector<ChangeRequestItem> configs) {
    return node.run(put_change_request(node.services(), as("li"),
                                       {.number = number, .title = "Both", .configs = std::move(configs)}));
  };
  ASSERT_TRUE(put(0, {{.address = kReviewed, .content = "a: 2\n"}, {.address = other, .content = "b: 2\n"}}));
  approve("zhang", 1);
  ASSERT_TRUE(put(1, {{.address = kReviewed, .keep = true}, {.address = other, .keep = true}}));
  EXPECT_EQ(read(1).approvals.size(), 1u) << "nothing has changed";

  RequestContext emergency = node.admin_context();
  emergency.emergency_reason = "the shop is down";
  ASSERT_TRUE(node.run(service::publish_config(node.services(), emergency, {.address = other, .content = "b: 9\n"})));
  ASSERT_TRUE(put(1, {{.address = kReviewed, .content = "a: 3\n"}, {.address = other, .keep = true}}));
  const ChangeRequest now = read(1);
  ASSERT_EQ(now.configs.size(), 2u);
  EXPECT_TRUE(now.approvals.empty());
  EXPECT_EQ(now.configs[1].content, "b: 2\n");
  EXPECT_EQ(now.configs[1].base_release, 0u) << "it must still be updated, because it does not contain b: 9";

  EXPECT_EQ(
      put(1, {{.address = ConfigAddress::parse("prod/shop/default/none.yaml").value(), .keep = true}}).error().code,
      Code::not_found);
  EXPECT_EQ(put(0, {{.address = other, .keep = true}}).error().code, Code::invalid_argument);
}

TEST_F(ChangeRequestsTest, OnlyChecksARequestInADryRun) {
  RequestContext ctx = as("li");
  ctx.dry_run = true;
  const auto check = [&](std::string title, std::string content) {
    return node.run(put_change_request(
        node.services(), ctx,
        {.title = std::move(title), .configs = {{.address = kReviewed, .content = std::move(content)}}}));
  };
  EXPECT_TRUE(check("Raise a", "a: 2\n"));
  EXPECT_EQ(check("Raise a", "a: [\n").error().code, Code::invalid_argument);
  EXPECT_EQ(check(std::string(300, 'x'), "a: 2\n").error().code, Code::invalid_argument);
  EXPECT_EQ(node.queries().get_change_request(1).error().code, Code::not_found);
}

TEST_F(ChangeRequestsTest, PublishesAScheduledRequestAsTheUserWhoScheduledIt) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  approve("zhang", 1);
  const Timestamp due = node.clock().wall_time() + 1h;
  ASSERT_TRUE(node.run(schedule_change_request(node.services(), as("li"), 1, due, {})));
  node.clock().advance(1h);
  ASSERT_TRUE(node.run(publish_due_change_request(node.services(), {.number = 1, .due_at = due})));
  EXPECT_EQ(content(), "a: 2\n");
  EXPECT_EQ(node.view().find(kReviewed.to_string())->author, "li");
  EXPECT_TRUE(node.run(publish_due_change_request(node.services(), {.number = 1, .due_at = due})))
      << "it is done already";
}

TEST_F(ChangeRequestsTest, DoesNotPublishARequestWhoseScheduleWasCancelledAtThePreviousLeader) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  approve("zhang", 1);
  const Timestamp due = node.clock().wall_time() + 1h;
  ASSERT_TRUE(node.run(schedule_change_request(node.services(), as("li"), 1, due, {})));
  node.clock().advance(1h);
  node.cluster().hold_barriers = true;
  auto publishing = node.start(publish_due_change_request(node.services(), {.number = 1, .due_at = due}));
  node.run_until([&] { return !node.cluster().held_barriers.empty(); });
  ASSERT_TRUE(node.run(schedule_change_request(node.services(), as("li"), 1, {}, {})));
  node.cluster().held_barriers.front()({});
  ASSERT_TRUE(publishing->wait_for_result());
  EXPECT_EQ(content(), "a: 1\n");
  EXPECT_EQ(read(1).status, "open");
}

TEST_F(ChangeRequestsTest, RecordsWhyAScheduledRequestCannotBePublished) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  approve("zhang", 1);
  const auto fails = [&](Timestamp due) {
    EXPECT_TRUE(node.run(schedule_change_request(node.services(), as("li"), 1, due, {})));
    node.clock().advance(3h);
    EXPECT_TRUE(node.run(publish_due_change_request(node.services(), {.number = 1, .due_at = due})));
    EXPECT_EQ(read(1).status, "open");
    EXPECT_FALSE(read(1).publish_at);
    return read(1).events.back().text;
  };
  EXPECT_THAT(fails(node.clock().wall_time() + 1h), HasReason("schedule_missed")) << "two hours late";
  const Timestamp due = node.clock().wall_time() + 3h;
  ASSERT_TRUE(node.run(schedule_change_request(node.services(), as("li"), 1, due, {})));
  node.change_grant("li", {.role = Role::publisher}, true);
  node.clock().advance(3h);
  ASSERT_TRUE(node.run(publish_due_change_request(node.services(), {.number = 1, .due_at = due})));
  EXPECT_THAT(read(1).events.back().text,
              HasReason("user_missing_permission_in_scope", {{"name", "li"}, {"action", errors::ActionPublish{}}}));
  EXPECT_EQ(content(), "a: 1\n");
}

// Otherwise, a node that is behind the others would publish the old contents with the approvals of the new ones.
TEST_F(ChangeRequestsTest, PublishesTheContentsThatTheUserHasSeenOnAnotherNode) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  const RequestContext ctx = as("li");
  const Revision seen = node.view().revision() + 1;
  node.cluster().hold_barriers = true;
  auto publishing = node.start(publish_change_request(node.services(), ctx, {.number = 1, .revision = seen}));
  node.run_until([&] { return !node.cluster().held_barriers.empty(); });
  ASSERT_TRUE(node.run(put_change_request(node.services(), as("li"),
                                          {.number = 1, .configs = {{.address = kReviewed, .content = "a: 3\n"}}})));
  ASSERT_EQ(read(1).revision, seen);
  approve("zhang", 1);
  node.cluster().held_barriers.front()({});
  const auto published = publishing->wait_for_result();
  ASSERT_TRUE(published) << published.error().message;
  EXPECT_EQ(content(), "a: 3\n");
}

TEST_F(ChangeRequestsTest, DoesNotPublishContentsThatTheUserHasNotSeen) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  approve("zhang", 1);
  for (const Revision seen : {read(1).revision - 1, read(1).revision + 1}) {
    const auto published = node.run(publish_change_request(node.services(), as("li"), {.number = 1, .revision = seen}));
    ASSERT_FALSE(published);
    EXPECT_EQ(published.error().code, Code::conflict);
  }
  EXPECT_EQ(content(), "a: 1\n");
}

TEST_F(ChangeRequestsTest, StartsAGrayReleaseThatCanBePromoted) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  const auto start = [&] {
    return node.run(start_gray_change_request(node.services(), as("li"), {.number = 1},
                                              {.address = {}, .name = "canary", .share = 2000}));
  };
  EXPECT_EQ(start().error().code, Code::permission_denied);
  approve("zhang", 1);
  const auto started = start();
  ASSERT_TRUE(started) << started.error().message;
  EXPECT_EQ(content(), "a: 1\n");
  EXPECT_EQ(node.view().find(kReviewed.to_string())->gray_releases->find("canary")->content.unchecked_bytes(),
            "a: 2\n");
  const auto promoted = node.run(promote_gray_release(node.services(), as("li"), kReviewed, "canary", "", {}));
  ASSERT_TRUE(promoted) << promoted.error().message;
  EXPECT_EQ(content(), "a: 2\n");
  EXPECT_EQ(read(1).status, "published");
}

// Otherwise, its instances would keep the old content until each node is restarted.
TEST_F(ChangeRequestsTest, EndsItsOtherGrayReleasesWhenOneIsPromoted) {
  const auto start = [&](const std::string& name) {
    approve("zhang", 1);
    const auto started = node.run(start_gray_change_request(node.services(), as("li"), {.number = 1},
                                                            {.address = {}, .name = name, .share = 2000}));
    ASSERT_TRUE(started) << started.error().message;
  };
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  start("first");
  ASSERT_TRUE(node.run(put_change_request(node.services(), as("li"),
                                          {.number = 1, .configs = {{.address = kReviewed, .content = "a: 3\n"}}})));
  start("second");
  EXPECT_EQ(node.view().find(kReviewed.to_string())->gray_releases->contents().size(), 2u);
  const auto promoted = node.run(promote_gray_release(node.services(), as("li"), kReviewed, "second", "", {}));
  ASSERT_TRUE(promoted) << promoted.error().message;
  EXPECT_EQ(read(1).status, "published");
  EXPECT_EQ(content(), "a: 3\n");
  EXPECT_EQ(node.view().find(kReviewed.to_string())->gray_releases->contents().size(), 0u);
}

TEST_F(ChangeRequestsTest, DoesNotPublishARequestScheduledByADeletedUser) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  approve("zhang", 1);
  const Timestamp due = node.clock().wall_time() + 1h;
  ASSERT_TRUE(node.run(schedule_change_request(node.services(), as("li"), 1, due, {})));
  log::Command command;
  command.mutable_delete_user()->set_name("li");
  node.must_propose(std::move(command));
  node.create_user("li", {{.role = Role::publisher}});
  node.clock().advance(1h);
  ASSERT_TRUE(node.run(publish_due_change_request(node.services(), {.number = 1, .due_at = due})));
  EXPECT_EQ(content(), "a: 1\n");
}

TEST_F(ChangeRequestsTest, RequiresPermissionAndAReasonForAnEmergency) {
  RequestContext ctx = as("li");
  ctx.emergency_reason = "the shop is down";
  const auto publish_so = [&] {
    return node.run(service::publish_config(node.services(), ctx,
                                            {.address = kReviewed, .content = "a: 3\n", .format = {}, .comment = {}}));
  };
  EXPECT_EQ(publish_so().error().code, Code::permission_denied);
  node.change_grant("li", {.role = Role::emergency, .scope = {.environment = "prod"}});
  ctx = as("li");
  ctx.emergency_reason = " ";
  EXPECT_EQ(publish_so().error().code, Code::invalid_argument);
  ctx.emergency_reason = "the shop is down";
  const auto done = publish_so();
  ASSERT_TRUE(done) << done.error().message;
  EXPECT_TRUE(done->is_emergency);
}

TEST_F(ChangeRequestsTest, RecognisesARepeatedEmergency) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  RequestContext ctx = node.admin_context();
  ctx.emergency_reason = "the shop is down";
  for (const bool repeated : {false, true}) {
    const auto published = node.run(publish_change_request(node.services(), ctx, {.number = 1}));
    ASSERT_TRUE(published) << published.error().message;
    EXPECT_EQ(published->replayed, repeated);
  }
}

TEST_F(ChangeRequestsTest, RequiresPermissionForAnEmergencyInAllApplicationsOfAGrayRelease) {
  const ConfigAddress other = ConfigAddress::parse("prod/store/default/application.yaml").value();
  RequestContext admin = node.admin_context();
  admin.emergency_reason = "the store is down";
  ASSERT_TRUE(node.run(service::publish_config(node.services(), admin, {.address = other, .content = "b: 1\n"})));
  ASSERT_TRUE(node.run(put_change_request(
      node.services(), as("li"),
      {.title = "Both",
       .configs = {{.address = kReviewed, .content = "a: 2\n"}, {.address = other, .content = "b: 2\n"}}})));
  approve("zhang", 1);
  ASSERT_TRUE(node.run(start_gray_change_request(node.services(), as("li"), {.number = 1},
                                                 {.address = {}, .name = "canary", .share = 2000})));
  const auto promote = [&] {
    RequestContext ctx = as("li");
    ctx.emergency_reason = "the shop is down";
    return node.run(promote_gray_release(node.services(), ctx, kReviewed, "canary", "", {}));
  };
  node.change_grant("li", {.role = Role::emergency, .scope = {.environment = "prod", .application = "shop"}});
  EXPECT_EQ(promote().error().code, Code::permission_denied);
  node.change_grant("li", {.role = Role::emergency, .scope = {.environment = "prod", .application = "store"}});
  const auto promoted = promote();
  ASSERT_TRUE(promoted) << promoted.error().message;
  EXPECT_EQ(promoted->published.size(), 2u);
}

}  // namespace
}  // namespace cc::service
