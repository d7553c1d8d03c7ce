// Turns the samples that processes report into the windows of work_verdict.h.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "model/changes/evidence.h"
#include "model/instance.h"
#include "server/rollout/judge/trial.h"
#include "server/rollout/judge/work_verdict.h"

namespace cc::rollout {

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
    RequestCounts stored_past{};             // stands in for the past of all instances if the nodes have forgotten it
    const Experiment* experiment = nullptr;  // The change's latest. It must outlive the call.
    bool withholds_content = false;          // Its suspect is this change.
  };
  // Takes the instances that report their work, as often as the nodes are asked.
  void observe(std::span<const Input> inputs, const Round& round);

  std::optional<WorkVerdict> find_verdict() const { return rollout::find_verdict(scores_, alarm_score_); }
  std::optional<WorkVerdict> find_suspicion() const { return rollout::find_verdict(scores_, kSuspectScore); }
  bool is_outage() const { return rollout::is_outage(scores_); }
  // Whether an instance has the content, and the reports of the first window are still outstanding.
  bool awaits_first_window() const { return past_until_ && judged_until_ == *past_until_; }

  // What is known about one instance, for a verdict.
  struct Member {
    bool has_content = false;
    bool has_new_process = false;  // It started after the first instance got the content.
    double score = 0;              // Its own.
    double past_rate = 0;          // Requests per second.
  };
  // Returns nullopt unless the instance belongs to the group that `verdict` is about.
  std::optional<Member> find_member(const ClientInstance& instance, const WorkVerdict& verdict) const;
  bool has_jumping_counters(const ClientInstance& instance) const;
  void dismiss_evidence();
  // Empty unless Round::experiment is running.
  const Trial& trial() const { return trial_; }
  // The latest windows that had counts of requests, oldest first.
  const std::vector<RequestWindow>& requests() const { return requests_; }

 private:
  // The work of one process between two samples.
  struct Interval {
    Timestamp begin{}, end{};
    Work work{};
  };
  struct Process {
    WorkSample last_sample{};
    int fall_count = 0;  // How often its total has fallen, but not as far as after a restart.
  };
  struct Series {
    std::string name{};                            // ClientInstance::name_or_ip()
    std::map<std::uint64_t, Process> processes{};  // by ID
    std::vector<Interval> intervals{};             // those that a window or the past still needs
    Timestamp reported_until{}, received_at{}, last_start{};
    std::chrono::milliseconds report_interval{};  // the latest
    std::optional<Timestamp> exposed_since{};
    std::optional<WorkObservation> observation{};  // The latest. It keeps the past and the scores.
    std::uint16_t groups = 1;
    bool is_present = false;
  };

  void add_samples(Series& series, const ClientInstance& instance, std::chrono::milliseconds warm_up) const;
  void follow_experiment(const Experiment* experiment);
  static Work sum_work(const Series& series, Timestamp begin, Timestamp end);
  static WorkObservation measure_past(const Series& series, Timestamp until);
  void assign_groups(std::span<const Input> inputs);
  std::chrono::milliseconds choose_window(std::chrono::milliseconds step) const;
  bool is_reported(Timestamp end, Timestamp now) const;
  void close_window(Timestamp end, const Round& round);
  void add_trial_window(Timestamp end, const Round& round);

  std::map<std::string, Series> series_;    // by ClientInstance::program_key()
  std::vector<std::uint64_t> kind_labels_;  // by group, less one
  std::optional<Timestamp> past_until_{};   // when the first instance got the content
  Timestamp judged_until_{};
  WorkScores scores_{};
  double alarm_score_ = kAlarmScore;
  Trial trial_{};
  std::pair<Timestamp, Timestamp> experiment_times_{};  // The start and the end of the one that is followed.
  std::vector<RequestWindow> requests_;
};

}  // namespace cc::rollout
