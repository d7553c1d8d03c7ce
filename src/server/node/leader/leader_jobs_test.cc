#include "server/node/leader/leader_jobs.h"

#include <condition_variable>
#include <latch>
#include <memory>
#include <stdexcept>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cc::node {
namespace {

using consensus::Term;
using testing::ElementsAre;
using testing::IsEmpty;

// Records events in order, and can wait for them.
class Diary {
 public:
  void write(std::string line) {
    const std::lock_guard lock(mutex_);
    lines_.push_back(std::move(line));
    changed_.notify_all();
  }
  // Waits until there are `count` lines, and returns them.
  std::vector<std::string> of(std::size_t count) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, std::chrono::minutes(1), [&] { return lines_.size() >= count; });
    return lines_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<std::string> lines_;
};

void until_asked(const std::stop_token& stop) {
  std::mutex mutex;
  std::condition_variable_any asked;
  std::unique_lock lock(mutex);
  asked.wait(lock, stop, [] { return false; });
}

class LeaderJobsTest : public testing::Test {
 protected:
  // Adds a job that runs until it is requested to stop, and records its start and its end.
  void add_patient(const std::string& name) {
    jobs_.add(name, [this, name](const std::stop_token& stop, Term term) {
      diary_.write(name + " begins in " + std::to_string(term));
      until_asked(stop);
      diary_.write(name + " ends in " + std::to_string(term));
    });
  }

  Diary diary_;
  LeaderJobs jobs_;
};

TEST_F(LeaderJobsTest, RunWhileThisNodeLeads) {
  add_patient("job");
  jobs_.start();
  jobs_.lead(true, 3);
  EXPECT_THAT(diary_.of(1), ElementsAre("job begins in 3"));
  jobs_.lead(false, 3);
  EXPECT_THAT(diary_.of(2), ElementsAre("job begins in 3", "job ends in 3"));
  jobs_.lead(true, 7);
  EXPECT_THAT(diary_.of(3).back(), "job begins in 7");
}

TEST_F(LeaderJobsTest, DoNotRunOnAFollower) {
  add_patient("job");
  jobs_.start();
  jobs_.lead(false, 2);
  jobs_.stop();
  EXPECT_THAT(diary_.of(0), IsEmpty());
}

TEST_F(LeaderJobsTest, DoNotRunBeforeTheStartAndThenRunIfThisNodeLeads) {
  jobs_.lead(true, 2);
  add_patient("job");
  jobs_.start();
  EXPECT_THAT(diary_.of(1), ElementsAre("job begins in 2"));
}

TEST_F(LeaderJobsTest, DoNotStartAfterTheirTermHasEnded) {
  add_patient("job");
  jobs_.lead(true, 2);
  jobs_.lead(false, 2);
  jobs_.lead(true, 5);
  jobs_.start();
  EXPECT_THAT(diary_.of(1), ElementsAre("job begins in 5"));
}

TEST_F(LeaderJobsTest, DoNotBlockTheLogThreadOrOverlapThemselves) {
  const auto let_go = std::make_shared<std::latch>(1);  // used by the second run after this function has returned
  jobs_.add("slow", [this, let_go](const std::stop_token& stop, Term term) {
    diary_.write("begins in " + std::to_string(term));
    until_asked(stop);
    diary_.write("asked to stop in " + std::to_string(term));
    let_go->wait();
    diary_.write("ends in " + std::to_string(term));
  });
  jobs_.start();
  jobs_.lead(true, 1);
  diary_.of(1);
  // These calls return while the job still runs; otherwise the test would hang.
  jobs_.lead(false, 1);
  diary_.of(2);
  jobs_.lead(true, 4);
  let_go->count_down();
  EXPECT_THAT(diary_.of(4), ElementsAre("begins in 1", "asked to stop in 1", "ends in 1", "begins in 4"));
}

TEST_F(LeaderJobsTest, RestartInANewTermWithoutAPause) {
  add_patient("job");
  jobs_.start();
  jobs_.lead(true, 1);
  diary_.of(1);
  jobs_.lead(true, 2);
  EXPECT_THAT(diary_.of(3), ElementsAre("job begins in 1", "job ends in 1", "job begins in 2"));
}

TEST_F(LeaderJobsTest, RestartOnlyInTheNextTermAfterTheyReturn) {
  jobs_.add("short", [&](const std::stop_token&, Term term) { diary_.write(std::to_string(term)); });
  jobs_.start();
  jobs_.lead(true, 1);
  diary_.of(1);
  jobs_.lead(true, 1);  // the same call again
  jobs_.lead(true, 2);
  EXPECT_THAT(diary_.of(2), ElementsAre("1", "2"));
}

TEST_F(LeaderJobsTest, RestartInTheNextTermAfterAnExceptionWithoutAffectingOthers) {
  jobs_.add("broken", [&](const std::stop_token&, Term term) {
    diary_.write("broken in " + std::to_string(term));
    throw std::runtime_error("as the test wants");
  });
  jobs_.start();
  jobs_.lead(true, 1);
  diary_.of(1);
  jobs_.lead(true, 2);
  EXPECT_THAT(diary_.of(2), ElementsAre("broken in 1", "broken in 2"));
}

TEST_F(LeaderJobsTest, DoNotWaitForEachOther) {
  std::latch both(2);
  for (const char* name : {"one", "two"}) {
    jobs_.add(name, [&, name](const std::stop_token&, Term) {
      both.arrive_and_wait();
      diary_.write(name);
    });
  }
  jobs_.start();
  jobs_.lead(true, 1);
  EXPECT_THAT(diary_.of(2), testing::UnorderedElementsAre("one", "two"));
}

TEST_F(LeaderJobsTest, EndBeforeStopReturnsAndDoNotStartAgain) {
  add_patient("job");
  jobs_.start();
  jobs_.lead(true, 1);
  diary_.of(1);
  jobs_.stop();
  EXPECT_THAT(diary_.of(0), ElementsAre("job begins in 1", "job ends in 1"));
  jobs_.lead(true, 2);
  jobs_.stop();
  EXPECT_THAT(diary_.of(0), ElementsAre("job begins in 1", "job ends in 1"));
}

TEST_F(LeaderJobsTest, CanCallLeadFromAStopCallback) {
  jobs_.add("job", [&](const std::stop_token& stop, Term term) {
    const std::stop_callback asked(stop, [&] { jobs_.lead(false, term); });  // would deadlock if the caller held a lock
    diary_.write("begins");
    until_asked(stop);
    diary_.write("ends");
  });
  jobs_.start();
  jobs_.lead(true, 1);
  diary_.of(1);
  jobs_.lead(false, 1);
  EXPECT_THAT(diary_.of(2), ElementsAre("begins", "ends"));
}

}  // namespace
}  // namespace cc::node
