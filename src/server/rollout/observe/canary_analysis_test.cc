#include "server/rollout/observe/canary_analysis.h"

#include <algorithm>
#include <random>

#include <gmock/gmock.h>

#include "server/rollout/judge/judge.h"

namespace cc::rollout {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ElementsAre;

// Instances that wait with content 1, and an analysis of content 2 that looks at them four times a second.
class CanaryAnalysisTest : public testing::Test {
 protected:
  static constexpr Revision kOld = 1, kNew = 2;
  static constexpr seconds kStep{10}, kPause{5};

  // Instances that are added before the first pass() are known before the content.
  void add(int count, const std::string& owner = "key:shop") {
    for (int i = 0; i < count; ++i) {
      const std::string name = "shop-" + std::to_string(fleet_.size());
      const Timestamp since = has_begun_ ? now_ : now_ - std::chrono::hours(1) + seconds(fleet_.size());
      fleet_.push_back({.config_address = "prod/shop/default/a.yaml",
                        .name = name,
                        .identity = make_instance_identity(name, "", ""),
                        .principal_name = owner,
                        .is_anonymous = owner == "network",
                        .access_key_application = owner.starts_with("key:") ? owner.substr(4) : "",
                        .content_id = kOld,
                        .received_at = since,
                        .first_seen_revision = has_begun_ ? kNew : kOld,
                        .first_seen_at = since,
                        .is_watcher = true,
                        .is_waiting = true,
                        .max_poll_gap = kPause,
                        .state = InstanceState::running});
    }
  }
  void give(std::size_t i) {
    fleet_.at(i).content_id = kNew;
    fleet_.at(i).received_at = now_;
  }
  void end(std::size_t i) {
    fleet_.at(i).is_waiting = false;
    fleet_.at(i).last_alive_at = fleet_.at(i).last_disconnect_at = now_;
  }
  void restart(std::size_t i) {
    fleet_.at(i).restart_times.push_back(fleet_.at(i).last_unconditional_read_at = now_);
    fleet_.at(i).is_waiting = true;
  }
  // Remembers the first harm.
  void pass(milliseconds time) {
    has_begun_ = true;
    for (const Timestamp until = now_ + time; now_ < until;) {
      now_ += milliseconds(250);
      analysis_.observe(fleet_, {.now = now_,
                                 .step_duration = kStep,
                                 .has_missing_nodes = has_missing_nodes_,
                                 .is_published = is_published_});
      if (!failure_) failure_ = select_strongest(analysis_.find_failures());
    }
  }
  void give_and_end(std::size_t i) {
    give(i);
    pass(milliseconds(500));
    end(i);
    pass(kPause + milliseconds(500));
  }
  // The first `notified` instances get the content. Before they read it, the waits of the first `disconnected` break
  // off.
  void notify_and_disconnect(std::size_t notified, std::size_t disconnected) {
    pass(seconds(1));
    for (std::size_t i = 0; i < disconnected; ++i) {
      if (i < notified) give(i);
      end(i);
    }
    pass(seconds(1));
    for (std::size_t i = 0; i < disconnected; ++i) {
      if (i < notified) restart(i);
      fleet_.at(i).is_waiting = true;
    }
    pass(seconds(1));
  }
  static AudienceMatcher make_audience(std::vector<std::string> members) {
    return AudienceMatcher({.members = std::move(members)});
  }

  Timestamp now_{std::chrono::hours(1000)};
  bool has_begun_ = false, has_missing_nodes_ = false, is_published_ = false;
  std::vector<ClientInstance> fleet_;
  CanaryAnalysis analysis_{{.content_id = kNew, .since_revision = kNew}};
  std::optional<Failure> failure_;
};

TEST_F(CanaryAnalysisTest, AllowsTheNextStepWhenAMemberHasRunWithTheContent) {
  add(3);
  pass(seconds(1));
  ASSERT_THAT(analysis_.select_members(make_audience({}), 1, {}, {}), ElementsAre("shop-0")) << "the oldest";
  give(0);
  pass(kStep / 2);
  EXPECT_TRUE(analysis_.find_blocker(make_audience({"shop-0"}), false));
  pass(kStep / 2);
  EXPECT_FALSE(analysis_.find_blocker(make_audience({"shop-0"}), false));
}

TEST_F(CanaryAnalysisTest, OneRefusalIsHarmHoweverManyApply) {
  add(50);
  for (std::size_t i = 0; i < 50; ++i) {
    give(i);
    fleet_[i].reported_state = i == 7 ? ReportedApplyState::refused : ReportedApplyState::applied;
  }
  pass(seconds(1));
  ASSERT_TRUE(failure_);
  EXPECT_EQ(failure_->stop, (Stop{.kind = Stop::Kind::refused, .instances = {"shop-7"}, .instance_count = 1}));
}

TEST_F(CanaryAnalysisTest, ALateCrashLoopOfAllIsHarmIfTheyPromiseGoodbyes) {
  add(3);
  for (std::size_t i = 0; i < 3; ++i) {
    give(i);
    fleet_[i].says_goodbye = true;
  }
  pass(10 * kStep);
  for (int crash = 0; crash < 2; ++crash) {
    for (std::size_t i = 0; i < 3; ++i)
      restart(i);
    pass(seconds(8));
  }
  EXPECT_EQ(failure_.value().stop.kind, Stop::Kind::restarting);
}

TEST_F(CanaryAnalysisTest, DoesNotPoolTheApplicationsOwnKeyWithOthers) {
  analysis_ = CanaryAnalysis({.content_id = kNew, .since_revision = kNew, .application = "shop"});
  add(1, "key:shop");
  add(1, "key:other");
  for (std::size_t i = 0; i < 2; ++i) {
    give(i);
    fleet_[i].reported_state = ReportedApplyState::refused;
  }
  pass(seconds(1));
  EXPECT_TRUE(failure_.value().has_own_key);
  EXPECT_THAT(failure_->stop.instances, ElementsAre("shop-0"));
}

TEST_F(CanaryAnalysisTest, IgnoresInstancesThatWereAddedLater) {
  add(3);
  pass(seconds(1));
  add(5, "key:liar");
  for (std::size_t i = 3; i < 8; ++i) {
    give(i);
    fleet_[i].reported_state = ReportedApplyState::refused;
  }
  pass(kStep);
  EXPECT_FALSE(failure_);
  EXPECT_THAT(analysis_.select_members(make_audience({}), 9, {}, {}), testing::SizeIs(3));
}

TEST_F(CanaryAnalysisTest, AnonymousCallersOnlyPauseAndAPersonCanDismissThem) {
  add(3, "network");
  give(0);
  fleet_[0].reported_state = ReportedApplyState::refused;
  pass(seconds(1));
  ASSERT_TRUE(failure_);
  EXPECT_TRUE(failure_->stop.inconclusive);
  analysis_.dismiss_evidence();
  pass(seconds(1));
  EXPECT_FALSE(select_strongest(analysis_.find_failures()));
}

TEST_F(CanaryAnalysisTest, NeedsTwoTeamsAgainstASharedConfig) {
  analysis_ = CanaryAnalysis({.content_id = kNew, .since_revision = kNew, .is_shared = true});
  add(2, "key:shop");
  add(1, "key:bank");
  for (std::size_t i = 0; i < 3; ++i) {
    give(i);
    fleet_[i].reported_state = ReportedApplyState::refused;
    pass(seconds(1));
    EXPECT_EQ(select_strongest(analysis_.find_failures()).value().stop.inconclusive, i != 2);
  }
  const auto own_team = [](const std::string& application) { return "team of " + application; };
  const auto same_team = [](const std::string&) { return std::string("interns"); };
  EXPECT_FALSE(select_strongest(analysis_.find_failures(own_team)).value().stop.inconclusive);
  EXPECT_TRUE(select_strongest(analysis_.find_failures(same_team)).value().stop.inconclusive);
}

TEST_F(CanaryAnalysisTest, AUserIsNoSecondApplication) {
  for (const bool is_shared : {true, false}) {
    analysis_ = CanaryAnalysis({.content_id = kNew, .since_revision = kNew, .is_shared = is_shared});
    has_begun_ = false;
    fleet_.clear();
    add(1, "alice");
    add(1, is_shared ? "key:shop" : "bob");
    for (std::size_t i = 0; i < 2; ++i) {
      give(i);
      fleet_[i].reported_state = ReportedApplyState::refused;
    }
    pass(seconds(1));
    EXPECT_EQ(select_strongest(analysis_.find_failures()).value().stop.inconclusive, is_shared);
  }
}

TEST_F(CanaryAnalysisTest, ChoosesWhatMayBeSeveralProgramsLast) {
  add(2);
  fleet_[0].has_concurrent_watches = true;
  pass(seconds(1));
  EXPECT_THAT(analysis_.select_members(make_audience({}), 2, {}, {}), ElementsAre("shop-1", "shop-0"));
}

TEST_F(CanaryAnalysisTest, RepeatedEndsOfOneInstanceAreHarm) {
  add(3);
  give(0);
  for (int round = 0; round < 2; ++round) {
    pass(milliseconds(500));
    EXPECT_FALSE(failure_);
    end(0);
    pass(seconds(2));
    restart(0);
  }
  pass(milliseconds(250));
  ASSERT_TRUE(failure_);
  EXPECT_EQ(failure_->stop, (Stop{.kind = Stop::Kind::restarting, .instances = {"shop-0"}, .instance_count = 1}));
}

TEST_F(CanaryAnalysisTest, AReadThatAProxyInterruptedAndThenADeploymentAreNoLoop) {
  add(10);
  notify_and_disconnect(1, 10);
  end(0);
  pass(std::chrono::minutes(2));
  EXPECT_FALSE(failure_);
}

TEST_F(CanaryAnalysisTest, AnInterruptedReadMayReachTheNodesSecondsAfterTheNotification) {
  add(10);
  give(0);
  for (std::size_t i = 0; i < 5; ++i)
    end(i);
  pass(kPause - seconds(1));
  for (ClientInstance& instance : fleet_)
    instance.is_waiting = true;
  give(0);
  restart(0);
  pass(seconds(1));
  end(0);
  pass(std::chrono::minutes(2));
  EXPECT_FALSE(failure_);
}

TEST_F(CanaryAnalysisTest, OneOfTwoProxiesMayInterruptTheReadsOfAWholeStep) {
  add(200);
  notify_and_disconnect(20, 100);
  EXPECT_FALSE(failure_);
}

TEST_F(CanaryAnalysisTest, AFewBrokenWaitsExcuseNoRestarts) {
  add(200);
  notify_and_disconnect(20, 40);
  EXPECT_TRUE(failure_);
}

TEST_F(CanaryAnalysisTest, CrashesDoNotExcuseEachOther) {
  add(40);
  pass(seconds(1));
  for (std::size_t i = 0; i < 20; ++i)
    give(i);
  pass(milliseconds(2500));
  for (std::size_t i = 0; i < 20; ++i) {
    if (i == 13) pass(milliseconds(250));  // too late for an interrupted read
    end(i);
  }
  pass(seconds(1));
  for (std::size_t i = 0; i < 20; ++i)
    restart(i);
  pass(seconds(1));
  EXPECT_TRUE(failure_);
}

TEST_F(CanaryAnalysisTest, BrokenWaitsOfAnotherCredentialExcuseNoRestart) {
  add(1);
  add(20, "key:liar");
  add(2);
  notify_and_disconnect(1, 21);
  end(0);
  pass(kPause + seconds(1));
  EXPECT_TRUE(failure_);
}

TEST_F(CanaryAnalysisTest, FindsALoopAlthoughAllWaitsBreakOffAgainAndAgain) {
  add(10);
  notify_and_disconnect(1, 10);
  for (int round = 0; round < 2; ++round) {
    pass(seconds(1));
    for (ClientInstance& instance : fleet_)
      instance.last_disconnect_at = now_;
    pass(seconds(1));
    restart(0);
  }
  pass(seconds(1));
  EXPECT_TRUE(failure_);
}

TEST_F(CanaryAnalysisTest, DoesNotBlameTheContentForALoopThatBeganBeforeIt) {
  add(3);
  for (int round = 0; round < 8; ++round) {
    if (round == 3) give(0);
    pass(seconds(2));
    restart(0);
  }
  EXPECT_FALSE(failure_);
}

TEST_F(CanaryAnalysisTest, ASingleLossLeadsToAnotherInstanceAndASecondToHarm) {
  add(3);
  give_and_end(0);
  EXPECT_EQ(analysis_.member_state("shop-0", now_), CanaryAnalysis::MemberState::lost);
  EXPECT_FALSE(analysis_.is_failure_suspected());
  ASSERT_THAT(analysis_.select_members(make_audience({}), 1, {}, {"shop-0"}), ElementsAre("shop-2")) << "the youngest";
  give_and_end(2);
  EXPECT_TRUE(analysis_.is_failure_suspected());
  pass(seconds(6));
  ASSERT_TRUE(failure_);
  EXPECT_EQ(failure_->stop, (Stop{.kind = Stop::Kind::lost, .instances = {"shop-0", "shop-2"}, .instance_count = 2}));
}

TEST_F(CanaryAnalysisTest, TwoLossesAreNoHarmIfADeploymentReplacesTheThirdInstanceToo) {
  add(3);
  for (const std::size_t i : {0U, 2U}) {
    give_and_end(i);
    add(1);
  }
  pass(milliseconds(500));
  end(1);
  add(1);
  pass(std::chrono::minutes(2));
  EXPECT_FALSE(failure_);
  EXPECT_THAT(analysis_.select_members(make_audience({}), 1, {}, {"shop-0", "shop-2"}), ElementsAre("shop-5"))
      << "a successor";
}

TEST_F(CanaryAnalysisTest, AnotherCredentialCannotHideLossesBehindItsOwn) {
  add(3);
  add(20, "key:liar");
  give_and_end(0);
  for (std::size_t i = 3; i < 15; ++i)
    end(i);
  ASSERT_THAT(analysis_.select_members(make_audience({}), 1, {}, {"shop-0"}), ElementsAre("shop-2"));
  give_and_end(2);
  pass(seconds(6));
  EXPECT_TRUE(failure_);
}

TEST_F(CanaryAnalysisTest, FindsAContentThatEndsOnlySomeWhileADeploymentRuns) {
  add(400);
  for (std::size_t i = 0; i < 40; ++i)
    give(i);
  pass(seconds(1));
  for (std::size_t i = 0; i < 15; ++i) {
    end(i);
    end(100 + i);
  }
  pass(kPause + seconds(1));
  EXPECT_TRUE(failure_);
}

TEST_F(CanaryAnalysisTest, ADeploymentInAnyOrderIsNoHarm) {
  add(200);
  std::vector<std::size_t> order;
  for (std::size_t i = 0; i < 200; ++i) {
    if (i % 2 == 0) give(i);
    order.push_back(i);
  }
  std::ranges::shuffle(order, std::mt19937(1));
  for (const std::size_t i : order) {
    pass(milliseconds(250));
    end(i);
    add(1);
    if (fleet_.size() % 2 == 0) give(fleet_.size() - 1);
  }
  pass(kStep);
  EXPECT_FALSE(failure_);
}

TEST_F(CanaryAnalysisTest, InstancesOfANodeThatDoesNotAnswerAreNotLost) {
  add(10);
  give(8);
  give(9);
  pass(seconds(1));
  fleet_.pop_back();  // only that node knew it
  end(8);
  fleet_[8].last_alive_at -= seconds(30);  // what another node remembers
  pass(std::chrono::minutes(2));
  EXPECT_FALSE(failure_);
}

TEST_F(CanaryAnalysisTest, ThePromotionWaitsForTheInstancesOfAHungNode) {
  const AudienceMatcher all({.slots = {{.begin = 0, .end = kSlotCount}}});
  add(3);
  pass(seconds(1));
  const ClientInstance hidden = fleet_.back();
  fleet_.pop_back();
  has_missing_nodes_ = true;
  give(0);
  give(1);
  pass(4 * kStep);
  EXPECT_FALSE(analysis_.find_blocker(all, false));
  EXPECT_TRUE(analysis_.find_blocker(all, true));
  fleet_.push_back(hidden);
  give(2);
  pass(kStep / 2);
  EXPECT_TRUE(analysis_.find_blocker(all, true));
  pass(kStep / 2);
  EXPECT_FALSE(analysis_.find_blocker(all, true));
}

TEST_F(CanaryAnalysisTest, NobodyIsLostInAnOutageOfTheLoadBalancer) {
  add(10);
  give(0);
  give(1);
  pass(seconds(1));
  for (std::size_t i = 0; i < 10; ++i)
    end(i);
  pass(seconds(20));
  EXPECT_EQ(analysis_.member_state("shop-0", now_), CanaryAnalysis::MemberState::healthy);
  for (std::size_t i = 10; i-- > 0; pass(milliseconds(500))) {
    fleet_[i].is_waiting = true;
    fleet_[i].last_unconditional_read_at = now_;
  }
  pass(std::chrono::minutes(2));
  EXPECT_FALSE(failure_);
}

TEST_F(CanaryAnalysisTest, RemembersAReportThatTheNodesHaveLost) {
  add(3);
  give(0);
  fleet_[0].reported_state = ReportedApplyState::pending;
  pass(kStep);
  EXPECT_TRUE(analysis_.find_blocker(make_audience({"shop-0"}), false));
  for (const ReportedApplyState report : {ReportedApplyState::applied, ReportedApplyState::pending}) {
    fleet_[0].reported_state = report;
    pass(seconds(1));
    EXPECT_FALSE(analysis_.find_blocker(make_audience({"shop-0"}), false));
  }
}

TEST_F(CanaryAnalysisTest, ALossIsForgottenIfTheInstanceGoesOnWithoutARestart) {
  add(10);
  give_and_end(0);
  fleet_[0].is_waiting = true;
  pass(seconds(1));
  end(0);  // a second end would be harm
  pass(std::chrono::minutes(2));
  EXPECT_FALSE(failure_);
}

TEST_F(CanaryAnalysisTest, AControlThatWasOnlyBusyExcusesNoLoss) {
  add(10);
  pass(seconds(1));
  end(9);
  pass(kPause + seconds(1));
  fleet_[9].is_waiting = true;
  pass(seconds(20));
  give_and_end(0);
  give_and_end(1);
  pass(std::chrono::minutes(2));
  EXPECT_TRUE(failure_);
}

TEST_F(CanaryAnalysisTest, ANewInstanceCanRefuseWithTheApplicationsOwnKey) {
  for (const std::string owner : {"key:shop", "key:other"}) {
    analysis_ = CanaryAnalysis({.content_id = kNew, .since_revision = kNew, .application = "shop"});
    has_begun_ = true;
    fleet_.clear();
    add(1, owner);
    give(0);
    fleet_[0].reported_state = ReportedApplyState::refused;
    pass(seconds(1));
    EXPECT_EQ(select_strongest(analysis_.find_failures()).has_value(), owner == "key:shop");
  }
}

TEST_F(CanaryAnalysisTest, TheFirstStepTakesOneInstanceOfEachKind) {
  add(9);
  for (std::size_t i = 0; i < 9; ++i)
    fleet_[i].identity = make_instance_identity("", (i < 6 ? "version=2,pod=" : "version=1,pod=") + fleet_[i].name, "");
  pass(seconds(1));
  EXPECT_THAT(analysis_.select_members(make_audience({}), 1, {}, {}), ElementsAre("shop-0", "shop-6"));
}

// Instances that name their processes, and report their work each second.
class ProcessEvidenceTest : public CanaryAnalysisTest {
 protected:
  struct Second {
    RequestCounts requests{.completed = 20};
    bool is_healthy = true;
  };

  ProcessEvidenceTest() {
    add(10);
    for (ClientInstance& instance : fleet_) {
      instance.says_goodbye = true;
      instance.processes = {{.id = 1, .samples = {{now_, true, RequestCounts{}}}}};
    }
    work(30, {}, {});
  }
  void work(int duration, const Second& exposed, const Second& others) {
    for (int second = 0; second < duration; ++second) {
      for (ClientInstance& instance : fleet_) {
        const Second& done = instance.content_id >= kNew ? exposed : others;
        std::vector<WorkSample>& samples = instance.processes[0].samples;
        const RequestCounts before = *samples.back().requests;
        const RequestCounts after{before.completed + done.requests.completed, before.failed + done.requests.failed,
                                  before.slow + done.requests.slow};
        if (instance.is_waiting) samples = {samples.back(), {now_ + seconds(1), done.is_healthy, after}};
      }
      pass(seconds(1));
    }
  }
  // Gives the content to all, and ends three of them a second later.
  void end_three(bool says_goodbye, bool has_left) {
    for (std::size_t i = 0; i < fleet_.size(); ++i)
      give(i);
    work(1, {}, {});
    for (std::size_t i = 0; i < 3; ++i) {
      end(i);
      fleet_[i].says_goodbye = says_goodbye;
      fleet_[i].has_left = has_left;
    }
    work(8, {}, {});
  }
  std::optional<Stop::Kind> stop_kind(const Second& exposed, const Second& others) {
    give(0);
    work(kStep.count(), exposed, others);
    return failure_ ? std::optional(failure_->stop.kind) : std::nullopt;
  }
};

TEST_F(ProcessEvidenceTest, FailedRequestsAreHarmAndTheStopSaysHowMany) {
  ASSERT_EQ(stop_kind({.requests = {.completed = 20, .failed = 10}}, {}), Stop::Kind::failing);
  EXPECT_THAT(failure_->stop.instances, ElementsAre("shop-0"));
  EXPECT_NEAR(failure_->stop.observed_share, 0.5, 0.01);
  EXPECT_NEAR(failure_->stop.expected_share, 0, 0.01);
}

TEST_F(ProcessEvidenceTest, AStepWaitsForTheReportsOfInstancesThatDoNotPoll) {
  for (ClientInstance& instance : fleet_) {
    instance.is_watcher = false;
    instance.processes[0].last_alive_at = now_;
  }
  EXPECT_FALSE(analysis_.find_work_blocker());
  give(0);
  pass(kStep / 2);
  EXPECT_TRUE(analysis_.find_work_blocker());
  work(1, {}, {});
  EXPECT_FALSE(analysis_.find_work_blocker());
}

TEST_F(ProcessEvidenceTest, SlowRequestsAreHarm) {
  EXPECT_EQ(stop_kind({.requests = {.completed = 20, .slow = 10}}, {}), Stop::Kind::slow);
}

TEST_F(ProcessEvidenceTest, BadHealthIsHarm) {
  EXPECT_EQ(stop_kind({.is_healthy = false}, {}), Stop::Kind::unhealthy);
}

TEST_F(ProcessEvidenceTest, TrafficThatCeasesIsHarmAfterATimeWithoutCounts) {
  for (int second = 0; second < 60; ++second) {
    for (ClientInstance& instance : fleet_)
      instance.processes[0].samples = {{now_ + seconds(1), true, std::nullopt}};
    pass(seconds(1));
  }
  for (ClientInstance& instance : fleet_)
    instance.processes[0].samples = {{now_ + seconds(1), true, RequestCounts{}}};
  pass(seconds(1));
  work(20, {}, {});
  EXPECT_EQ(stop_kind({.requests = {}}, {}), Stop::Kind::idle);
}

TEST_F(ProcessEvidenceTest, TrafficThatCeasesIsHarm) {
  EXPECT_EQ(stop_kind({.requests = {}}, {}), Stop::Kind::idle);
}

TEST_F(ProcessEvidenceTest, AFailureThatTheOthersShareIsNoHarm) {
  const Second outage{.requests = {.completed = 2, .failed = 2}, .is_healthy = false};
  EXPECT_EQ(stop_kind(outage, outage), std::nullopt);
}

TEST_F(ProcessEvidenceTest, ABurstOfErrorsHoldsUpTheStepUntilItIsOver) {
  give(0);
  work(8, {}, {});
  work(2, {.requests = {.completed = 20, .failed = 20}}, {});
  EXPECT_TRUE(analysis_.find_blocker(make_audience({"shop-0"}), false));
  work(10, {}, {});
  EXPECT_FALSE(analysis_.find_blocker(make_audience({"shop-0"}), false));
  EXPECT_FALSE(failure_);
}

TEST_F(ProcessEvidenceTest, WhenAllHaveTheContentTheirPastIsTheControl) {
  for (std::size_t i = 1; i < fleet_.size(); ++i)
    give(i);
  EXPECT_EQ(stop_kind({.requests = {.completed = 20, .failed = 5}}, {}), Stop::Kind::failing);
}

TEST_F(ProcessEvidenceTest, CrashesOfAPartAreHarm) {
  end_three(true, false);
  ASSERT_TRUE(failure_);
  EXPECT_EQ(failure_->stop.instance_count, 3u);
}

TEST_F(ProcessEvidenceTest, LateCrashesOfHalfTheFleetAreHarm) {
  for (std::size_t i = 0; i < fleet_.size(); ++i)
    give(i);
  work(100, {}, {});
  for (std::size_t i = 0; i < 5; ++i) {
    EXPECT_FALSE(failure_);
    restart(i);
    work(3, {}, {});
  }
  EXPECT_TRUE(failure_);
}

TEST_F(ProcessEvidenceTest, AMachineThatFailsWithHalfTheFleetIsNoHarm) {
  for (std::size_t i = 0; i < fleet_.size(); ++i)
    give(i);
  work(100, {}, {});
  for (std::size_t i = 0; i < 5; ++i)
    end(i);
  work(30, {}, {});
  EXPECT_FALSE(failure_);
}

TEST_F(ProcessEvidenceTest, AGoodbyeDoesNotEraseTheCrashesOfItsPredecessors) {
  give(0);
  for (int crash = 0; crash < 2; ++crash) {
    now_ += seconds(1);
    fleet_[0].restart_times.push_back(now_);
  }
  end(0);
  fleet_[0].has_left = true;
  work(2, {}, {});
  ASSERT_TRUE(failure_);
  EXPECT_EQ(failure_->stop.kind, Stop::Kind::restarting);
}

TEST_F(ProcessEvidenceTest, WhileBakingHarmMustLastLongerAndOutlivesLaterReleases) {
  const Second outage{.requests = {.completed = 20, .failed = 20}};
  for (std::size_t i = 0; i < fleet_.size(); ++i)
    give(i);
  is_published_ = true;
  work(6, outage, {});
  work(30, {}, {});
  EXPECT_FALSE(failure_);
  for (ClientInstance& instance : fleet_)
    instance.content_id = kNew + 1;
  work(12, outage, {});
  EXPECT_TRUE(failure_);
}

TEST_F(ProcessEvidenceTest, WhileBakingSilenceIsAmbiguousUntilAnInstanceRestarts) {
  is_published_ = true;
  end_three(true, false);
  EXPECT_TRUE(failure_.value().is_ambiguous);
  restart(0);
  work(1, {}, {});
  EXPECT_FALSE(select_strongest(analysis_.find_failures()).value().is_ambiguous);
}

TEST_F(ProcessEvidenceTest, GoodbyesOfAPartAreNoHarm) {
  end_three(true, true);
  EXPECT_FALSE(failure_);
}

TEST_F(ProcessEvidenceTest, SilenceOfAPartIsNoHarmIfItPromisedNoGoodbye) {
  end_three(false, false);
  EXPECT_FALSE(failure_);
}

}  // namespace
}  // namespace cc::rollout
