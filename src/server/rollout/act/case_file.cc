#include "server/rollout/act/case_file.h"

#include <algorithm>
#include <utility>

#include "server/rollout/act/stop_command.h"
#include "store/state/changes/change_list.h"

namespace cc::rollout {

Result<Case> CaseFile::make_case(const Dependencies& dependencies, const Change& change,
                                 std::vector<ChangeNumber> later_rollouts) {
  const Timestamp now = dependencies.clock.wall_time();
  // When a later change is taken back, the instances need a moment to recover.
  if (change.is_baking() && !std::ranges::includes(later_rollouts, later_rollouts_))
    excused_until_ = now + to_pace(change.steps->interval);
  later_rollouts_ = std::move(later_rollouts);
  if (now < excused_until_) fleet.dismiss_evidence();
  Case facts{.change = change,
             .now = now,
             .evidence = collect_evidence(dependencies, change),
             .failure = select_strongest(fleet.find_failures(make_team_lookup(dependencies.queries))),
             .is_work_suspect = fleet.is_work_suspect(),
             .has_later_rollout = !later_rollouts_.empty(),
             .can_experiment = dependencies.is_upgraded()};
  if (const auto canaries = fleet.select_second_canary()) facts.second_canary = canaries->second;
  failing_since_ = facts.failure ? std::optional(failing_since_.value_or(now)) : std::nullopt;
  facts.failing_for = now - failing_since_.value_or(now);
  const bool has_experiment = change.find_running_experiment() != nullptr;
  if (has_experiment) facts.trial = fleet.observe_trial();
  // Nothing may delay the stop for a refusal.
  const bool stops_anyway = facts.failure && is_in_progress(change.state) &&
                            (facts.failure->proof == Failure::Proof::refusal || facts.failure->has_controls);
  if (has_experiment || (facts.failure && !stops_anyway)) TRYV(refresh_risks(dependencies, change));
  facts.risks = risks_;
  facts.suspects = suspects_;
  return facts;
}

Result<> CaseFile::refresh_risks(const Dependencies& dependencies, const Change& change) {
  constexpr std::chrono::seconds kMaxAge{2};
  constexpr std::size_t kMaxListed = 20, kMaxSuspects = 5;
  if (risks_read_at_ && dependencies.clock.now() - *risks_read_at_ < kMaxAge) return {};
  // A rollback that cannot even be planned, as when the history has been purged, must not keep the judge waiting.
  const auto find_risks = [&](ChangeNumber number) -> Result<service::RollbackRisks> {
    auto risks = dependencies.find_risks(number);
    if (risks || !is_rejection(risks.error()) || risks.error().code == Code::exhausted) return risks;
    return service::RollbackRisks{.has_conflict = true};
  };
  TRY(risks_, find_risks(change.number));
  suspects_.clear();
  if (change.is_baking()) {
    const Timestamp now = dependencies.clock.wall_time();
    TRY(const auto later,
        dependencies.queries.list_changes({.scopes = {{change.environment, change.application}},
                                           .states = {ChangeState::published},
                                           .since = std::max(change.created_at, now - std::chrono::hours(1)),
                                           .now = now},
                                          {.limit = kMaxListed}));
    for (const state::ListedChange& other : later.items) {
      // Changes with steps have their own experiments, and the leader's rollbacks have been proven right.
      if (other.state_revision < change.start_revision || other.start_revision != 0 || other.author == "system" ||
          suspects_.size() == kMaxSuspects)
        continue;
      TRY(const service::RollbackRisks risks, find_risks(other.number));
      suspects_.push_back({other.number, risks, other.stop && !other.stop->is_provisional() && !risks.has_conflict});
    }
    std::ranges::sort(suspects_, std::greater(), &Suspect::number);
  }
  risks_read_at_ = dependencies.clock.now();
  return {};
}

Evidence CaseFile::collect_evidence(const Dependencies& dependencies, const Change& change) {
  constexpr std::size_t kMaxCachedSets = 8;
  Evidence evidence = change.evidence.value_or(Evidence());
  const auto find_keys = [&](const std::set<std::uint64_t>& hashes) {
    if (keys_by_hashes_.size() > kMaxCachedSets) keys_by_hashes_.clear();
    const auto [entry, is_new] = keys_by_hashes_.try_emplace(hashes);
    if (is_new) entry->second = find_reported_keys(dependencies.queries, change, hashes);
    return entry->second;
  };
  // Later, the instances may report on other changes. During an experiment, some lack this one.
  if (is_in_progress(change.state) && change.find_running_experiment() == nullptr) {
    const ProgramEvidence programs = fleet.count_programs(evidence);
    // An instance no longer reports such keys once it has restarted.
    if (!programs.restart_keys.empty()) evidence.restart_keys = find_keys(programs.restart_keys);
    evidence.overridden_keys = find_keys(programs.overridden_keys);
  }
  if (evidence.awaits_start() && fleet.has_started()) evidence.has_started = true;
  evidence.add_requests(fleet.requests());
  if (!dependencies.is_upgraded()) {
    evidence.has_started = false;
    evidence.overridden_keys.clear();
    evidence.unusable_metrics = 0;
  }
  return evidence;
}

const std::vector<std::string>& CaseFile::list_accused(const Dependencies& dependencies, const Change& change) {
  constexpr std::size_t kMaxTries = 5;
  if (accused_) return *accused_;
  accused_.emplace();
  const Timestamp now = dependencies.clock.wall_time();
  const auto stopped = dependencies.queries.list_changes({.scopes = {{change.environment, change.application}},
                                                          .states = {ChangeState::stopped},
                                                          .since = now - std::chrono::hours(24),
                                                          .now = now},
                                                         {.limit = kMaxTries});
  for (const state::ListedChange& other : stopped.value_or(Page<state::ListedChange>()).items) {
    // An instance that has refused a change is the best one to try it again.
    if (other.stop && other.stop->kind != Stop::Kind::refused && other.overlaps(change))
      accused_->insert(accused_->end(), other.stop->instances.begin(), other.stop->instances.end());
  }
  return *accused_;
}

}  // namespace cc::rollout
