#include "server/node/leader/publish_watcher.h"

#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "server/node/leader/wait_for_log.h"
#include "server/node/state_machine_fixture.h"

namespace cc::node {
namespace {

class PublishWatcherTest : public testing::Test {
 protected:
  PublishWatcherTest() { propose(commands_.initialize()); }

  Revision propose(const log::Command& command) {
    LogFuture<std::string> answer;
    log_->propose(command.SerializeAsString(), std::chrono::seconds(30), answer.callback());
    log::Outcome outcome;
    EXPECT_TRUE(outcome.ParseFromString(answer.get({}).value()));
    EXPECT_EQ(outcome.code(), 0) << outcome.reason();
    return outcome.revision();
  }
  // Publishes a content, which the instance shop-1 gets. It was known before, and waits.
  Instance& publish(const std::string& key = state::kKey) {
    const Revision revision = propose(commands_.publish(key, fmt::format("a: {}\n", ++published_)));
    changed_.push_back(key);
    Instance instance{.key = key, .name = "shop-1", .owner = "key:shop", .key_application = "shop"};
    instance.revision = instance.content = revision;
    instance.known_since = revision - 1;
    instance.got = instance.first_seen = instance.alive = clock_.wall();
    instance.is_waiter = instance.is_waiting = true;
    instance.state = InstanceState::running;
    return instances_[key] = instance;
  }
  void run(std::chrono::seconds later = std::chrono::seconds(1)) {
    clock_.advance(later);
    surveyed_.clear();
    ASSERT_TRUE(log_->flush());
    watcher_->run_once();
  }
  std::optional<state::FailureOfChange> failure() {
    return queries_.recent_changes({}, {}).value().items.at(0).failure;
  }
  std::uint64_t log_entries() { return queries_.checksum().value().applied; }

  TempDirectory folder_;
  ManualClock clock_;
  state::Commands commands_;
  Counters counters_;
  EventNotifier committed_;
  std::unique_ptr<state::State> state_ = state::State::open(folder_.path() / "state.db").value();
  StateMachine machine_{*state_, counters_, committed_, identity::Policy{}};
  std::unique_ptr<consensus::Log> log_ =
      consensus::Log::open({.directory = folder_.path() / "raft", .min_free_disk = 0}, machine_).value();
  state::Queries queries_{folder_.path() / "state.db", 4, [this](auto timeout) { return log_->flush(timeout); }};
  int published_ = 0;
  std::vector<std::string> changed_, surveyed_;
  std::map<std::string, Instance> instances_;  // by key
  std::stop_token stop_;
  const PublishWatching watching_{.log = *log_,
                                  .queries = queries_,
                                  .clock = clock_,
                                  .shared_application = "application",
                                  .changed_configs = [this] { return changed_; },
                                  .fleet =
                                      [this](const std::string& key) {
                                        surveyed_.push_back(key);
                                        service::Fleet fleet{};
                                        if (instances_.contains(key)) fleet.instances.push_back(instances_.at(key));
                                        return fleet;
                                      }};
  std::optional<PublishWatcher> watcher_{std::in_place, watching_, stop_};
};

TEST_F(PublishWatcherTest, MarksARefusedReleaseOnceAlsoAfterAChangeOfTheLeader) {
  Instance& instance = publish();
  run();
  EXPECT_FALSE(failure());
  instance.report = Report::refused;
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
  publish("prod/application/default/a.yaml").report = Report::refused;
  run();
  EXPECT_TRUE(failure().value().inconclusive);
  const std::uint64_t entries = log_entries();
  run();
  EXPECT_EQ(log_entries(), entries);
}

TEST_F(PublishWatcherTest, WatchesLongerOnlyWhileAnInstanceAppliesTheContent) {
  publish(state::kOther);
  publish().report = Report::applying;
  run();
  changed_.clear();
  for (int minute = 0; minute < 10; ++minute)
    run(std::chrono::minutes(1));
  EXPECT_THAT(surveyed_, testing::ElementsAre(state::kKey));
  instances_.at(state::kKey).report = Report::refused;
  run();
  EXPECT_TRUE(failure());
}

TEST_F(PublishWatcherTest, HoldsNothingAgainstAnOldRelease) {
  publish().report = Report::refused;
  run(PublishWatcher::kOldestRelease + std::chrono::minutes(1));
  EXPECT_FALSE(failure());
}

TEST_F(PublishWatcherTest, DoesNotBlameTheReleaseForAGrayReleaseAfterIt) {
  publish().report = Report::refused;
  log::Command command = commands_.make();
  log::PutGrayRelease& what = *command.mutable_put_gray_release();
  state::set_key(*what.mutable_key(), state::kKey);
  what.set_name("canary");
  log::PublishConfigs contents;
  *what.mutable_content() = state::Commands::add(contents, state::kKey, "a: bad\n");
  propose(command);
  run();
  EXPECT_THAT(surveyed_, testing::IsEmpty());
}

TEST_F(PublishWatcherTest, TakesTurnsWithTheConfigsOfAnImportAndStillWatchesASinglePublish) {
  constexpr std::size_t kRounds = 20, kImported = kRounds * (PublishWatcher::kSurveysInRound - 1);
  log::Command command = commands_.make();
  for (std::size_t i = 0; i < kImported; ++i) {
    changed_.push_back(fmt::format("prod/imported/default/{}.yaml", i));
    state::Commands::add(*command.mutable_publish_configs(), changed_.back(), "a: 1\n");
  }
  propose(command);
  publish();
  std::set<std::string> all;
  for (std::size_t round = 0; round < kRounds; ++round) {
    run();
    EXPECT_EQ(surveyed_.size(), PublishWatcher::kSurveysInRound);
    EXPECT_THAT(surveyed_, testing::Contains(state::kKey));
    all.insert(surveyed_.begin(), surveyed_.end());
  }
  EXPECT_EQ(all.size(), kImported + 1);
}

}  // namespace
}  // namespace cc::node
