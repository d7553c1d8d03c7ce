#include "server/service/changes/changes.h"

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
constexpr ChangeNumber kOpened = 2;  // The first change publishes the config.

class ChangesTest : public testing::Test {
 protected:
  ChangesTest() {
    node.create_user("li", {{.role = Role::publisher}});
    node.create_user("zhang", {{.role = Role::publisher}});
    EXPECT_TRUE(publish("a: 1\n"));
    log::Command command;
    command.mutable_put_environment()->set_name("prod");
    command.mutable_put_environment()->set_approvals(1);
    node.must_propose(std::move(command));
  }
  Result<PublishResult> publish(const std::string& content) {
    return node.run(service::publish_config(node.services(), node.admin_context(),
                                            {.address = kReviewed, .source = NewContent{content}}));
  }
  RequestContext as(const std::string& user) { return node.make_context(node.make_bearer_token(user)); }
  Result<ChangeResult> open(const std::string& user, contract::EditRequest item) {
    return node.run(
        put_change(node.services(), as(user), {.title = "Raise a", .edits = to_proposed_edits({std::move(item)})}));
  }
  Change read(ChangeNumber which) {
    return node.queries().get_change(which, {}, [](const ConfigAddress&) { return true; }).value();
  }
  Result<ChangeResult> schedule(Timestamp due) {
    return node.run(publish_change(node.services(), as("li"), {.change = {kOpened}, .publish_at = due}, {}));
  }
  Result<ChangeResult> start_gray_release() {
    return node.run(publish_change(
        node.services(), as("li"),
        {.change = {kOpened}, .targeting = contract::Targeting{.percent = contract::Percent{2000}}}, {}));
  }
  void approve(const std::string& user, ChangeNumber number) {
    const auto done = node.run(
        review_change(node.services(), as(user), {.change = {number}, .verdict = "approve"}, read(number).revision));
    ASSERT_TRUE(done) << done.error().message;
  }
  std::string content() { return node.view().find(kReviewed.to_string())->content.unchecked_bytes(); }

  TestNode node;
};

TEST_F(ChangesTest, RejectsChangedAndOutdatedDrafts) {
  const auto draft =
      node.run(save_draft(node.services(), as("li"), {.address = kReviewed, .source = NewContent{"a: 2\n"}}));
  ASSERT_TRUE(draft);
  EXPECT_EQ(open("zhang", {.address = kReviewed, .draft_revision = draft->revision - 1}).error().code, Code::conflict);
  ASSERT_TRUE(open("zhang", {.address = kReviewed, .draft_revision = draft->revision}));
  EXPECT_EQ(read(kOpened).authors, (std::vector<std::string>{"li", "zhang"}));
}

TEST_F(ChangesTest, KeepsConfigsAsTheyAre) {
  const ConfigAddress other = ConfigAddress::parse("prod/shop/default/other.yaml").value();
  const auto put = [&](std::uint64_t number, std::vector<contract::EditRequest> configs) {
    return node.run(put_change(node.services(), as("li"),
                               {.number = number, .title = "Both", .edits = to_proposed_edits(std::move(configs))}));
  };
  ASSERT_TRUE(put(0, {{.address = kReviewed, .content = "a: 2\n"}, {.address = other, .content = "b: 2\n"}}));
  approve("zhang", kOpened);
  ASSERT_TRUE(put(kOpened, {{.address = kReviewed, .keep = true}, {.address = other, .keep = true}}));
  EXPECT_EQ(read(kOpened).edits[0].approvals.size(), 1u) << "nothing has changed";

  RequestContext emergency = node.admin_context();
  emergency.emergency_reason = "the shop is down";
  ASSERT_TRUE(node.run(
      service::publish_config(node.services(), emergency, {.address = other, .source = NewContent{"b: 9\n"}})));
  ASSERT_TRUE(put(kOpened, {{.address = kReviewed, .content = "a: 3\n"}, {.address = other, .keep = true}}));
  const Change now = read(kOpened);
  ASSERT_EQ(now.edits.size(), 2u);
  EXPECT_TRUE(now.edits[0].approvals.empty());
  EXPECT_EQ(now.edits[1].content, "b: 2\n");
  EXPECT_EQ(now.edits[1].base_release, 0u) << "it must still be updated, because it does not contain b: 9";

  EXPECT_EQ(put(kOpened, {{.address = ConfigAddress::parse("prod/shop/default/none.yaml").value(), .keep = true}})
                .error()
                .code,
            Code::not_found);
  EXPECT_EQ(put(0, {{.address = other, .keep = true}}).error().code, Code::invalid_argument);
}

TEST_F(ChangesTest, OnlyChecksAChangeInADryRun) {
  RequestContext ctx = as("li");
  ctx.dry_run = true;
  const auto check = [&](std::string title, std::string content) {
    return node.run(put_change(
        node.services(), ctx,
        {.title = std::move(title), .edits = {{.address = kReviewed, .source = NewContent{std::move(content)}}}}));
  };
  EXPECT_TRUE(check("Raise a", "a: 2\n"));
  EXPECT_EQ(check("Raise a", "a: [\n").error().code, Code::invalid_argument);
  EXPECT_EQ(check(std::string(300, 'x'), "a: 2\n").error().code, Code::invalid_argument);
  EXPECT_EQ(node.queries().get_change(kOpened, {}).error().code, Code::not_found);
}

TEST_F(ChangesTest, PublishesAScheduledChangeAsTheUserWhoScheduledIt) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  approve("zhang", kOpened);
  const Timestamp due = node.clock().wall_time() + 1h;
  ASSERT_TRUE(schedule(due));
  node.clock().advance(1h);
  ASSERT_TRUE(node.run(publish_due_change(node.services(), kOpened)));
  EXPECT_EQ(content(), "a: 2\n");
  EXPECT_EQ(node.view().find(kReviewed.to_string())->author, "li");
  EXPECT_TRUE(node.run(publish_due_change(node.services(), kOpened))) << "it is done already";
}

TEST_F(ChangesTest, DoesNotPublishAChangeWhoseScheduleWasCancelledAtThePreviousLeader) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  approve("zhang", kOpened);
  const Timestamp due = node.clock().wall_time() + 1h;
  ASSERT_TRUE(schedule(due));
  node.clock().advance(1h);
  node.cluster().hold_barriers = true;
  auto publishing = node.start(publish_due_change(node.services(), kOpened));
  node.run_until([&] { return !node.cluster().held_barriers.empty(); });
  ASSERT_TRUE(node.run(pause_change(node.services(), as("li"), {.number = kOpened})));
  node.cluster().held_barriers.front()({});
  ASSERT_TRUE(publishing->wait_for_result());
  EXPECT_EQ(content(), "a: 1\n");
  EXPECT_EQ(read(kOpened).state, ChangeState::open);
}

TEST_F(ChangesTest, RecordsWhyAScheduledChangeCannotBePublished) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  approve("zhang", kOpened);
  const auto fails = [&](Timestamp due) {
    EXPECT_TRUE(schedule(due));
    node.clock().advance(3h);
    EXPECT_TRUE(node.run(publish_due_change(node.services(), kOpened)));
    EXPECT_EQ(read(kOpened).state, ChangeState::open);
    EXPECT_FALSE(read(kOpened).publish_at);
    return read(kOpened).events.back().text;
  };
  EXPECT_THAT(fails(node.clock().wall_time() + 1h), HasReason("schedule_missed")) << "two hours late";
  const Timestamp due = node.clock().wall_time() + 3h;
  ASSERT_TRUE(schedule(due));
  node.change_grant("li", {.role = Role::publisher}, true);
  node.clock().advance(3h);
  ASSERT_TRUE(node.run(publish_due_change(node.services(), kOpened)));
  EXPECT_THAT(read(kOpened).events.back().text,
              HasReason("user_missing_permission_in_scope", {{"name", "li"}, {"action", errors::ActionPublish{}}}));
  EXPECT_EQ(content(), "a: 1\n");
}

// Otherwise, a node that is behind the others would publish the old contents with the approvals of the new ones.
TEST_F(ChangesTest, PublishesTheContentsThatTheUserHasSeenOnAnotherNode) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  const RequestContext ctx = as("li");
  const Revision seen = node.view().revision() + 1;
  node.cluster().hold_barriers = true;
  auto publishing = node.start(publish_change(node.services(), ctx, {.change = {kOpened}}, seen));
  node.run_until([&] { return !node.cluster().held_barriers.empty(); });
  ASSERT_TRUE(
      node.run(put_change(node.services(), as("li"),
                          {.number = kOpened, .edits = {{.address = kReviewed, .source = NewContent{"a: 3\n"}}}})));
  ASSERT_EQ(read(kOpened).revision, seen);
  approve("zhang", kOpened);
  node.cluster().held_barriers.front()({});
  const auto published = publishing->wait_for_result();
  ASSERT_TRUE(published) << published.error().message;
  EXPECT_EQ(content(), "a: 3\n");
}

TEST_F(ChangesTest, DoesNotPublishContentsThatTheUserHasNotSeen) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  approve("zhang", kOpened);
  for (const Revision seen : {read(kOpened).revision - 1, read(kOpened).revision + 1}) {
    const auto published = node.run(publish_change(node.services(), as("li"), {.change = {kOpened}}, seen));
    ASSERT_FALSE(published);
    EXPECT_EQ(published.error().code, Code::conflict);
  }
  EXPECT_EQ(content(), "a: 1\n");
}

TEST_F(ChangesTest, StartsAGrayReleaseThatCanBePublished) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  EXPECT_EQ(start_gray_release().error().code, Code::permission_denied);
  approve("zhang", kOpened);
  const auto started = start_gray_release();
  ASSERT_TRUE(started) << started.error().message;
  EXPECT_EQ(content(), "a: 1\n");
  EXPECT_EQ(node.view().find(kReviewed.to_string())->overlay->find(kOpened)->content.unchecked_bytes(), "a: 2\n");
  const auto published = node.run(publish_change(node.services(), as("li"), {.change = {kOpened}}, {}));
  ASSERT_TRUE(published) << published.error().message;
  EXPECT_EQ(content(), "a: 2\n");
  EXPECT_EQ(read(kOpened).state, ChangeState::published);
}

TEST_F(ChangesTest, DoesNotPublishAChangeScheduledByADeletedUser) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  approve("zhang", kOpened);
  const Timestamp due = node.clock().wall_time() + 1h;
  ASSERT_TRUE(schedule(due));
  log::Command command;
  command.mutable_delete_user()->set_name("li");
  node.must_propose(std::move(command));
  node.create_user("li", {{.role = Role::publisher}});
  node.clock().advance(1h);
  ASSERT_TRUE(node.run(publish_due_change(node.services(), kOpened)));
  EXPECT_EQ(content(), "a: 1\n");
}

TEST_F(ChangesTest, RequiresPermissionAndAReasonForAnEmergency) {
  RequestContext ctx = as("li");
  ctx.emergency_reason = "the shop is down";
  const auto publish_so = [&] {
    return node.run(
        service::publish_config(node.services(), ctx, {.address = kReviewed, .source = NewContent{"a: 3\n"}}));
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

TEST_F(ChangesTest, RecognisesARepeatedEmergency) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  RequestContext ctx = node.admin_context();
  ctx.emergency_reason = "the shop is down";
  for (const bool repeated : {false, true}) {
    const auto published = node.run(publish_change(node.services(), ctx, {.change = {kOpened}}, {}));
    ASSERT_TRUE(published) << published.error().message;
    EXPECT_EQ(published->replayed, repeated);
  }
}

TEST_F(ChangesTest, RequiresPermissionForAnEmergencyToPublishAGrayRelease) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  approve("zhang", kOpened);
  ASSERT_TRUE(start_gray_release());
  const auto publish_all = [&] {
    RequestContext ctx = as("li");
    ctx.emergency_reason = "the shop is down";
    return node.run(publish_change(node.services(), ctx, {.change = {kOpened}}, {}));
  };
  node.change_grant("li", {.role = Role::emergency, .scope = {.environment = "prod", .application = "store"}});
  EXPECT_EQ(publish_all().error().code, Code::permission_denied);
  node.change_grant("li", {.role = Role::emergency, .scope = {.environment = "prod", .application = "shop"}});
  EXPECT_TRUE(publish_all());
}

TEST_F(ChangesTest, CopiesTheEditsOfAStoppedChange) {
  ASSERT_TRUE(open("li", {.address = kReviewed, .content = "a: 2\n"}));
  approve("zhang", kOpened);
  ASSERT_TRUE(start_gray_release());
  ASSERT_TRUE(node.run(stop_change(node.services(), as("zhang"), {.number = kOpened})));
  const auto copy = node.run(open_change(node.services(), as("li"), {.from = kOpened}));
  ASSERT_TRUE(copy) << copy.error().message;
  const Change change = read(copy->number);
  EXPECT_EQ(change.title, "Raise a");
  EXPECT_EQ(change.edits.at(0).content, "a: 2\n");
  EXPECT_TRUE(change.edits.at(0).approvals.empty());
}

}  // namespace
}  // namespace cc::service
