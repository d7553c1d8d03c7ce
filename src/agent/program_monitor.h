// Reads the health and the counts of requests from a program's own URLs, and has them reported.
#pragma once

#include <chrono>
#include <optional>
#include <thread>

#include "agent/settings.h"
#include "agent/status_reporter.h"
#include "base/clock.h"
#include "base/mutex.h"

namespace cc::agent {

// Probes every two seconds on its own thread, and does nothing without a URL. The health is unknown until the program
// has been healthy once. `reporter` must outlive the monitor. Thread-safe.
class ProgramMonitor {
 public:
  static constexpr std::chrono::seconds kStartupPeriod{60};

  ProgramMonitor(ProbeUrls urls, StatusReporter& reporter);

  // Call it before the program is stopped on purpose. Nothing is reported about it until program_started().
  void program_stopping();
  // The program is not unhealthy for kStartupPeriod. Its counts are added to those of its earlier runs.
  void program_started();
  // Whether the program has yet to pass its health check. A check that has never passed may have a wrong URL, and is
  // awaited only for kStartupPeriod.
  bool is_starting() const;

  // Makes the reporter say that this process ends as planned.
  void say_goodbye();

 private:
  void run(const std::stop_token& stop);
  std::optional<RequestCounts> read_counts(int run_number);
  void note_problem(std::optional<MetricsProblem> problem);

  const ProbeUrls urls_;
  StatusReporter& reporter_;
  // Only the thread uses these.
  bool has_warned_ = false;
  std::optional<MetricsProblem> problem_;
  int counted_run_ = 0, read_count_ = 0;
  std::optional<int> last_fall_;  // The read at which the total of this run last fell.
  std::uint64_t last_completed_ = 0;

  mutable Mutex mutex_;
  int run_number_ GUARDED_BY(mutex_) = 0;  // A probe that overlaps a stop or a start is discarded.
  bool is_stopping_ GUARDED_BY(mutex_) = false;
  SteadyTime starting_until_ GUARDED_BY(mutex_){};
  bool was_healthy_ GUARDED_BY(mutex_) = false;
  int failed_probes_ GUARDED_BY(mutex_) = 0;  // in a row
  RequestCounts earlier_runs_ GUARDED_BY(mutex_), total_ GUARDED_BY(mutex_);
  std::jthread thread_;
};

}  // namespace cc::agent
