#include "server/node/leader/publish_watcher.h"

#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "server/node/log_future.h"
#include "server/node/state_machine_fixture.h"

namespace cc::node {
namespace {

class PublishWatcherTest : public testing::Test {
 protected:
  PublishWatcherTest() { propose(commands_.initialize_cluster()); }

  Revision propose(const log::Command& command) {
    LogFuture<std::string> future;
    log_->propose(command.SerializeAsString(), std::chrono::seconds(30), future.callback());
    log::Outcome outcome;
    EXPECT_TRUE(outcome.ParseFromString(future.get({}).value()));
    EXPECT_EQ(outcome.code(), 0) << outcome.reason();
    return outcome.revision();
  }
  // Publishes a content, which the instance shop-1 gets. It was known before, and waits.
  Instance& publish(const std::string& key = state::kAddress) {
    const Revision revision = propose(commands_.publish(key, fmt::format("a: {}\n", ++published_)));
    changed_.push_back(key);
    Instance instance{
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
  std::optional<state::ChangeFailure> failure() {
    return queries_.list_recent_changes({}, {}).value().items.at(0).failure;
  }
  std::uint64_t log_entries() { return queries_.compute_checksum().value().applied_index; }

  TempDirectory directory_;
  ManualClock clock_;
  state::CommandFactory commands_;
  NodeStats counters_;
  EventNotifier commit_notifier_;
  std::unique_ptr<state::State> state_ = state::State::open(directory_.path() / "state.db").value();
  StateMachine state_machine_{*state_, counters_, commit_notifier_, identity::AuthPolicy{}};
  std::unique_ptr<consensus::Log> log_ =
      consensus::Log::open({.directory = directory_.path() / "raft", .min_free_bytes = 0}, state_machine_).value();
  state::Queries queries_{directory_.path() / "state.db", 4, [this](auto timeout) { return log_->flush(timeout); }};
  int published_ = 0;
  std::vector<std::string> changed_, surveyed_;
  std::map<std::string, Instance> instances_;  // by key
  std::stop_token stop_;
  const PublishWatcherDependencies watching_{.log = *log_,
                                             .queries = queries_,
                                             .clock = clock_,
                                             .shared_application = "application",
                                             .query_changed_configs = [this] { return changed_; },
                                             .query_fleet =
                                                 [this](const std::string& key) {
                                                   surveyed_.push_back(key);
                                                   service::FleetSnapshot fleet{};
                                                   if (instances_.contains(key))
                                                     fleet.instances.push_back(instances_.at(key));
                                                   return fleet;
                                                 }};
  std::optional<PublishWatcher> watcher_{std::in_place, watching_, stop_};
};

TEST_F(PublishWatcherTest, MarksARefusedReleaseOnceAlsoAfterAChangeOfTheLeader) {
  Instance& instance = publish();
  run();
  EXPECT_FALSE(failure());
  instance.reported_state = ReportedApplyState::refused;
  run();
  EXPECT_EQ(failure().value().reason, "shop-1 refused it");
  EXPECT_FALSE(failure().value().inconclusive);
  const std::uint64_t entries = log_entries();
  run();
  watcher_.emplace(watching_, stop_);
  run();
  EXPECT_EQ(log_entries(), entries);
  EXPECT_THAT(surveyed_, testing::IsEmpty());
}

TEST_F(PublishWatcherTest, SaysThatOneApplicationIsNoProofAgainstASharedConfig) {
  publish("prod/application/default/a.yaml").reported_state = ReportedApplyState::refused;
  run();
  EXPECT_TRUE(failure().value().inconclusive);
  const std::uint64_t entries = log_entries();
  run();
  EXPECT_EQ(log_entries(), entries);
}

TEST_F(PublishWatcherTest, WatchesLongerOnlyWhileAnInstanceAppliesTheContent) {
  publish(state::kOtherAddress);
  publish().reported_state = ReportedApplyState::applying;
  run();
  changed_.clear();
  for (int minute = 0; minute < 10; ++minute)
    run(std::chrono::minutes(1));
  EXPECT_THAT(surveyed_, testing::ElementsAre(state::kAddress));
  instances_.at(state::kAddress).reported_state = ReportedApplyState::refused;
  run();
  EXPECT_TRUE(failure());
}

TEST_F(PublishWatcherTest, HoldsNothingAgainstAnOldRelease) {
  publish().reported_state = ReportedApplyState::refused;
  run(PublishWatcher::kMaxReleaseAge + std::chrono::minutes(1));
  EXPECT_FALSE(failure());
}

TEST_F(PublishWatcherTest, DoesNotBlameTheReleaseForAGrayReleaseAfterIt) {
  publish().reported_state = ReportedApplyState::refused;
  log::Command command = commands_.make_command();
  log::PutGrayRelease& operation = *command.mutable_put_gray_release();
  state::set_address(*operation.mutable_address(), state::kAddress);
  operation.set_name("canary");
  log::PublishConfigs contents;
  *operation.mutable_content() = state::CommandFactory::add_config(contents, state::kAddress, "a: bad\n");
  propose(command);
  run();
  EXPECT_THAT(surveyed_, testing::IsEmpty());
}

TEST_F(PublishWatcherTest, TakesTurnsWithTheConfigsOfAnImportAndStillWatchesASinglePublish) {
  constexpr std::size_t kRounds = 20, kImported = kRounds * (PublishWatcher::kMaxChecksPerRound - 1);
  log::Command command = commands_.make_command();
  for (std::size_t i = 0; i < kImported; ++i) {
    changed_.push_back(fmt::format("prod/imported/default/{}.yaml", i));
    state::CommandFactory::add_config(*command.mutable_publish_configs(), changed_.back(), "a: 1\n");
  }
  propose(command);
  publish();
  std::set<std::string> all;
  for (std::size_t round = 0; round < kRounds; ++round) {
    run();
    EXPECT_EQ(surveyed_.size(), PublishWatcher::kMaxChecksPerRound);
    EXPECT_THAT(surveyed_, testing::Contains(state::kAddress));
    all.insert(surveyed_.begin(), surveyed_.end());
  }
  EXPECT_EQ(all.size(), kImported + 1);
}

}  // namespace
}  // namespace cc::node
