// Tests the gray releases of one change request, which change together.
#include "base/test_errors.h"
#include "store/state/change_requests/change_request_fixture.h"

namespace cc::state {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::chrono::minutes kEvery{30};

class GrayGroups : public ChangeRequests {
 protected:
  log::Command change(const std::string& address, const std::string& other = "") {
    log::Command command = commands.make_command();
    log::PutGrayRelease& op = *command.mutable_put_gray_release();
    set_address(*op.mutable_address(), address);
    op.set_name("canary");
    if (!other.empty()) set_address(*op.add_linked_configs(), other);
    return command;
  }
  log::Command step(const std::string& address, bool hold = false) {
    log::Command command = commands.make_command();
    log::StepGrayRelease& op = *command.mutable_step_gray_release();
    set_address(*op.mutable_address(), address);
    op.set_name("canary");
    op.set_revision(canary(address).revision);
    op.set_hold(hold);
    if (hold) op.set_problem("many errors");
    return command;
  }
  GrayRelease canary(const std::string& address) const { return gray_releases(address).at(0); }
  // The number of 100 instances with the new contents. Each of them has both or none.
  int count_with_both() const {
    const ReleasePtr item = find_release(kTestConfigAddress), other = find_release(kOtherTestConfigAddress);
    int found = 0;
    for (int i = 0; i < 100; ++i) {
      const InstanceIdentity who = make_instance_identity("shop-" + std::to_string(i), "", "");
      const bool is_new = item->gray_releases->select_release(item, who)->content.unchecked_bytes() == "a: 2\n";
      EXPECT_EQ(other->gray_releases->select_release(other, who)->content.unchecked_bytes() == "a: 2\n", is_new) << i;
      found += is_new ? 1 : 0;
    }
    return found;
  }
};

TEST_F(GrayGroups, HaveTheSameInstances) {
  open_for_two_configs();
  run_ok(publish_both_gray(20));
  EXPECT_THAT(canary(kTestConfigAddress).grouped_configs, ElementsAre(kOtherTestConfigAddress));
  EXPECT_NEAR(count_with_both(), 20, 3);
  log::Command more = change(kOtherTestConfigAddress, kTestConfigAddress);
  more.mutable_put_gray_release()->set_share(5000);
  EXPECT_THAT(run_ok(more).linked_configs(), ElementsAre(kTestConfigAddress));
  EXPECT_NEAR(count_with_both(), 50, 3);
}

TEST_F(GrayGroups, HaveTheSameShareBesideAnotherGrayReleaseOfOneConfig) {
  open_for_two_configs();
  log::Command beside = change(kOtherTestConfigAddress);
  beside.set_emergency_reason("a test");
  log::PutGrayRelease& op = *beside.mutable_put_gray_release();
  op.set_name("beside");
  op.set_share(3000);
  log::PublishConfigs content;
  *op.mutable_content() = TestCommandFactory::add_config(content, kOtherTestConfigAddress, "b: 3\n");
  run_ok(beside);
  EXPECT_THAT(run(publish_both_gray(80)), IsRejected(Code::conflict)) << "70 % are left";
  run_ok(publish_both_gray(20));
  EXPECT_EQ(canary(kTestConfigAddress).rule, gray_releases(kOtherTestConfigAddress).at(1).rule);
}

TEST_F(GrayGroups, TakeTheirStepsTogether) {
  open_for_two_configs();
  run_ok(publish_both_gray(10, {.shares = {5000, 10'000}, .interval = kEvery}));
  run_ok(step(kTestConfigAddress));
  EXPECT_EQ(canary(kOtherTestConfigAddress).rule.slot_count(), 5000u);
  EXPECT_EQ(canary(kOtherTestConfigAddress).due_at, canary(kTestConfigAddress).due_at);
  run_ok(step(kOtherTestConfigAddress, true));
  EXPECT_TRUE(canary(kTestConfigAddress).paused);
  EXPECT_EQ(canary(kTestConfigAddress).problem, "many errors");
}

TEST_F(GrayGroups, ArePromotedInOneCommit) {
  open_for_two_configs();
  run_ok(publish_both_gray(20));
  const log::Outcome outcome = run_ok(end_gray(kOtherTestConfigAddress, true, kTestConfigAddress));
  ASSERT_EQ(outcome.published_size(), 2);
  EXPECT_EQ(outcome.published(0).address(), kOtherTestConfigAddress) << "the named one is the first";
  EXPECT_EQ(outcome.published(0).revision(), outcome.published(1).revision());
  EXPECT_THAT(outcome.linked_configs(), ElementsAre(kTestConfigAddress));
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 2\n");
  EXPECT_EQ(request().status, "published");
  EXPECT_EQ(audit_records({.action = "gray.promote"}).size(), 2u);
}

// Otherwise the others would be published without it.
TEST_F(GrayGroups, AreNotPromotedIfOneCannotBe) {
  open_for_two_configs();
  run_ok(publish_both_gray(20, {.shares = {10'000}, .interval = kEvery, .promote = true}));
  log::Command fix = commands.publish(kOtherTestConfigAddress, "b: 3\n");
  fix.set_emergency_reason("a test");
  run_ok(fix);
  EXPECT_THAT(run(end_gray(kTestConfigAddress, true, kOtherTestConfigAddress)), IsRejected(Code::conflict));
  EXPECT_THAT(run(step(kTestConfigAddress)), IsRejected(Code::conflict));
  EXPECT_EQ(find_release(kTestConfigAddress)->content.unchecked_bytes(), "a: 1\n");
  EXPECT_EQ(canary(kTestConfigAddress).rule.slot_count(), 2000u);
}

TEST_F(GrayGroups, ReachNoMoreInstancesAfterTheirRequestIsWithdrawn) {
  open_for_two_configs();
  run_ok(require_approvals(0));
  run_ok(publish_both_gray(20, {.shares = {10'000}, .interval = kEvery}));
  run_ok(review("li", "withdraw"));
  log::Command wider = change(kTestConfigAddress, kOtherTestConfigAddress);
  wider.mutable_put_gray_release()->set_share(5000);
  for (const log::Command& command :
       {step(kTestConfigAddress), wider, end_gray(kTestConfigAddress, true, kOtherTestConfigAddress)})
    EXPECT_THAT(error_message(run(command)), HasSubstr("which was withdrawn"));
  EXPECT_EQ(canary(kOtherTestConfigAddress).rule.slot_count(), 2000u);
}

TEST_F(GrayGroups, TakeNoStepAfterTheirRequestGotOtherContents) {
  open_for_two_configs();
  run_ok(require_approvals(0));
  run_ok(publish_both_gray(20, {.shares = {10'000}, .interval = kEvery}));
  run_ok(put("li", "a: 3\n", 1));
  EXPECT_THAT(error_message(run(step(kTestConfigAddress))), HasReason("gray_change_request_changed"));
}

TEST_F(GrayGroups, AreAbandonedTogether) {
  open_for_two_configs();
  run_ok(publish_both_gray(20));
  EXPECT_THAT(run_ok(end_gray(kTestConfigAddress, false, kOtherTestConfigAddress)).linked_configs(),
              ElementsAre(kOtherTestConfigAddress));
  EXPECT_THAT(gray_releases(kOtherTestConfigAddress), IsEmpty());
  EXPECT_EQ(request().status, "open");
  run_ok(publish_both_gray(20));
  log::Command by_leader = end_gray(kTestConfigAddress, false);
  by_leader.mutable_end_gray_release()->set_reason("many errors");
  run_ok(by_leader);
  EXPECT_THAT(gray_releases(kOtherTestConfigAddress), IsEmpty());
}

// The node has checked the permissions of the user only for the configs that it knew.
TEST_F(GrayGroups, ChangeOnlyIfTheCommandNamesAllTheirConfigs) {
  open_for_two_configs();
  run_ok(publish_both_gray(20));
  log::Command wider = change(kTestConfigAddress);
  wider.mutable_put_gray_release()->set_share(5000);
  for (const log::Command& command : {end_gray(kTestConfigAddress, true), end_gray(kTestConfigAddress, false), wider}) {
    const log::Outcome outcome = run(command);
    EXPECT_THAT(outcome, IsRejected(Code::conflict));
    EXPECT_EQ(outcome.details(), R"({"outdated":true})");
  }
  EXPECT_EQ(canary(kOtherTestConfigAddress).rule.slot_count(), 2000u);
}

TEST_F(GrayGroups, PauseTogetherAfterAnEmergency) {
  open_for_two_configs();
  run_ok(publish_both_gray(20, {.shares = {10'000}, .interval = kEvery}));
  log::Command fix = change(kTestConfigAddress, kOtherTestConfigAddress);
  fix.set_emergency_reason("the shop is down");
  log::PublishConfigs content;
  *fix.mutable_put_gray_release()->mutable_content() =
      TestCommandFactory::add_config(content, kTestConfigAddress, "a: 3\n");
  run_ok(fix);
  EXPECT_TRUE(canary(kOtherTestConfigAddress).paused);
  EXPECT_THAT(canary(kOtherTestConfigAddress).problem, HasSubstr("no approvals"));
  EXPECT_THAT(canary(kOtherTestConfigAddress).grouped_configs, ElementsAre(kTestConfigAddress));
}

TEST_F(GrayGroups, AreNotDividedByAChangeRequestWithFewerConfigs) {
  open_for_two_configs();
  run_ok(publish_both_gray(20));
  run_ok(put("li", "a: 2\n", 1));  // from now on it has only one config
  run_ok(review("zhang", "approve"));
  const log::Outcome outcome = run(publish_gray("li", 50));
  EXPECT_THAT(outcome, IsRejected(Code::conflict));
  EXPECT_THAT(error_message(outcome), HasSubstr(kOtherTestConfigAddress));
}

}  // namespace
}  // namespace cc::state
