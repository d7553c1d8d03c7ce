#include "server/node/leader/leader_job_runner.h"

#include <exception>
#include <utility>

#include "base/mutex.h"
#include "base/system/thread_name.h"
#include "server/node/logger.h"

namespace cc::node {
namespace {

void run_once(const std::string& name, const LeaderJobRunner::Job& job, const std::stop_token& stop,
              consensus::Term term) {
  kLog.debug("leader job started", {{"job", name}, {"term", term}});
  try {
    job(stop, term);
  } catch (const std::exception& e) {
    kLog.error("leader job failed", {{"job", name}, {"term", term}, {"reason", e.what()}});
  }
  kLog.debug("leader job ended", {{"job", name}, {"term", term}});
}

}  // namespace

LeaderJobRunner::~LeaderJobRunner() {
  stop();
}

void LeaderJobRunner::add(std::string name, Job job) {
  workers_.push_back({.name = std::move(name), .job = std::move(job), .thread = {}});
}

void LeaderJobRunner::start() {
  for (Worker& worker : workers_)
    worker.thread = std::thread([this, &worker] { run(worker); });
}

void LeaderJobRunner::run(const Worker& worker) {
  set_thread_name("cc-leader-job");
  consensus::Term last_run_term = 0;
  MutexLock lock(mutex_);
  for (;;) {
    state_changed_.wait(lock, [&]() REQUIRES(mutex_) { return stopping_ || (term_ != 0 && term_ != last_run_term); });
    if (stopping_) return;
    last_run_term = term_;
    const std::stop_token stop = term_stop_source_.get_token();
    lock.unlock();
    run_once(worker.name, worker.job, stop, last_run_term);
    lock.lock();
  }
}

void LeaderJobRunner::on_leadership_changed(bool is_leader, consensus::Term term) {
  set_term(is_leader ? term : 0);
}

void LeaderJobRunner::set_term(consensus::Term term) {
  std::stop_source before;
  {
    const MutexLock lock(mutex_);
    if (term == term_) return;
    term_ = term;
    before = std::exchange(term_stop_source_, std::stop_source());
  }
  before.request_stop();  // runs the callbacks that jobs have registered: not under the lock
  state_changed_.notify_all();
}

void LeaderJobRunner::stop() {
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
  }
  set_term(0);
  state_changed_.notify_all();
  for (Worker& worker : workers_) {
    if (worker.thread.joinable()) worker.thread.join();
  }
}

}  // namespace cc::node
