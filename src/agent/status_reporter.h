// Reports to the servers which configs this instance has applied or refused. See docs/users/instances.md.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "agent/apply_status_tracker.h"
#include "agent/server_pool.h"
#include "base/clock.h"
#include "base/mutex.h"
#include "contract/cluster/instances.h"

namespace cc::agent {

// Sends reports on its own thread and connection, so callers never wait for the network or see a failure. Nodes keep
// reports only in memory, so each is resent about once a minute, and `applying` every two seconds as a heartbeat.
// Thread-safe.
class StatusReporter {
 public:
  explicit StatusReporter(ServerPoolOptions options);  // All reporters of a process use the same process ID.
  ~StatusReporter();                                   // Blocks for up to two seconds to deliver unsent results.
  StatusReporter(const StatusReporter&) = delete;
  StatusReporter& operator=(const StatusReporter&) = delete;

  // Replaces the current set of reports, and queues those that changed for sending. Each carries the keys, which
  // ReportedKeys describes.
  void report(const std::vector<ConfigApplyReport>& reports, std::vector<std::string> restart_keys = {},
              std::vector<std::string> overridden_keys = {});
  // Schedules all reports to be resent soon. Call it when a node may have lost them.
  void resend_all();
  // Resends all reports now, with the program's work. Later reports repeat `is_healthy`.
  void report_work(std::optional<bool> is_healthy, std::optional<RequestCounts> requests,
                   std::optional<MetricsProblem> metrics_problem);
  // Makes the destructor say that this process ends as planned, which delays it by at most a second.
  void say_goodbye_at_end(std::optional<bool> is_healthy = std::nullopt);

 private:
  struct QueuedReport {
    ConfigApplyReport report;
    SteadyTime due_at{};
    bool is_sent = false;
  };

  void run();
  std::vector<ConfigApplyReport> take_due_reports() REQUIRES(mutex_);
  bool has_unsent_result() const REQUIRES(mutex_);
  bool must_say_goodbye() const REQUIRES(mutex_);
  Result<> send(const std::vector<ConfigApplyReport>& reports, contract::InstanceReport body);

  ServerPool servers_;
  Mutex mutex_;
  std::map<std::string, QueuedReport> reports_by_address_ GUARDED_BY(mutex_);
  std::vector<std::string> restart_keys_ GUARDED_BY(mutex_), overridden_keys_ GUARDED_BY(mutex_);
  ProcessReport process_ GUARDED_BY(mutex_);
  SteadyTime retry_at_ GUARDED_BY(mutex_){};
  bool is_server_down_ GUARDED_BY(mutex_) = false;
  bool is_closing_ GUARDED_BY(mutex_) = false;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  CondVar state_changed_;
  std::thread thread_;
};

}  // namespace cc::agent
