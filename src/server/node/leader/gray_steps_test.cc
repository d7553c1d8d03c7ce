#include "server/node/leader/gray_steps.h"

#include <atomic>
#include <future>

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "model/change_request.h"
#include "server/node/raft_future.h"
#include "server/node/state_machine_fixture.h"

namespace cc::node {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;
using testing::HasSubstr;
using testing::IsEmpty;

// A gray release in prod whose only step, from 10 % to 50 %, is due after a minute.
class GrayStepperTest : public testing::Test {
 protected:
  GrayStepperTest() {
    propose(commands_.initialize_cluster());
    propose(commands_.publish(state::kTestConfigAddress, "a: 1\n"));
  }

  void propose(const log::Command& command) {
    RaftFuture<std::string> future;
    log_->propose(command.SerializeAsString(), seconds(30), future.make_completion_callback());
    log::Outcome outcome;
    ASSERT_TRUE(outcome.ParseFromString(future.get({}).value()));
    ASSERT_EQ(outcome.code(), 0) << outcome.reason();
  }
  void start(GraySteps steps, const std::string& key = state::kTestConfigAddress) {
    log::Command command = commands_.make_command();
    log::PutGrayRelease& operation = *command.mutable_put_gray_release();
    state::set_address(*operation.mutable_address(), key);
    operation.set_name("canary");
    if (steps.instances == 0) operation.set_share(1000);
    steps.interval = minutes(1);
    operation.set_steps(serialize(steps));
    log::PublishConfigs::Item& item = *operation.mutable_content();
    item.set_format("yaml");
    item.set_content("a: 2\n");
    item.set_md5(md5_hex("a: 2\n"));
    item.set_sha256(sha256_hex("a: 2\n"));
    propose(command);
    clock_.advance(minutes(2));
  }
  // Starts a freeze time of one day.
  void freeze() {
    log::Command command = commands_.make_command();
    log::PutEnvironment& operation = *command.mutable_put_environment();
    operation.set_name("prod");
    log::Freeze& freeze = *operation.mutable_freezes()->add_items();
    freeze.set_start_ms(clock_.wall_time().time_since_epoch().count());
    freeze.set_end_ms((clock_.wall_time() + hours(24)).time_since_epoch().count());
    propose(command);
  }
  // Runs the leader, `later` after the last time: one round asks the guards, the next one uses their responses.
  void run(seconds later = seconds(0)) {
    clock_.advance(later);
    run_once();
    stepper_.wait_for_guards();
    run_once();
  }
  void run_once() {
    ASSERT_TRUE(log_->flush());
    stepper_.run_once();
  }
  std::optional<GrayRelease> canary(const std::string& key = state::kTestConfigAddress) {
    const auto all = queries_.list_gray_releases(key, false, {}).value();
    return all.empty() ? std::nullopt : std::optional(all.front());
  }
  std::uint64_t log_entries() { return queries_.compute_checksum().value().applied_index; }

  TempDirectory directory_;
  ManualClock clock_;
  state::TestCommandFactory commands_;
  NodeStats counters_;
  EventNotifier commit_notifier_;
  std::unique_ptr<state::State> state_ = state::State::open(directory_.path() / "state.db").value();
  StateMachine state_machine_{*state_, counters_, commit_notifier_, identity::AuthPolicy{}};
  std::unique_ptr<consensus::Log> log_ =
      consensus::Log::open({.directory = directory_.path() / "raft", .min_free_bytes = 0}, state_machine_).value();
  state::Queries queries_{directory_.path() / "state.db", 4, [this](auto timeout) { return log_->flush(timeout); }};
  Result<GuardVerdict> verdict_ = GuardVerdict{};
  Result<Revision> checked_ = Revision{0};
  service::ConfigInstancesSnapshot fleet_{};
  std::atomic<int> guard_calls_ = 0;
  std::promise<void> responds_;  // the guard http://hangs/ responds then
  std::shared_future<void> responded_ = responds_.get_future().share();
  std::stop_token stop_;
  const GrayStepperDependencies stepping_{.log = *log_,
                                          .queries = queries_,
                                          .clock = clock_,
                                          .query_guard =
                                              [this](const GrayRelease& release) {
                                                if (release.steps.webhook_url == "http://hangs/") responded_.wait();
                                                ++guard_calls_;
                                                return verdict_;
                                              },
                                          .check_step = [this](const GrayRelease&) { return checked_; },
                                          .query_config_instances = [this](const std::string&) { return fleet_; },
                                          .changed_configs = [] { return std::vector<std::string>(); }};
  GrayStepper stepper_{stepping_, stop_};
};

TEST_F(GrayStepperTest, TakesAStepThatIsDue) {
  start({.shares = {5000}});
  run();
  EXPECT_EQ(canary()->rule.slot_count(), 5000u);
}

TEST_F(GrayStepperTest, GoesByTimeAndSaysSoIfNoInstanceCanBeWatched) {
  start({.promote = true});
  run();
  EXPECT_FALSE(canary());
  EXPECT_THAT(queries_.list_audit_records({.action = "gray.promote"}, {}).value().items.at(0).after_json,
              HasSubstr("not watched"));
}

TEST_F(GrayStepperTest, PublishesAtOnceOnlyIfItIsCertainThatThereIsNoInstance) {
  fleet_.is_warming_up = true;
  start(GraySteps::defaults());
  run();
  ASSERT_TRUE(canary());
  EXPECT_EQ(canary()->rule.slot_count(), 0u);
  fleet_.is_warming_up = false;
  run();
  EXPECT_FALSE(canary());
}

TEST_F(GrayStepperTest, KeepsTheStepsIfAllInstancesAreLost) {
  fleet_.instances = {{.config_address = state::kTestConfigAddress,
                       .name = "cut-off",
                       .is_watcher = true,
                       .state = InstanceState::lost}};
  start(GraySteps::defaults());
  run();
  EXPECT_TRUE(canary());
}

TEST_F(GrayStepperTest, TakesNoStepWhileTheListOfInstancesIsCutOff) {
  fleet_.is_truncated = true;
  start({.shares = {5000}});
  run();
  EXPECT_EQ(canary()->rule.slot_count(), 1000u);
  fleet_.is_truncated = false;
  run();
  EXPECT_EQ(canary()->rule.slot_count(), 5000u);
}

TEST_F(GrayStepperTest, PausesIfAMemberNeverReports) {
  fleet_.instances = {{.config_address = state::kTestConfigAddress,
                       .name = "shop-1",
                       .identity = make_instance_identity("shop-1", "", ""),
                       .principal_name = "key:1"}};
  ClientInstance& instance = fleet_.instances.front();
  instance.is_watcher = instance.is_waiting = true;
  start(GraySteps::defaults());
  run();
  ASSERT_THAT(canary()->rule.members, testing::ElementsAre("shop-1"));
  instance.content_id = canary()->content_id;
  instance.received_at = clock_.wall_time();
  instance.reported_state = ReportedApplyState::pending;
  run(minutes(1));
  run(seconds(10));
  EXPECT_EQ(canary()->problem, "waiting: shop-1 has not reported whether it works");
  EXPECT_FALSE(canary()->paused);
  run(minutes(3));
  EXPECT_TRUE(canary()->paused);
  EXPECT_EQ(canary()->rule.slot_count(), 0u);
}

TEST_F(GrayStepperTest, ReportsASilentGuardOnceForEachStep) {
  start({.shares = {5000}, .webhook_url = "http://guard/"});
  for (const std::string cause : {"refused", "reset", "refused"}) {
    verdict_ = fail(Code::unavailable, cause);
    run(seconds(10));
    EXPECT_THAT(canary()->problem, HasSubstr(cause));
  }
  EXPECT_EQ(queries_.list_audit_records({.action = "gray.wait"}, {}).value().items.size(), 1u);
}

TEST_F(GrayStepperTest, WaitsDuringAFreezeWithoutFillingTheLog) {
  start({.promote = true});
  freeze();
  run();
  EXPECT_THAT(canary()->problem, HasReason("environment_frozen"));
  EXPECT_THAT(queries_.list_audit_records({.action = "gray.wait"}, {}).value().items.at(0).after_json,
              HasReason("environment_frozen"));
  const std::uint64_t before = log_entries();
  for (int round = 0; round < 10; ++round)
    run(seconds(10));
  EXPECT_EQ(log_entries(), before);
  EXPECT_THAT(queries_.list_audit_records({.action = "gray.promote"}, {}).value().items, IsEmpty());
  run(hours(24));
  EXPECT_FALSE(canary()) << "it is promoted when the freeze time is over";
}

TEST_F(GrayStepperTest, KeepsTheReasonForWaitingAfterASuccessfulCheck) {
  start({.webhook_url = "http://guard/", .promote = true});
  freeze();
  run();
  const std::uint64_t before = log_entries();
  const int guard_calls = guard_calls_;
  for (int round = 0; round < 5; ++round) {
    run(seconds(10));
    EXPECT_THAT(canary()->problem, HasReason("environment_frozen"));
  }
  EXPECT_EQ(log_entries(), before);
  EXPECT_EQ(guard_calls_.load(), guard_calls + 5) << "every 10 seconds";
}

TEST_F(GrayStepperTest, WaitsForACheckThatDoesNotAnswer) {
  verdict_ = fail(Code::unavailable, "connection refused");
  start({.shares = {5000}, .webhook_url = "http://guard/"});
  run();
  EXPECT_THAT(canary()->problem, HasSubstr("connection refused"));
  verdict_ = GuardVerdict{};
  run(seconds(10));
  EXPECT_EQ(canary()->rule.slot_count(), 5000u);
  EXPECT_THAT(canary()->problem, IsEmpty());
}

TEST_F(GrayStepperTest, StopsWhenTheCheckReportsAProblem) {
  verdict_ = GuardVerdict{.unhealthy = true, .reason = "many errors"};
  start({.shares = {5000}, .webhook_url = "http://guard/"});
  run();
  EXPECT_TRUE(canary()->paused);
  EXPECT_EQ(canary()->problem, "many errors");
  EXPECT_EQ(canary()->rule.slot_count(), 1000u);
}

TEST_F(GrayStepperTest, AsksTheGuardDuringTheLastStep) {
  start({.shares = {kGraySlotCount}, .webhook_url = "http://guard/", .abandon_on_failure = true});
  run();
  EXPECT_EQ(canary()->rule.slot_count(), kGraySlotCount);
  verdict_ = GuardVerdict{.unhealthy = true, .reason = "many errors"};
  run(seconds(10));
  EXPECT_FALSE(canary());
}

TEST_F(GrayStepperTest, StopsAskingTheGuardAfterTheLastStep) {
  start({.shares = {kGraySlotCount}, .webhook_url = "http://guard/"});
  run();
  ASSERT_NE(canary()->due_at, Timestamp{});
  run(minutes(10));
  EXPECT_EQ(canary()->due_at, Timestamp{});
  const int guard_calls = guard_calls_;
  run(minutes(10));
  EXPECT_EQ(guard_calls_.load(), guard_calls);
}

TEST_F(GrayStepperTest, PausesStepsWhoseAuthorHasLostThePermission) {
  checked_ = fail(Code::permission_denied, "li may no longer publish this");
  start({.shares = {5000}});
  run();
  EXPECT_TRUE(canary()->paused);
  EXPECT_EQ(canary()->problem, "li may no longer publish this");
  EXPECT_EQ(canary()->rule.slot_count(), 1000u);
}

TEST_F(GrayStepperTest, WaitsWhileTheContentIsInvalid) {
  checked_ = fail(Code::invalid_argument, "a must be a string");
  start({.shares = {5000}});
  run();
  EXPECT_EQ(canary()->problem, "a must be a string");
  EXPECT_EQ(canary()->rule.slot_count(), 1000u);
  checked_ = Revision{0};
  run(seconds(10));
  EXPECT_EQ(canary()->rule.slot_count(), 5000u);
}

TEST_F(GrayStepperTest, PausesIfAStepStaysRefused) {
  checked_ = fail(Code::invalid_argument, "a must be a string");
  start({.shares = {5000}});
  run();
  run(minutes(4));
  EXPECT_TRUE(canary()->paused);
}

TEST_F(GrayStepperTest, IsNotDelayedByAnotherGuardThatDoesNotRespond) {
  propose(commands_.publish(state::kOtherTestConfigAddress, "a: 1\n"));
  start({.shares = {5000}, .webhook_url = "http://hangs/"});
  start({.shares = {5000}, .webhook_url = "http://guard/"}, state::kOtherTestConfigAddress);
  while (canary(state::kOtherTestConfigAddress)->rule.slot_count() != 5000)
    run_once();
  EXPECT_EQ(canary()->rule.slot_count(), 1000u);
  responds_.set_value();
  run();
  EXPECT_EQ(canary()->rule.slot_count(), 5000u);
}

TEST_F(GrayStepperTest, AsksOnceForAllConfigsOfAChangeRequest) {
  propose(commands_.publish(state::kOtherTestConfigAddress, "a: 1\n"));
  log::Command open = commands_.make_command(), publish = commands_.make_command();
  log::PublishChangeRequest& operation = *publish.mutable_publish_change_request();
  for (const char* const key : {state::kTestConfigAddress, state::kOtherTestConfigAddress}) {
    log::ChangeItem& item = *open.mutable_put_change_request()->add_items();
    state::set_address(*item.mutable_address(), key);
    item.set_format("yaml");
    item.set_content("a: 2\n");
    item.set_md5(md5_hex("a: 2\n"));
    state::TestCommandFactory::add_config(*operation.mutable_configs(), key, "a: 2\n");
  }
  propose(open);
  operation.set_number(1);
  operation.set_revision(queries_.get_change_request(1).value().revision);
  operation.mutable_gray()->set_name("canary");
  operation.mutable_gray()->set_share(1000);
  operation.mutable_gray()->set_steps(serialize(
      GraySteps{.shares = {5000}, .interval = minutes(1), .webhook_url = "http://guard/", .abandon_on_failure = true}));
  propose(publish);

  clock_.advance(minutes(2));
  run();
  EXPECT_EQ(guard_calls_.load(), 1);
  EXPECT_EQ(canary()->rule.slot_count(), 5000u);
  EXPECT_EQ(canary(state::kOtherTestConfigAddress)->rule, canary()->rule);
}

}  // namespace
}  // namespace cc::node
