// Turns the samples that processes report into the windows of work_verdict.h.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "model/changes/evidence.h"
#include "model/instance.h"
#include "server/node/leader/changes/work_verdict.h"

namespace cc::node {

// Returns the labels that tell kinds of instances apart: those that several of them have, but not all. The most common
// ones come first.
std::vector<std::uint64_t> find_kind_labels(std::span<const ClientInstance* const> instances);

// The work of the instances that have one credential, under one content. Not thread-safe.
class WorkAnalysis {
 public:
  struct Input {
    const ClientInstance* instance = nullptr;
    std::optional<Timestamp> exposed_since{};  // nullopt unless it has the content
    bool is_present = false;                   // further samples can be expected
  };
  struct Round {
    Timestamp now{};
    std::chrono::milliseconds step{};
    double alarm_score = kAlarmScore;
    RequestCounts stored_past{};  // stands in for the past of all instances if the nodes have forgotten it
  };
  // Takes the instances that report their work, as often as the nodes are asked.
  void observe(std::span<const Input> inputs, const Round& round);

  std::optional<WorkVerdict> find_verdict() const { return node::find_verdict(scores_, round_.alarm_score); }
  bool is_suspect() const { return node::find_verdict(scores_, kSuspectScore).has_value(); }
  // Whether an instance has the content, and the reports of the first window are still outstanding.
  bool awaits_first_window() const { return past_until_ && judged_until_ == *past_until_; }
  // Whether the instance has the content, and belongs to the group that `verdict` is about.
  bool is_affected(const ClientInstance& instance, const WorkVerdict& verdict) const;
  void dismiss_evidence() { scores_ = {}; }
  // The latest windows that had counts of requests, oldest first.
  const std::vector<RequestWindow>& requests() const { return requests_; }

 private:
  // The work of one process between two samples.
  struct Interval {
    Timestamp begin{}, end{};
    Work work{};
  };
  struct Series {
    std::map<std::uint64_t, WorkSample> last_samples{};  // by process
    std::vector<Interval> intervals{};                   // those that a window or the past still needs
    Timestamp reported_until{};
    std::chrono::milliseconds report_interval{};  // the latest
    std::optional<Timestamp> exposed_since{};
    std::optional<WorkObservation> baseline{};  // without `now`
    std::uint16_t groups = 1;
    bool is_present = false;
  };

  static void add_samples(Series& series, const ClientInstance& instance);
  static Work sum_work(const Series& series, Timestamp begin, Timestamp end);
  static WorkObservation measure_past(const Series& series, Timestamp until);
  void assign_groups(std::span<const Input> inputs);
  std::chrono::milliseconds choose_window(std::chrono::milliseconds step) const;
  bool is_reported(Timestamp end, Timestamp now) const;
  void close_window(Timestamp end);

  std::map<std::string, Series> series_;    // by ClientInstance::program_key()
  std::vector<std::uint64_t> kind_labels_;  // by group, less one
  std::optional<Timestamp> past_until_{};   // when the first instance got the content
  Timestamp judged_until_{};
  WorkScores scores_{};
  Round round_{};
  std::vector<RequestWindow> requests_;
};

}  // namespace cc::node
