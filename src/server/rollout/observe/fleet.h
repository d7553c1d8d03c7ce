// What the instances say about a change that is in progress or baking.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "model/changes/change.h"
#include "server/rollout/observe/canary_analysis.h"
#include "server/service/instances/instance_queries.h"

namespace cc::rollout {

// One CanaryAnalysis for each edit. Not thread-safe.
class Fleet {
 public:
  using FleetQuery = std::function<service::InstancesByConfig(const service::ConfigsToQuery&)>;

  // What the leader has learned about all changes in progress at once.
  struct Survey {
    Timestamp time{};  // before the nodes were asked
    service::InstancesByConfig instances{};
    std::string_view shared_application{};
    std::map<std::string, std::vector<Revision>> unpublished_contents{};  // by address
  };

  // Takes the instances of each edit. If a person has resumed the change, earlier evidence no longer counts.
  // requires: `change` is the same one in each call. All const functions require a call of this one.
  void observe(const Change& change, const Survey& survey);
  // In place of observe(), while the change is paused and nothing happens.
  void mark_paused() { is_paused_ = true; }

  std::vector<Failure> find_failures(const TeamLookup& find_team) const;
  // What the instances of the running experiment have done.
  Trial observe_trial() const;
  bool is_work_suspect() const;
  // What has happened so far is no evidence any more.
  void dismiss_evidence();
  bool has_exposed_instances() const;
  // Replaces the counts of `evidence`, and returns what they were made from.
  ProgramEvidence count_programs(Evidence& evidence) const;
  // Whether a process has started with each config that has instances, and has kept running.
  bool has_started() const;
  // The requests of its busiest credential. They are valid until the next observe().
  std::span<const RequestWindow> requests() const;
  // Returns how many running programs have never had the change.
  std::uint64_t count_spared() const;
  // Whether none of the configs has an instance, for certain.
  bool is_empty() const { return is_empty_; }
  // `is_last_step`: the next step publishes the change.
  std::optional<StepBlocker> find_blocker(bool is_last_step) const;

  // The members that remain, if the content must be taken back from others, or from its whole percentage.
  std::optional<std::vector<std::string>> remaining_members() const;
  // In a first step: the instances that must become members, so that each config has one that can show whether it
  // works. The `accused` of an earlier try come last.
  std::vector<std::string> select_extra_members(const std::vector<std::string>& accused) const;
  // See CanaryAnalysis::select_second_canary().
  std::optional<std::pair<std::string, std::string>> select_second_canary() const;

 private:
  struct Config {
    CanaryAnalysis analysis;
    Revision content_id = 0;                                            // of the edit that `analysis` is about
    std::map<std::string, service::ReportedTextPtr> refusal_reasons{};  // see service::ConfigInstancesSnapshot
    bool is_deleted = false;                                            // and published so
  };
  bool should_keep(const std::string& member) const;

  std::map<std::string, Config> configs_;  // by address
  Audience audience_{};
  std::uint32_t first_step_size_ = 0;  // Steps::instance_count
  std::vector<std::string> tried_members_{};
  std::map<std::string, Timestamp> selected_at_;  // since when it is known to be a member
  std::vector<std::string> missing_sites_{};
  Timestamp started_at_{}, now_{};
  bool is_empty_ = false, is_paused_ = false;
  bool is_truncated_ = false;    // see service::ConfigInstancesSnapshot
  bool has_forgotten_ = false;   // likewise
  bool can_return_ = false;      // instances that are not listed as running
  bool has_taken_over_ = false;  // from another leader
};

}  // namespace cc::rollout
