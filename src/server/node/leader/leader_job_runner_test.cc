#include "server/node/leader/leader_job_runner.h"

#include <latch>
#include <memory>
#include <stdexcept>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/mutex.h"

namespace cc::node {
namespace {

using consensus::Term;
using testing::ElementsAre;
using testing::IsEmpty;

// Records events in order, and can wait for them.
class EventRecorder {
 public:
  void write(std::string line) {
    const MutexLock lock(mutex_);
    lines_.push_back(std::move(line));
    changed_.notify_all();
  }
  // Waits until there are `count` lines, and returns them.
  std::vector<std::string> wait_for_events(std::size_t count) {
    MutexLock lock(mutex_);
    changed_.wait_for(lock, std::chrono::minutes(1), [&]() REQUIRES(mutex_) { return lines_.size() >= count; });
    return lines_;
  }

 private:
  Mutex mutex_;
  CondVar changed_;
  std::vector<std::string> lines_ GUARDED_BY(mutex_);
};

void wait_for_stop(const std::stop_token& stop) {
  Mutex mutex;  // only for the wait
  StoppableCondVar stopped;
  MutexLock lock(mutex);
  stopped.wait(lock, stop, [] { return false; });
}

class LeaderJobsTest : public testing::Test {
 protected:
  // Adds a job that runs until it is requested to stop, and records its start and its end.
  void add_patient(const std::string& name) {
    jobs_.add(name, [this, name](const std::stop_token& stop, Term term) {
      recorder_.write(name + " begins in " + std::to_string(term));
      wait_for_stop(stop);
      recorder_.write(name + " ends in " + std::to_string(term));
    });
  }

  EventRecorder recorder_;
  LeaderJobRunner jobs_;
};

TEST_F(LeaderJobsTest, RunWhileThisNodeLeads) {
  add_patient("job");
  jobs_.start();
  jobs_.on_leadership_changed(true, 3);
  EXPECT_THAT(recorder_.wait_for_events(1), ElementsAre("job begins in 3"));
  jobs_.on_leadership_changed(false, 3);
  EXPECT_THAT(recorder_.wait_for_events(2), ElementsAre("job begins in 3", "job ends in 3"));
  jobs_.on_leadership_changed(true, 7);
  EXPECT_THAT(recorder_.wait_for_events(3).back(), "job begins in 7");
}

TEST_F(LeaderJobsTest, DoNotRunOnAFollower) {
  add_patient("job");
  jobs_.start();
  jobs_.on_leadership_changed(false, 2);
  jobs_.stop();
  EXPECT_THAT(recorder_.wait_for_events(0), IsEmpty());
}

TEST_F(LeaderJobsTest, DoNotRunBeforeTheStartAndThenRunIfThisNodeLeads) {
  jobs_.on_leadership_changed(true, 2);
  add_patient("job");
  jobs_.start();
  EXPECT_THAT(recorder_.wait_for_events(1), ElementsAre("job begins in 2"));
}

TEST_F(LeaderJobsTest, DoNotStartAfterTheirTermHasEnded) {
  add_patient("job");
  jobs_.on_leadership_changed(true, 2);
  jobs_.on_leadership_changed(false, 2);
  jobs_.on_leadership_changed(true, 5);
  jobs_.start();
  EXPECT_THAT(recorder_.wait_for_events(1), ElementsAre("job begins in 5"));
}

TEST_F(LeaderJobsTest, DoNotBlockTheLogThreadOrOverlapThemselves) {
  const auto let_go = std::make_shared<std::latch>(1);  // used by the second run after this function has returned
  jobs_.add("slow", [this, let_go](const std::stop_token& stop, Term term) {
    recorder_.write("begins in " + std::to_string(term));
    wait_for_stop(stop);
    recorder_.write("asked to stop in " + std::to_string(term));
    let_go->wait();
    recorder_.write("ends in " + std::to_string(term));
  });
  jobs_.start();
  jobs_.on_leadership_changed(true, 1);
  recorder_.wait_for_events(1);
  // These calls return while the job still runs; otherwise the test would hang.
  jobs_.on_leadership_changed(false, 1);
  recorder_.wait_for_events(2);
  jobs_.on_leadership_changed(true, 4);
  let_go->count_down();
  EXPECT_THAT(recorder_.wait_for_events(4),
              ElementsAre("begins in 1", "asked to stop in 1", "ends in 1", "begins in 4"));
}

TEST_F(LeaderJobsTest, RestartInANewTermWithoutAPause) {
  add_patient("job");
  jobs_.start();
  jobs_.on_leadership_changed(true, 1);
  recorder_.wait_for_events(1);
  jobs_.on_leadership_changed(true, 2);
  EXPECT_THAT(recorder_.wait_for_events(3), ElementsAre("job begins in 1", "job ends in 1", "job begins in 2"));
}

TEST_F(LeaderJobsTest, RestartOnlyInTheNextTermAfterTheyReturn) {
  jobs_.add("short", [&](const std::stop_token&, Term term) { recorder_.write(std::to_string(term)); });
  jobs_.start();
  jobs_.on_leadership_changed(true, 1);
  recorder_.wait_for_events(1);
  jobs_.on_leadership_changed(true, 1);  // the same call again
  jobs_.on_leadership_changed(true, 2);
  EXPECT_THAT(recorder_.wait_for_events(2), ElementsAre("1", "2"));
}

TEST_F(LeaderJobsTest, RestartInTheNextTermAfterAnExceptionWithoutAffectingOthers) {
  jobs_.add("broken", [&](const std::stop_token&, Term term) {
    recorder_.write("broken in " + std::to_string(term));
    throw std::runtime_error("as the test wants");
  });
  jobs_.start();
  jobs_.on_leadership_changed(true, 1);
  recorder_.wait_for_events(1);
  jobs_.on_leadership_changed(true, 2);
  EXPECT_THAT(recorder_.wait_for_events(2), ElementsAre("broken in 1", "broken in 2"));
}

TEST_F(LeaderJobsTest, DoNotWaitForEachOther) {
  std::latch both(2);
  for (const char* name : {"one", "two"}) {
    jobs_.add(name, [&, name](const std::stop_token&, Term) {
      both.arrive_and_wait();
      recorder_.write(name);
    });
  }
  jobs_.start();
  jobs_.on_leadership_changed(true, 1);
  EXPECT_THAT(recorder_.wait_for_events(2), testing::UnorderedElementsAre("one", "two"));
}

TEST_F(LeaderJobsTest, EndBeforeStopReturnsAndDoNotStartAgain) {
  add_patient("job");
  jobs_.start();
  jobs_.on_leadership_changed(true, 1);
  recorder_.wait_for_events(1);
  jobs_.stop();
  EXPECT_THAT(recorder_.wait_for_events(0), ElementsAre("job begins in 1", "job ends in 1"));
  jobs_.on_leadership_changed(true, 2);
  jobs_.stop();
  EXPECT_THAT(recorder_.wait_for_events(0), ElementsAre("job begins in 1", "job ends in 1"));
}

TEST_F(LeaderJobsTest, CanCallLeadFromAStopCallback) {
  jobs_.add("job", [&](const std::stop_token& stop, Term term) {
    // Would deadlock if the caller held a lock.
    const std::stop_callback on_stop(stop, [&] { jobs_.on_leadership_changed(false, term); });
    recorder_.write("begins");
    wait_for_stop(stop);
    recorder_.write("ends");
  });
  jobs_.start();
  jobs_.on_leadership_changed(true, 1);
  recorder_.wait_for_events(1);
  jobs_.on_leadership_changed(false, 1);
  EXPECT_THAT(recorder_.wait_for_events(2), ElementsAre("begins", "ends"));
}

}  // namespace
}  // namespace cc::node
