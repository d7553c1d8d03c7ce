#include "server/rollout/act/stepper.h"

#include <atomic>
#include <future>

#include <gmock/gmock.h>

#include "base/test_errors.h"
#include "model/changes/change.h"
#include "server/node/raft_future.h"
#include "server/node/state_machine_fixture.h"
#include "server/rollout/act/stop_command.h"

namespace cc::node {
namespace {

using rollout::GuardVerdict;
using rollout::mentions_key;
using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;
using testing::HasSubstr;
using testing::IsEmpty;

// A change in prod that starts at 10 %, and whose next step is due.
class StepperTest : public testing::Test {
 protected:
  StepperTest() {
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
  void start(Steps steps, const std::vector<std::string>& addresses = {state::kTestConfigAddress},
             const std::string& content = "a: 2\n") {
    log::Command command = commands_.make_command();
    for (const std::string& address : addresses)
      state::TestCommandFactory::add_config(*command.mutable_publish_configs(), address, content);
    log::Targeting& targeting = *command.mutable_publish_configs()->mutable_targeting();
    if (steps.instance_count == 0) steps.shares.insert(steps.shares.begin(), 1000);
    steps.interval = minutes(1);
    targeting.set_steps(serialize(steps));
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
  // Returns the change in progress that edits the config.
  std::optional<Change> canary(const std::string& address = state::kTestConfigAddress) {
    for (const Change& change : queries_.list_active_changes().value()) {
      if (change.find_edit(ConfigAddress::parse(address).value()) != nullptr) return change;
    }
    return std::nullopt;
  }
  ClientInstance& add_instance(const std::string& name) {
    return fleet_.instances.emplace_back(ClientInstance{.config_address = state::kTestConfigAddress,
                                                        .name = name,
                                                        .identity = make_instance_identity(name, "", ""),
                                                        .principal_name = "key:1",
                                                        .is_watcher = true,
                                                        .is_waiting = true});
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
  Result<log::Command> checked_ = log::Command();
  service::ConfigInstancesSnapshot fleet_{};
  std::atomic<int> guard_calls_ = 0;
  std::promise<void> responds_;  // the guard http://hangs/ responds then
  std::shared_future<void> responded_ = responds_.get_future().share();
  std::stop_token stop_;
  const rollout::Dependencies stepping_{.queries = queries_,
                                        .clock = clock_,
                                        .make_command = [this] { return make_system_command(clock_.wall_time()); },
                                        .propose =
                                            [this](std::string command) {
                                              return propose_and_wait(*log_, std::move(command),
                                                                      std::chrono::seconds(30), stop_);
                                            },
                                        .query_guard =
                                            [this](const Change& change) {
                                              if (change.steps->guards.at(0).webhook_url == "http://hangs/")
                                                responded_.wait();
                                              ++guard_calls_;
                                              return verdict_;
                                            },
                                        .check_step = [this](ChangeNumber) { return checked_; },
                                        .find_risks = [](ChangeNumber) { return service::RollbackRisks(); },
                                        .query_instances =
                                            [this](const service::ConfigsToQuery& configs) {
                                              service::InstancesByConfig fleets;
                                              for (const auto& [address, format] : configs)
                                                fleets[address] = fleet_;
                                              return fleets;
                                            },
                                        .query_changed_configs = [] { return std::vector<std::string>(); }};
  rollout::Stepper stepper_{stepping_, stop_};
};

TEST_F(StepperTest, TakesAStepThatIsDue) {
  start({.shares = {5000}, .publish = false});
  run();
  EXPECT_EQ(canary()->audience.share(), 5000u);
}

TEST_F(StepperTest, GoesByTimeIfNoInstanceCanBeWatched) {
  start({.publish = true});
  run();
  EXPECT_FALSE(canary());
  EXPECT_EQ(queries_.get_change(2, clock_.wall_time()).value().state, ChangeState::published);
}

TEST_F(StepperTest, PublishesAtOnceOnlyIfItIsCertainThatThereIsNoInstance) {
  fleet_.is_warming_up = true;
  start(Steps::defaults());
  run();
  ASSERT_TRUE(canary());
  EXPECT_EQ(canary()->audience.share(), 0u);
  fleet_.is_warming_up = false;
  run();
  EXPECT_FALSE(canary());
}

TEST_F(StepperTest, KeepsTheStepsIfAllInstancesAreLost) {
  fleet_.instances = {{.config_address = state::kTestConfigAddress,
                       .name = "cut-off",
                       .is_watcher = true,
                       .state = InstanceState::lost}};
  start(Steps::defaults());
  run();
  EXPECT_TRUE(canary());
}

TEST_F(StepperTest, TakesNoStepWhileTheListOfInstancesIsCutOff) {
  fleet_.is_truncated = true;
  start({.shares = {5000}, .publish = false});
  run();
  EXPECT_EQ(canary()->audience.share(), 1000u);
  fleet_.is_truncated = false;
  run();
  EXPECT_EQ(canary()->audience.share(), 5000u);
}

TEST_F(StepperTest, TakesNoStepWhileANodeHasForgottenInstances) {
  fleet_.has_forgotten = true;
  start({.shares = {5000}, .publish = false});
  run();
  EXPECT_EQ(canary()->audience.share(), 1000u);
  fleet_.has_forgotten = false;
  run();
  EXPECT_EQ(canary()->audience.share(), 5000u);
}

TEST_F(StepperTest, PausesIfAMemberNeverReports) {
  ClientInstance& instance = add_instance("shop-1");
  start(Steps::defaults());
  run();
  ASSERT_THAT(canary()->audience.members, testing::ElementsAre("shop-1"));
  instance.content_id = canary()->edits.at(0).content_id;
  instance.received_at = clock_.wall_time();
  instance.reported_state = ReportedApplyState::pending;
  run(minutes(1));
  run(seconds(10));
  const Error problem = decode_problem(canary()->problem);
  EXPECT_EQ(problem.message, "waiting: shop-1 has not reported whether it works");
  EXPECT_EQ(format_message(problem, MessageLanguage::chinese), "等待中：shop-1 尚未上报该变更是否生效");
  EXPECT_EQ(canary()->state, ChangeState::rolling_out);
  run(minutes(3));
  EXPECT_EQ(canary()->state, ChangeState::paused);
  EXPECT_EQ(format_message(describe_stop(canary()->stop.value()), MessageLanguage::chinese),
            "步骤无法继续：shop-1 尚未上报该变更是否生效");
  EXPECT_EQ(canary()->audience.share(), 0u);
}

TEST_F(StepperTest, ReportsASilentGuardOnceForEachStep) {
  start({.shares = {5000}, .guards = {{.webhook_url = "http://guard/"}}, .publish = false});
  for (const std::string cause : {"refused", "reset", "refused"}) {
    verdict_ = fail(Code::unavailable, cause);
    run(seconds(10));
    EXPECT_THAT(canary()->problem, HasSubstr(cause));
  }
  EXPECT_EQ(queries_.list_audit_records({.action = "change.wait"}, {}).value().items.size(), 1u);
}

TEST_F(StepperTest, WaitsDuringAFreezeWithoutFillingTheLog) {
  start({.publish = true});
  freeze();
  run();
  EXPECT_THAT(canary()->problem, HasReason("environment_frozen"));
  EXPECT_THAT(queries_.list_audit_records({.action = "change.wait"}, {}).value().items.at(0).after_json,
              HasReason("environment_frozen"));
  const std::uint64_t before = log_entries();
  for (int round = 0; round < 10; ++round)
    run(seconds(10));
  EXPECT_EQ(log_entries(), before);
  EXPECT_THAT(queries_.list_audit_records({.action = "change.step"}, {}).value().items, IsEmpty());
  run(hours(24));
  EXPECT_FALSE(canary()) << "it is published when the freeze time is over";
}

TEST_F(StepperTest, KeepsTheReasonForWaitingAfterASuccessfulCheck) {
  start({.guards = {{.webhook_url = "http://guard/"}}, .publish = true});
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

TEST_F(StepperTest, WaitsForACheckThatDoesNotAnswer) {
  verdict_ = fail(Code::unavailable, "connection refused");
  start({.shares = {5000}, .guards = {{.webhook_url = "http://guard/"}}, .publish = false});
  run();
  EXPECT_THAT(canary()->problem, HasSubstr("connection refused"));
  verdict_ = GuardVerdict{};
  run(seconds(10));
  EXPECT_EQ(canary()->audience.share(), 5000u);
  EXPECT_THAT(canary()->problem, IsEmpty());
}

TEST_F(StepperTest, StopsWhenTheCheckReportsAProblem) {
  verdict_ = GuardVerdict{.unhealthy = true, .reason = {Code::conflict, "many errors"}};
  start({.shares = {5000}, .guards = {{.webhook_url = "http://guard/"}}, .publish = false});
  run();
  EXPECT_EQ(canary()->state, ChangeState::paused);
  EXPECT_EQ(canary()->stop.value().text, "many errors");
  EXPECT_EQ(canary()->audience.share(), 1000u);
}

TEST_F(StepperTest, AsksTheGuardDuringTheLastStep) {
  start({.shares = {kSlotCount}, .guards = {{.webhook_url = "http://guard/"}}, .publish = false});
  run();
  EXPECT_EQ(canary()->audience.share(), kSlotCount);
  verdict_ = GuardVerdict{.unhealthy = true, .reason = {Code::conflict, "many errors"}, .stops = true};
  run(seconds(10));
  EXPECT_FALSE(canary());
}

TEST_F(StepperTest, StopsAskingTheGuardAfterTheLastStep) {
  start({.shares = {kSlotCount}, .guards = {{.webhook_url = "http://guard/"}}, .publish = false});
  run();
  ASSERT_NE(canary()->step_due_at, Timestamp{});
  run(minutes(10));
  EXPECT_EQ(canary()->step_due_at, Timestamp{});
  const int guard_calls = guard_calls_;
  run(minutes(10));
  EXPECT_EQ(guard_calls_.load(), guard_calls);
}

TEST_F(StepperTest, PausesStepsWhoseAuthorHasLostThePermission) {
  checked_ = fail(Code::permission_denied, "li may no longer publish this");
  start({.shares = {5000}, .publish = false});
  run();
  EXPECT_EQ(canary()->state, ChangeState::paused);
  EXPECT_EQ(canary()->stop.value().text, "li may no longer publish this");
  EXPECT_EQ(canary()->audience.share(), 1000u);
}

TEST_F(StepperTest, WaitsWhileTheContentIsInvalid) {
  checked_ = fail(Code::invalid_argument, "a must be a string");
  start({.shares = {5000}, .publish = false});
  run();
  EXPECT_EQ(decode_problem(canary()->problem).message, "a must be a string");
  EXPECT_EQ(canary()->audience.share(), 1000u);
  checked_ = log::Command();
  run(seconds(10));
  EXPECT_EQ(canary()->audience.share(), 5000u);
}

TEST_F(StepperTest, PausesIfAStepStaysRefused) {
  checked_ = fail(Code::invalid_argument, "a must be a string");
  start({.shares = {5000}, .publish = false});
  run();
  run(minutes(4));
  EXPECT_EQ(canary()->state, ChangeState::paused);
}

TEST_F(StepperTest, IsNotDelayedByAnotherGuardThatDoesNotRespond) {
  propose(commands_.publish(state::kOtherTestConfigAddress, "a: 1\n"));
  start({.shares = {5000}, .guards = {{.webhook_url = "http://hangs/"}}, .publish = false});
  start({.shares = {5000}, .guards = {{.webhook_url = "http://guard/"}}, .publish = false},
        {state::kOtherTestConfigAddress});
  while (canary(state::kOtherTestConfigAddress)->audience.share() != 5000)
    run_once();
  EXPECT_EQ(canary()->audience.share(), 1000u);
  responds_.set_value();
  run();
  EXPECT_EQ(canary()->audience.share(), 5000u);
}

TEST_F(StepperTest, AsksOnceForAllEditsOfAChange) {
  start({.shares = {5000}, .guards = {{.webhook_url = "http://guard/"}}, .publish = false},
        {state::kTestConfigAddress, "prod/shop/default/new.yaml"});
  run();
  EXPECT_EQ(guard_calls_.load(), 1);
  EXPECT_EQ(canary()->audience.share(), 5000u);
}

TEST_F(StepperTest, RecordsWhoRefusedWhichKey) {
  add_instance("shop-2");
  ClientInstance& instance = add_instance("shop-1");
  start(Steps::defaults(), {state::kTestConfigAddress}, "a: 2\npool: {size: 0}\n");
  instance.content_id = canary()->edits.at(0).content_id;
  instance.reported_state = ReportedApplyState::refused;
  fleet_.refusal_reasons[instance.program_key()] =
      std::make_shared<service::ReportedText>("pool.size must be a number");
  run();
  const Change change = queries_.get_change(2, clock_.wall_time()).value();
  EXPECT_EQ(change.state, ChangeState::stopped);
  EXPECT_THAT(change.stop.value().instances, testing::ElementsAre("shop-1"));
  EXPECT_EQ(change.stop->config, state::kTestConfigAddress);
  EXPECT_EQ(change.stop->key, "pool.size");
  EXPECT_EQ(change.stop->spared_count, 1u);
  EXPECT_THAT(change.stop->text, IsEmpty());
  EXPECT_THAT(change.encrypted_report, HasSubstr("must be a number")) << "this node has no keyring";
}

TEST(MentionsKeyTest, MatchesOnlyWholeKeys) {
  for (const char* const text : {"pool.size", "bad pool.size.", "'pool.size': 0", "$.pool.size is 0"})
    EXPECT_TRUE(mentions_key(text, "pool.size")) << text;
  for (const char* const text : {"pool.sizes", "db.pool.size", "pool.size.max", "my-pool.size", ""})
    EXPECT_FALSE(mentions_key(text, "pool.size")) << text;
}

}  // namespace
}  // namespace cc::node
