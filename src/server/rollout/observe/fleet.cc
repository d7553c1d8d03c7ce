#include "server/rollout/observe/fleet.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "server/rollout/errors.h"

namespace cc::rollout {
namespace {

// After a node has stopped, the most patient client has come to another one within this time, and most within the
// other.
constexpr std::chrono::seconds kMaxReconnectTime{40}, kTypicalReconnectTime{5};

// The steps have found these requests as good as those before the change.
RequestCounts count_requests_before_publish(const Change& change) {
  RequestCounts sum;
  if (!has_ended(change.state) || !change.evidence) return sum;
  for (const auto& [end, canaries, controls] : change.evidence->requests) {
    if (end > change.updated_at) break;
    sum.completed += canaries.completed + controls.completed;
    sum.failed += canaries.failed + controls.failed;
  }
  return sum;
}

}  // namespace

void Fleet::observe(const Change& change, const Survey& survey) {
  const bool is_resumed = std::exchange(is_paused_, change.state == ChangeState::paused) && !is_paused_;
  audience_ = change.audience;
  first_step_size_ = change.steps ? change.steps->instance_count : 0;
  tried_members_ = change.tried_members;
  const bool has_steps = change.steps && change.step_due_at != Timestamp{};
  now_ = survey.time;
  if (configs_.empty()) {
    started_at_ = now_;
    has_taken_over_ = !audience_.members.empty() || now_ - change.updated_at > std::chrono::seconds(2);
  }
  const bool is_early = now_ - started_at_ < kMaxReconnectTime;
  is_empty_ = true;
  can_return_ = is_truncated_ = has_forgotten_ = false;
  for (const Edit& edit : change.edits) {
    const std::string address = edit.address.to_string();
    const CanaryAnalysis::Subject subject{.content_id = edit.content_id,
                                          .since_revision = change.start_revision,
                                          .is_shared = change.application == survey.shared_application,
                                          .application = change.application};
    // The edit gets another content when it follows a publish.
    if (const auto known = configs_.find(address);
        known != configs_.end() && known->second.content_id != edit.content_id)
      configs_.erase(known);
    Config& config = configs_.try_emplace(address, CanaryAnalysis(subject), edit.content_id).first->second;
    CanaryAnalysis& analysis = config.analysis;
    CanaryAnalysis::Round round{.now = now_, .unpublished_contents = survey.unpublished_contents.at(address)};
    round.is_published = has_ended(change.state);
    if (change.evidence) {
      round.experiment = change.evidence->experiment;
      round.withholds_content = round.experiment && round.experiment->suspect == change.number;
      round.awaits_start = change.evidence->awaits_start();
    }
    config.is_deleted = round.is_deleted = round.is_published && edit.remove;
    round.is_created = edit.base_release == 0 && !edit.remove;
    round.stored_past = count_requests_before_publish(change);
    if (has_steps) round.step_duration = change.steps->interval;
    if (has_steps && !is_paused_) round.observation_window = CanaryAnalysis::Duration::max();
    const service::ConfigInstancesSnapshot& fleet = survey.instances.at(address);
    missing_sites_ = fleet.missing_sites;
    round.is_warming_up = is_early && (fleet.is_warming_up || (has_taken_over_ && fleet.has_missing_nodes));
    round.has_missing_nodes = fleet.has_missing_nodes;
    analysis.observe(fleet.instances, round);
    if (is_resumed) analysis.dismiss_evidence();
    const bool can_return = fleet.is_warming_up || fleet.has_missing_nodes ||
                            std::ranges::any_of(fleet.instances, [&](const ClientInstance& instance) {
                              return instance.is_watcher && !instance.is_waiting && !instance.has_left &&
                                     now_ - instance.last_seen_at < kMaxReconnectTime;
                            });
    can_return_ = can_return_ || (can_return && is_early);
    is_truncated_ = is_truncated_ || fleet.is_truncated;
    has_forgotten_ = has_forgotten_ || fleet.has_forgotten;
    is_empty_ = is_empty_ && fleet.is_known_to_have_no_instances();
    config.refusal_reasons = fleet.refusal_reasons;
  }
  std::map<std::string, Timestamp> chosen;
  for (const std::string& member : audience_.members)
    chosen.emplace(member, selected_at_.contains(member) ? selected_at_.at(member) : now_);
  selected_at_ = std::move(chosen);
}

std::vector<Failure> Fleet::find_failures(const TeamLookup& find_team) const {
  std::vector<Failure> failures;
  for (const auto& [address, config] : configs_) {
    for (Failure& failure : config.analysis.find_failures(find_team)) {
      // Healthy programs stop watching a deleted config too.
      if (config.is_deleted && failure.stop.kind == Stop::Kind::lost && failure.is_ambiguous) continue;
      if (const auto reason = config.refusal_reasons.find(failure.witness); reason != config.refusal_reasons.end())
        failure.report = reason->second;
      failure.stop.config = address;
      failures.push_back(std::move(failure));
    }
  }
  return failures;
}

// An instance shows the same work for each of its configs, so the one that has seen the most stands for all.
Trial Fleet::observe_trial() const {
  Trial best;
  const auto size = [](const Trial& trial) {
    const auto has_work = [](const Trial::Window& window) { return window.withheld.total > 0; };
    return trial.withheld_running + trial.withheld_crashing +
           static_cast<std::size_t>(std::ranges::count_if(trial.windows, has_work));
  };
  for (const Config& config : configs_ | std::views::values) {
    if (Trial trial = config.analysis.observe_trial(); size(trial) > size(best)) best = std::move(trial);
  }
  return best;
}

bool Fleet::is_work_suspect() const {
  return std::ranges::any_of(configs_ | std::views::values,
                             [](const Config& config) { return config.analysis.is_work_suspect(); });
}

bool Fleet::has_started() const {
  return has_exposed_instances() && std::ranges::all_of(configs_ | std::views::values, [](const Config& config) {
           return config.is_deleted || !config.analysis.has_exposed_instances() || config.analysis.has_started();
         });
}

std::optional<std::pair<std::string, std::string>> Fleet::select_second_canary() const {
  if (!is_work_suspect()) return std::nullopt;
  for (const Config& config : configs_ | std::views::values) {
    if (auto names = config.analysis.select_second_canary(AudienceMatcher(audience_))) return names;
  }
  return std::nullopt;
}

void Fleet::dismiss_evidence() {
  for (Config& config : configs_ | std::views::values)
    config.analysis.dismiss_evidence();
}

bool Fleet::has_exposed_instances() const {
  return std::ranges::any_of(configs_ | std::views::values,
                             [](const Config& config) { return config.analysis.has_exposed_instances(); });
}

ProgramEvidence Fleet::count_programs(Evidence& evidence) const {
  ProgramEvidence programs;
  for (const Config& config : configs_ | std::views::values)
    config.analysis.collect_evidence(programs);
  const auto count = [&](EvidenceLevel level) {
    return static_cast<std::uint64_t>(std::ranges::count(programs.levels | std::views::values, level));
  };
  evidence.healthy = count(EvidenceLevel::healthy);
  evidence.validated = count(EvidenceLevel::validated);
  evidence.running = count(EvidenceLevel::running);
  evidence.unobserved = count(EvidenceLevel::unobserved);
  evidence.unusable_metrics = programs.with_unusable_metrics.size();
  return programs;
}

std::span<const RequestWindow> Fleet::requests() const {
  std::span<const RequestWindow> windows;
  for (const Config& config : configs_ | std::views::values)
    config.analysis.collect_requests(windows);
  return windows;
}

std::uint64_t Fleet::count_spared() const {
  std::map<std::string, bool> exposed;
  for (const Config& config : configs_ | std::views::values)
    config.analysis.collect_exposure(exposed);
  return static_cast<std::uint64_t>(std::ranges::count(exposed | std::views::values, false));
}

std::optional<StepBlocker> Fleet::find_blocker(bool is_last_step) const {
  // Otherwise a caller could hide refusals behind many instances of its own.
  if (has_forgotten_) return StepBlocker{.cause = errors::StepInstancesUntracked{}};
  if (is_truncated_) return StepBlocker{.cause = errors::StepNodeTruncated{}, .patience = StepBlocker::Patience::some};
  const bool is_for_some = audience_.has_selector() || (first_step_size_ == 0 && !selected_at_.empty());
  const AudienceMatcher matcher(audience_);
  // The instances of a site cannot move to other nodes, and would all get the change at once when the site is back.
  if (!missing_sites_.empty() && std::ranges::none_of(configs_ | std::views::values, [](const Config& config) {
        return config.analysis.has_present_witness();
      }))
    return StepBlocker{.cause = errors::StepSiteMissing{.sites = missing_sites_}};
  for (const auto& [address, config] : configs_) {
    if (config.analysis.is_observable(matcher)) {
      if (auto blocker = config.analysis.find_blocker(matcher, is_last_step)) return blocker;
    } else if (config.analysis.have_all_left()) {
      return StepBlocker{.cause = errors::StepInstancesLeft{}};
    } else if (auto blocker = config.analysis.find_work_blocker(is_last_step)) {
      return blocker;
    } else if (can_return_ && first_step_size_ > 0) {
      return StepBlocker{.cause = errors::StepInstancesMayReturn{}, .patience = StepBlocker::Patience::some};
    } else if (is_last_step && is_for_some && !config.analysis.has_exposed_instances()) {
      return StepBlocker{.cause = errors::StepNotRead{}};
    }
  }
  return std::nullopt;
}

bool Fleet::should_keep(const std::string& member) const {
  using Member = CanaryAnalysis::MemberState;
  bool is_known = false;
  for (const auto& [address, config] : configs_) {
    const Member state = config.analysis.member_state(member, selected_at_.at(member));
    if (state == Member::lost) return false;
    is_known = is_known || state == Member::healthy;
  }
  // The leader replaces only its own choice: a name from a person may be misspelled.
  return is_known || first_step_size_ == 0 || now_ - selected_at_.at(member) < kTypicalReconnectTime;
}

std::optional<std::vector<std::string>> Fleet::remaining_members() const {
  const auto configs = configs_ | std::views::values;
  std::vector<std::string> retained;
  if (!audience_.slots.empty()) {
    if (std::ranges::none_of(configs, [](const Config& config) { return config.analysis.are_all_exposed_lost(); }))
      return std::nullopt;
    return retained;
  }
  for (const std::string& member : audience_.members) {
    if (should_keep(member)) retained.push_back(member);
  }
  if (retained.size() == audience_.members.size()) return std::nullopt;
  return retained;
}

std::vector<std::string> Fleet::select_extra_members(const std::vector<std::string>& accused) const {
  const auto configs = configs_ | std::views::values;
  if (!audience_.slots.empty() || first_step_size_ == 0 ||
      std::ranges::any_of(configs, [](const Config& config) { return config.analysis.is_failure_suspected(); }))
    return {};
  std::vector<std::string> members = audience_.members;
  const std::size_t existing_count = members.size();
  // One that is not known yet may still return, and have the content.
  const auto is_known = [&](const std::string& member) {
    return std::ranges::any_of(configs, [&](const Config& config) {
      return config.analysis.member_state(member, now_) != CanaryAnalysis::MemberState::absent;
    });
  };
  if (!std::ranges::all_of(members, is_known)) return {};
  for (const Config& config : configs) {
    const std::size_t count = tried_members_.empty() ? first_step_size_ : 1;
    for (std::string& name :
         config.analysis.select_members(AudienceMatcher(audience_), count, members, tried_members_, accused))
      members.push_back(std::move(name));
  }
  members.erase(members.begin(), members.begin() + static_cast<std::ptrdiff_t>(existing_count));
  return members;
}

}  // namespace cc::rollout
