// What the instances say about a gray release, and about those that change together with it.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/clock.h"
#include "model/gray.h"
#include "server/node/leader/canary_analysis.h"
#include "server/service/instances/instance_queries.h"

namespace cc::node {

// One CanaryAnalysis for each config of the group. Not thread-safe.
class GrayFleet {
 public:
  using FleetQuery = std::function<service::ConfigInstancesSnapshot(const std::string& key)>;

  struct Dependencies {
    const FleetQuery& query_config_instances;
    const Clock& clock;
    std::string_view shared_application;
    const std::map<std::string, std::vector<Revision>>& gray_contents;  // of all gray releases, by key
  };

  // Asks for the instances of each config. A new content begins a new analysis, and so does a person who resumes.
  // requires: `group` is not empty. All const functions require a call of this one.
  void observe(std::span<const GrayRelease> group, const Dependencies& dependencies);
  // In place of observe(), while the gray release is paused and nothing happens.
  void mark_paused() { common_.paused = true; }

  std::optional<CanaryFailure> find_failure(const TeamLookup& find_team) const;
  // Whether service::ConfigInstancesSnapshot::is_empty() holds for all the configs.
  bool is_empty() const { return is_empty_; }
  // Whether an end of its instances would be noticed.
  bool is_observable() const;
  // `is_promotion`: the next step is the promotion.
  std::optional<StepBlocker> find_blocker(bool is_promotion) const;

  // The members that remain, if the content must be taken back from others, or from its whole percentage.
  std::optional<std::vector<std::string>> remaining_members() const;
  // In a first step: the instances that must become members, so that each config has one that can show whether it
  // works.
  std::vector<std::string> select_extra_members() const;

 private:
  struct Config {
    Revision content_revision = 0;
    CanaryAnalysis analysis;
    GrayMatcher rule;
  };
  bool should_keep(const std::string& member) const;

  std::map<std::string, Config> configs_;         // by key
  GrayRelease common_{};                          // one of the group, for what all have in common
  std::map<std::string, Timestamp> selected_at_;  // since when it is known to be a member
  Timestamp started_at_{}, now_{};
  bool is_empty_ = false;
  bool is_truncated_ = false;    // see service::ConfigInstancesSnapshot
  bool can_return_ = false;      // instances that are not listed as running
  bool has_taken_over_ = false;  // from another leader
};

}  // namespace cc::node
