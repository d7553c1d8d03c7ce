// Jobs that run on the leader only. Each has its own thread, starts when this node becomes leader, and gets a stop
// request when the node is no longer leader.
//
// Jobs of two leaders may overlap for a short time: a leader that is cut off learns up to one election timeout later
// that it was replaced, and its jobs need a moment to stop. Meanwhile the next leader may have started its own jobs.
// So every effect of a job must be safe in one of these ways: it goes through the log, where a replaced leader cannot
// commit; it can be repeated without harm; or it is fenced by the term: the job writes its term with the data, and
// the target refuses smaller terms.
#pragma once

#include <functional>
#include <list>
#include <stop_token>
#include <string>
#include <thread>

#include "base/mutex.h"
#include "store/consensus/log.h"

namespace cc::node {

class LeaderJobRunner {
 public:
  // Must return soon after a stop request. Functions registered with std::stop_callback must not block, because they
  // run on the log thread. Exceptions are logged. A job that returns by itself is not started again before the next
  // term in which this node leads.
  using Job = std::function<void(std::stop_token, consensus::Term)>;

  LeaderJobRunner() = default;
  ~LeaderJobRunner();  // calls stop()
  LeaderJobRunner(const LeaderJobRunner&) = delete;
  LeaderJobRunner& operator=(const LeaderJobRunner&) = delete;

  void add(std::string name, Job job);  // call it before start()
  void start();                         // no job runs before this call; call it once

  // Implements consensus::LogCallbacks::on_leadership_changed. Thread-safe, and does not wait for jobs. A job finishes
  // its run of an earlier term before it starts again, so it never runs twice at once on a node.
  void on_leadership_changed(bool is_leader, consensus::Term term);

  void stop();  // requests all jobs to stop, permanently, and waits for them

 private:
  struct Worker {
    std::string name;
    Job job;
    std::thread thread;
  };

  void run(const Worker& worker);
  void set_term(consensus::Term term);

  Mutex mutex_;
  CondVar state_changed_;
  consensus::Term term_ GUARDED_BY(mutex_) = 0;           // the term in which this node leads; 0 if it does not lead
  std::stop_source term_stop_source_ GUARDED_BY(mutex_);  // for the jobs of term_
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::list<Worker> workers_;
};

}  // namespace cc::node
