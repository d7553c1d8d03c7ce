#include "server/rollout/act/release_health_monitor.h"

#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "server/node/raft_future.h"
#include "server/node/state_machine_fixture.h"

namespace cc::node {
namespace {

using rollout::ReleaseHealthMonitor;

class ReleaseHealthMonitorTest : public testing::Test {
 protected:
  ReleaseHealthMonitorTest() { propose(commands_.initialize_cluster()); }

  Revision propose(const log::Command& command) {
    RaftFuture<std::string> future;
    log_->propose(command.SerializeAsString(), std::chrono::seconds(30), future.make_completion_callback());
    log::Outcome outcome;
    EXPECT_TRUE(outcome.ParseFromString(future.get({}).value()));
    EXPECT_EQ(outcome.code(), 0) << outcome.reason();
    return outcome.revision();
  }
  // Publishes a content, which the instance shop-1 gets. It was known before, and waits.
  ClientInstance& publish(const std::string& key = state::kTestConfigAddress) {
    const Revision revision = propose(commands_.publish(key, fmt::format("a: {}\n", ++published_)));
    changed_.push_back(key);
    ClientInstance instance{
        .config_address = key, .name = "shop-1", .principal_name = "key:shop", .access_key_application = "shop"};
    instance.revision = instance.content_id = revision;
    instance.first_seen_revision = revision - 1;
    instance.received_at = instance.first_seen_at = instance.last_alive_at = clock_.wall_time();
    instance.is_watcher = instance.is_waiting = true;
    instance.state = InstanceState::running;
    return instances_[key] = instance;
  }
  void run(std::chrono::seconds later = std::chrono::seconds(1)) {
    clock_.advance(later);
    surveyed_.clear();
    ASSERT_TRUE(log_->flush());
    watcher_->run_once();
  }
  // Each publish is one change.
  std::optional<Stop> failure() {
    return queries_.get_change(static_cast<ChangeNumber>(published_), clock_.wall_time()).value().stop;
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
  int published_ = 0;
  std::vector<std::string> changed_, surveyed_;
  std::map<std::string, ClientInstance> instances_;  // by key
  std::stop_token stop_;
  const rollout::Dependencies watching_{
      .queries = queries_,
      .clock = clock_,
      .make_command = [this] { return make_system_command(clock_.wall_time()); },
      .propose =
          [this](std::string command) {
            return propose_and_wait(*log_, std::move(command), std::chrono::seconds(30), stop_);
          },
      .find_risks = [](ChangeNumber) { return service::RollbackRisks{.has_conflict = true}; },
      .query_instances =
          [this](const service::ConfigsToQuery& configs) {
            service::InstancesByConfig fleets;
            for (const auto& [key, format] : configs) {
              surveyed_.push_back(key);
              fleets[key];
              if (instances_.contains(key)) fleets[key].instances.push_back(instances_.at(key));
            }
            return fleets;
          },
      .query_changed_configs = [this] { return changed_; },
      .shared_application = "application"};
  std::optional<ReleaseHealthMonitor> watcher_{std::in_place, watching_, stop_};
};

TEST_F(ReleaseHealthMonitorTest, MarksARefusedReleaseOnceAlsoAfterAChangeOfTheLeader) {
  ClientInstance& instance = publish();
  run();
  EXPECT_FALSE(failure());
  instance.reported_state = ReportedApplyState::refused;
  run();
  EXPECT_EQ(failure().value().kind, Stop::Kind::refused);
  EXPECT_THAT(failure().value().instances, testing::ElementsAre("shop-1"));
  EXPECT_EQ(failure().value().key, "a");
  EXPECT_FALSE(failure().value().inconclusive);
  const std::uint64_t entries = log_entries();
  run();
  watcher_.emplace(watching_, stop_);
  run();  // The new leader looks once whether the change must be undone.
  run();
  EXPECT_EQ(log_entries(), entries);
  EXPECT_THAT(surveyed_, testing::IsEmpty());
}

TEST_F(ReleaseHealthMonitorTest, SaysThatOneApplicationIsNoProofAgainstASharedConfig) {
  publish("prod/application/default/a.yaml").reported_state = ReportedApplyState::refused;
  run();
  EXPECT_TRUE(failure().value().inconclusive);
  const std::uint64_t entries = log_entries();
  run();
  EXPECT_EQ(log_entries(), entries);
}

TEST_F(ReleaseHealthMonitorTest, WatchesLongerOnlyWhileAnInstanceAppliesTheContent) {
  publish(state::kOtherTestConfigAddress);
  publish().reported_state = ReportedApplyState::applying;
  run();
  changed_.clear();
  for (int minute = 0; minute < 10; ++minute)
    run(std::chrono::minutes(1));
  EXPECT_THAT(surveyed_, testing::ElementsAre(state::kTestConfigAddress));
  instances_.at(state::kTestConfigAddress).reported_state = ReportedApplyState::refused;
  run();
  EXPECT_TRUE(failure());
}

TEST_F(ReleaseHealthMonitorTest, HoldsNothingAgainstAnOldRelease) {
  publish().reported_state = ReportedApplyState::refused;
  run(ReleaseHealthMonitor::kMaxMonitoredReleaseAge + std::chrono::minutes(1));
  EXPECT_FALSE(failure());
}

TEST_F(ReleaseHealthMonitorTest, DoesNotBlameTheReleaseForAGrayReleaseAfterIt) {
  publish().reported_state = ReportedApplyState::refused;
  log::Command command = commands_.publish(state::kTestConfigAddress, "a: bad\n");
  command.mutable_publish_configs()->mutable_targeting()->set_name("canary");
  propose(command);
  run();
  EXPECT_THAT(surveyed_, testing::IsEmpty());
}

TEST_F(ReleaseHealthMonitorTest, TakesTurnsWithTheConfigsOfAnImportAndStillWatchesASinglePublish) {
  constexpr std::size_t kRounds = 20, kImported = kRounds * (ReleaseHealthMonitor::kMaxChecksPerRound - 1);
  log::Command command = commands_.make_command();
  for (std::size_t i = 0; i < kImported; ++i) {
    changed_.push_back(fmt::format("prod/imported/default/{}.yaml", i));
    state::TestCommandFactory::add_config(*command.mutable_publish_configs(), changed_.back(), "a: 1\n");
  }
  propose(command);
  publish();
  std::set<std::string> all;
  for (std::size_t round = 0; round < kRounds; ++round) {
    run();
    EXPECT_EQ(surveyed_.size(), ReleaseHealthMonitor::kMaxChecksPerRound);
    EXPECT_THAT(surveyed_, testing::Contains(state::kTestConfigAddress));
    all.insert(surveyed_.begin(), surveyed_.end());
  }
  EXPECT_EQ(all.size(), kImported + 1);
}

}  // namespace
}  // namespace cc::node
