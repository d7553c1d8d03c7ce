// Tests the gray releases of one change request, which change together.
#include "base/error_matchers.h"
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
    const ReleasePtr item = find_release(kAddress), other = find_release(kOtherAddress);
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
  EXPECT_THAT(canary(kAddress).grouped_configs, ElementsAre(kOtherAddress));
  EXPECT_NEAR(count_with_both(), 20, 3);
  log::Command more = change(kOtherAddress, kAddress);
  more.mutable_put_gray_release()->set_share(5000);
  EXPECT_THAT(run_ok(more).linked_configs(), ElementsAre(kAddress));
  EXPECT_NEAR(count_with_both(), 50, 3);
}

TEST_F(GrayGroups, HaveTheSameShareBesideAnotherGrayReleaseOfOneConfig) {
  open_for_two_configs();
  log::Command beside = change(kOtherAddress);
  beside.set_emergency_reason("a test");
  log::PutGrayRelease& op = *beside.mutable_put_gray_release();
  op.set_name("beside");
  op.set_share(3000);
  log::PublishConfigs content;
  *op.mutable_content() = CommandFactory::add_config(content, kOtherAddress, "b: 3\n");
  run_ok(beside);
  EXPECT_THAT(run(publish_both_gray(80)), IsRejected(Code::conflict)) << "70 % are left";
  run_ok(publish_both_gray(20));
  EXPECT_EQ(canary(kAddress).rule, gray_releases(kOtherAddress).at(1).rule);
}

TEST_F(GrayGroups, TakeTheirStepsTogether) {
  open_for_two_configs();
  run_ok(publish_both_gray(10, {.shares = {5000, 10'000}, .interval = kEvery}));
  run_ok(step(kAddress));
  EXPECT_EQ(canary(kOtherAddress).rule.slot_count(), 5000u);
  EXPECT_EQ(canary(kOtherAddress).due_at, canary(kAddress).due_at);
  run_ok(step(kOtherAddress, true));
  EXPECT_TRUE(canary(kAddress).paused);
  EXPECT_EQ(canary(kAddress).problem, "many errors");
}

TEST_F(GrayGroups, ArePromotedInOneCommit) {
  open_for_two_configs();
  run_ok(publish_both_gray(20));
  const log::Outcome outcome = run_ok(end_gray(kOtherAddress, true, kAddress));
  ASSERT_EQ(outcome.published_size(), 2);
  EXPECT_EQ(outcome.published(0).address(), kOtherAddress) << "the named one is the first";
  EXPECT_EQ(outcome.published(0).revision(), outcome.published(1).revision());
  EXPECT_THAT(outcome.linked_configs(), ElementsAre(kAddress));
  EXPECT_EQ(find_release(kAddress)->content.unchecked_bytes(), "a: 2\n");
  EXPECT_EQ(request().status, "published");
  EXPECT_EQ(audit_records({.action = "gray.promote"}).size(), 2u);
}

// Otherwise the others would be published without it.
TEST_F(GrayGroups, AreNotPromotedIfOneCannotBe) {
  open_for_two_configs();
  run_ok(publish_both_gray(20, {.shares = {10'000}, .interval = kEvery, .promote = true}));
  log::Command fix = commands.publish(kOtherAddress, "b: 3\n");
  fix.set_emergency_reason("a test");
  run_ok(fix);
  EXPECT_THAT(run(end_gray(kAddress, true, kOtherAddress)), IsRejected(Code::conflict));
  EXPECT_THAT(run(step(kAddress)), IsRejected(Code::conflict));
  EXPECT_EQ(find_release(kAddress)->content.unchecked_bytes(), "a: 1\n");
  EXPECT_EQ(canary(kAddress).rule.slot_count(), 2000u);
}

TEST_F(GrayGroups, ReachNoMoreInstancesAfterTheirRequestIsWithdrawn) {
  open_for_two_configs();
  run_ok(require_approvals(0));
  run_ok(publish_both_gray(20, {.shares = {10'000}, .interval = kEvery}));
  run_ok(review("li", "withdraw"));
  log::Command wider = change(kAddress, kOtherAddress);
  wider.mutable_put_gray_release()->set_share(5000);
  for (const log::Command& command : {step(kAddress), wider, end_gray(kAddress, true, kOtherAddress)})
    EXPECT_THAT(error_message(run(command)), HasSubstr("which was withdrawn"));
  EXPECT_EQ(canary(kOtherAddress).rule.slot_count(), 2000u);
}

TEST_F(GrayGroups, TakeNoStepAfterTheirRequestGotOtherContents) {
  open_for_two_configs();
  run_ok(require_approvals(0));
  run_ok(publish_both_gray(20, {.shares = {10'000}, .interval = kEvery}));
  run_ok(put("li", "a: 3\n", 1));
  EXPECT_THAT(error_message(run(step(kAddress))), HasReason("gray_change_request_changed"));
}

TEST_F(GrayGroups, AreAbandonedTogether) {
  open_for_two_configs();
  run_ok(publish_both_gray(20));
  EXPECT_THAT(run_ok(end_gray(kAddress, false, kOtherAddress)).linked_configs(), ElementsAre(kOtherAddress));
  EXPECT_THAT(gray_releases(kOtherAddress), IsEmpty());
  EXPECT_EQ(request().status, "open");
  run_ok(publish_both_gray(20));
  log::Command by_leader = end_gray(kAddress, false);
  by_leader.mutable_end_gray_release()->set_reason("many errors");
  run_ok(by_leader);
  EXPECT_THAT(gray_releases(kOtherAddress), IsEmpty());
}

// The node has checked the permissions of the user only for the configs that it knew.
TEST_F(GrayGroups, ChangeOnlyIfTheCommandNamesAllTheirConfigs) {
  open_for_two_configs();
  run_ok(publish_both_gray(20));
  log::Command wider = change(kAddress);
  wider.mutable_put_gray_release()->set_share(5000);
  for (const log::Command& command : {end_gray(kAddress, true), end_gray(kAddress, false), wider}) {
    const log::Outcome outcome = run(command);
    EXPECT_THAT(outcome, IsRejected(Code::conflict));
    EXPECT_EQ(outcome.details(), R"({"outdated":true})");
  }
  EXPECT_EQ(canary(kOtherAddress).rule.slot_count(), 2000u);
}

TEST_F(GrayGroups, PauseTogetherAfterAnEmergency) {
  open_for_two_configs();
  run_ok(publish_both_gray(20, {.shares = {10'000}, .interval = kEvery}));
  log::Command fix = change(kAddress, kOtherAddress);
  fix.set_emergency_reason("the shop is down");
  log::PublishConfigs content;
  *fix.mutable_put_gray_release()->mutable_content() = CommandFactory::add_config(content, kAddress, "a: 3\n");
  run_ok(fix);
  EXPECT_TRUE(canary(kOtherAddress).paused);
  EXPECT_THAT(canary(kOtherAddress).problem, HasSubstr("no approvals"));
  EXPECT_THAT(canary(kOtherAddress).grouped_configs, ElementsAre(kAddress));
}

TEST_F(GrayGroups, AreNotDividedByAChangeRequestWithFewerConfigs) {
  open_for_two_configs();
  run_ok(publish_both_gray(20));
  run_ok(put("li", "a: 2\n", 1));  // from now on it has only one config
  run_ok(review("zhang", "approve"));
  const log::Outcome outcome = run(publish_gray("li", 50));
  EXPECT_THAT(outcome, IsRejected(Code::conflict));
  EXPECT_THAT(error_message(outcome), HasSubstr(kOtherAddress));
}

}  // namespace
}  // namespace cc::state
