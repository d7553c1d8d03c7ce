// Tells the servers which configs this instance has applied or refused: docs/users/instances.md.
#pragma once

#include <map>
#include <string>
#include <thread>
#include <vector>

#include "agent/output_tracker.h"
#include "agent/server_pool.h"
#include "base/clock.h"
#include "base/mutex.h"

namespace cc::agent {

// Has its own thread and connection, so a report never delays the work, and its failure is only logged. Nodes keep
// reports in memory, so each is repeated about once a minute; `applying` every two seconds, as a sign of life.
// Thread-safe.
class StatusReporter {
 public:
  explicit StatusReporter(ServerPoolOptions options);
  ~StatusReporter();  // waits up to two seconds for results that no server has got yet
  StatusReporter(const StatusReporter&) = delete;
  StatusReporter& operator=(const StatusReporter&) = delete;

  // Replaces all earlier reports, and sends those that are new.
  void report(const std::vector<ConfigReport>& reports);
  // Sends all of them again soon: a node may have lost them.
  void resend_all();

 private:
  struct QueuedReport {
    ConfigReport report;
    SteadyTime due_at{};
    bool is_sent = false;
  };

  void run();
  std::vector<ConfigReport> take_due_reports() REQUIRES(mutex_);
  bool has_unsent_result() const REQUIRES(mutex_);
  Result<> send(const std::vector<ConfigReport>& reports);

  ServerPool servers_;
  Mutex mutex_;
  std::map<std::string, QueuedReport> reports_by_address_ GUARDED_BY(mutex_);
  SteadyTime retry_at_ GUARDED_BY(mutex_){};
  bool is_closing_ GUARDED_BY(mutex_) = false;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  CondVar state_changed_;
  std::thread thread_;
};

}  // namespace cc::agent
