// The part of CanaryAnalysis that chooses canaries, and says whether they allow the next step.
#include <algorithm>
#include <cmath>
#include <ranges>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "server/rollout/errors.h"
#include "server/rollout/observe/canary_internals.h"

namespace cc::rollout {
namespace {

// Whether its trouble would say little about a change.
bool is_unstable(const ClientInstance& instance, Timestamp now) {
  constexpr std::uint64_t kMinFailures = 5;
  const auto works_badly = [&](const ProcessRecord& process) {
    if (!is_running(process, now) || process.samples.empty()) return false;
    const WorkSample &first = process.samples.front(), &last = process.samples.back();
    if (last.is_healthy == false) return true;
    if (!first.requests || !last.requests || last.requests->failed < first.requests->failed + kMinFailures)
      return false;
    return 10 * (last.requests->failed - first.requests->failed) > last.requests->completed - first.requests->completed;
  };
  const bool has_crashed = !instance.restart_times.empty() && now - instance.restart_times.back() < kCrashHistory;
  return instance.reported_state == ReportedApplyState::refused || (has_crashed && instance.says_goodbye) ||
         std::ranges::any_of(instance.processes, works_badly);
}

}  // namespace

bool CanaryAnalysis::is_observable(const AudienceMatcher& audience) const {
  return std::ranges::any_of(tracks_ | std::views::values, [&](const Track& track) {
    return counts_as_proof(track) &&
           (audience.matches_selector(track.last.identity) || audience.is_member(track.last.identity));
  });
}

bool CanaryAnalysis::has_present_witness() const {
  return std::ranges::any_of(tracks_ | std::views::values,
                             [&](const Track& track) { return counts_as_proof(track) && is_present(track); });
}

bool CanaryAnalysis::has_exposed_instances() const {
  return std::ranges::any_of(tracks_ | std::views::values, [&](const Track& track) { return has_content(track); });
}

bool CanaryAnalysis::are_all_exposed_lost() const {
  bool has_lost_one = false;
  for (const auto& [id, track] : tracks_) {
    if (!counts_as_proof(track)) continue;
    if (track.exposed && has_content(track)) return false;
    has_lost_one = has_lost_one || (track.is_lost && !track.ends.empty() && track.ends.back().is_exposed);
  }
  return has_lost_one && std::ranges::none_of(cohorts(), [&](const Cohort& cohort) { return is_proven(cohort); });
}

bool CanaryAnalysis::is_failure_suspected() const {
  return std::ranges::any_of(
      cohorts(), [&](const Cohort& cohort) { return evaluate_losses(cohort, false) || evaluate_exits(cohort); });
}

// An instance that waits at a hung node comes to another one only when its request times out. It then gets its turn.
bool CanaryAnalysis::is_awaited(const Track& track) const {
  constexpr Span kMaxPoll = std::chrono::seconds(90);
  if (!round_.has_missing_nodes || !track.was_unseen || !track.last.is_watcher ||
      track.last.first_seen_revision >= subject_.since_revision)
    return false;
  if (track.is_unseen) return round_.now - track.alive < kMaxPoll;
  return is_present(track) && has_content(track) && round_.now - track.last.received_at < *round_.step_duration * 3 / 4;
}

bool CanaryAnalysis::is_work_suspect() const {
  return std::ranges::any_of(work_, [](const auto& entry) { return entry.second.find_suspicion().has_value(); });
}

bool CanaryAnalysis::have_all_left() const {
  const auto tracks = tracks_ | std::views::values;
  return std::ranges::any_of(tracks, [](const Track& track) { return !track.prompt_exits.empty(); }) &&
         std::ranges::none_of(tracks, [&](const Track& track) {
           return round_.step_duration && track.max_lifetime >= *round_.step_duration * 3 / 4;
         });
}

std::optional<StepBlocker> CanaryAnalysis::find_work_blocker(bool is_last_step) const {
  using enum StepBlocker::Patience;
  if (is_work_suspect()) return StepBlocker{errors::StepWorkSuspect{}, outage};
  // Anybody can add anonymous instances.
  if (std::ranges::any_of(work_, [&](const auto& entry) {
        return !(entry.first.first && has_trusted_waiter_) && entry.second.is_outage();
      }))
    return StepBlocker{errors::StepOutage{}, outage};
  if (std::ranges::any_of(work_ | std::views::values, &WorkAnalysis::awaits_first_window) &&
      (is_last_step || std::ranges::any_of(tracks_ | std::views::values,
                                           [&](const Track& track) { return reports_without_polling(track); })))
    return StepBlocker{errors::StepWorkNotReported{}, some};
  return std::nullopt;
}

// The second one should have enough requests to show the same, and no more.
std::optional<std::pair<std::string, std::string>> CanaryAnalysis::select_second_canary(
    const AudienceMatcher& audience) const {
  if (!is_work_suspect()) return std::nullopt;
  for (const Cohort& cohort : cohorts()) {
    const auto work = work_.find(cohort.key);
    const auto suspicion = work != work_.end() ? work->second.find_suspicion() : std::nullopt;
    if (!suspicion || cohort.key.first) continue;
    std::vector<std::pair<const Track*, double>> selected, candidates;  // With their past rates.
    for (const Track* const track : cohort.all) {
      const ClientInstance& instance = track->last;
      const auto member =
          track->is_lost || instance.has_left ? std::nullopt : work->second.find_member(instance, *suspicion);
      if (!member || !is_valid_member_name(instance.name_or_ip())) continue;
      if (audience.matches(instance.identity)) {
        selected.emplace_back(track, member->past_rate);
      } else if (track->is_witness && !has_other_change(*track) &&
                 (is_present(*track) || reports_without_polling(*track))) {
        candidates.emplace_back(track, member->past_rate);
      }
    }
    if (selected.size() != 1 || candidates.empty()) continue;
    // Crashes have their own rules, which may need no second instance.
    const Track& first = *selected.front().first;
    if (first.last.has_silent_process || std::ranges::any_of(first.ends, &Termination::is_exposed)) continue;
    const double wanted = selected.front().second / 2;
    const auto second = std::ranges::min(candidates, {}, [&](const auto& entry) {
      return std::tuple(is_unstable(entry.first->last, round_.now), entry.second < wanted,
                        std::abs(entry.second - wanted));
    });
    return std::pair(selected.front().first->last.name_or_ip(), second.first->last.name_or_ip());
  }
  return std::nullopt;
}

std::optional<StepBlocker> CanaryAnalysis::find_blocker(const AudienceMatcher& audience, bool is_last_step) const {
  const std::vector<Cohort> all_cohorts = cohorts();
  if (std::ranges::any_of(
          all_cohorts, [&](const Cohort& cohort) { return evaluate_losses(cohort, true) || evaluate_exits(cohort); }))
    return StepBlocker{.cause = errors::StepInstancesSilent{}, .patience = StepBlocker::Patience::some};
  if (auto blocker = find_work_blocker(is_last_step)) return blocker;
  // A few can be expected in a large fleet.
  std::size_t exposed = 0, silent = 0;
  for (const Track& track : tracks_ | std::views::values) {
    if (!counts_as_proof(track) || !has_content(track) || track.is_lost) continue;
    ++exposed;
    silent += track.last.has_silent_process ? 1 : 0;
  }
  if (silent > 0 && 4 * silent >= exposed)
    return StepBlocker{.cause = errors::StepProcessesSilent{}, .patience = StepBlocker::Patience::some};
  if (is_last_step && std::ranges::any_of(tracks_ | std::views::values, [&](const Track& track) {
        return is_awaited(track) && audience.matches(track.last.identity);
      }))
    return StepBlocker{.cause = errors::StepNodeMissing{}, .patience = StepBlocker::Patience::some};
  // The report of one may have been lost with a node. It is repeated within a minute.
  const bool has_one_applied = std::ranges::any_of(tracks_ | std::views::values, [&](const Track& track) {
    return counts_as_proof(track) && has_content(track) && track.last.reported_state == ReportedApplyState::applied;
  });
  bool selects_any = false, has_survivor = false;
  for (const auto& [id, track] : tracks_) {
    if (!counts_as_proof(track) || track.is_lost || has_other_change(track)) continue;
    selects_any = selects_any || audience.matches(track.last.identity);
    if (!has_content(track) || !is_present(track) || !track.exposed) continue;
    const ReportedApplyState report = track.last.reported_state;
    if (report == ReportedApplyState::applying)
      return StepBlocker{errors::StepNotApplied{.instance = printable_name(track.last)}, StepBlocker::Patience::some};
    if (report == ReportedApplyState::pending && !has_one_applied) {
      const bool is_expected = round_.now - track.last.received_at < kLongGrace;
      return StepBlocker{errors::StepNotReported{.instance = printable_name(track.last)},
                         is_expected ? StepBlocker::Patience::some : StepBlocker::Patience::none};
    }
    // One that does not wait now may have just ended. One that has ended before must outlive that.
    Span needed = track.last.is_waiting ? *round_.step_duration * 3 / 4 : *round_.step_duration;
    for (const Termination& end : track.ends)
      needed = std::max(needed, end.is_exposed ? std::min(end.lifetime, *round_.step_duration) + kQuiet : Span(0));
    has_survivor = has_survivor || track.alive - *track.exposed >= needed;
  }
  if (has_survivor) return std::nullopt;
  if (selects_any) return StepBlocker{.cause = errors::StepHasNoSurvivor{}};
  // A small percentage of few instances can be none.
  if (audience.has_slots() &&
      (!is_last_step || std::ranges::any_of(all_cohorts, [&](const Cohort& cohort) { return is_proven(cohort); })))
    return std::nullopt;
  return StepBlocker{.cause = errors::StepSelectsNoInstance{}};
}

CanaryAnalysis::MemberState CanaryAnalysis::member_state(const std::string& name, Timestamp selected_at) const {
  MemberState state = MemberState::absent;
  for (auto at = tracks_.lower_bound({name, ""}); at != tracks_.end() && at->first.first == name; ++at) {
    const Track& track = at->second;
    if (!track.is_witness) continue;
    const bool ignores_it =
        track.last.is_watcher && !has_content(track) && round_.now - selected_at > 2 * track.last.max_poll_gap;
    // A job that has ended may be all there is.
    const bool is_gone = track.last.has_left ? track.is_lost && has_present_witness() : track.is_lost || ignores_it;
    // Other credentials can use the same name.
    if (track.is_lost && counts_as_proof(track) && std::ranges::any_of(track.ends, &Termination::is_exposed))
      return MemberState::lost;
    if (state != MemberState::healthy) state = is_gone ? MemberState::lost : MemberState::healthy;
  }
  return state;
}

std::vector<std::string> CanaryAnalysis::select_members(const AudienceMatcher& audience, std::size_t count,
                                                        const std::vector<std::string>& members,
                                                        const std::vector<std::string>& tried,
                                                        const std::vector<std::string>& accused) const {
  const bool needs_waiter = is_observable(audience);
  std::vector<const Track*> candidates;
  std::set<std::string_view> doubted;  // owners of lost members: only another instance of theirs can clear the doubt
  for (const auto& [id, track] : tracks_) {
    if (!track.is_witness || (needs_waiter && !counts_as_proof(track))) continue;
    if (has_name(members, id.first)) return {};
    if (std::ranges::any_of(track.ends, &Termination::is_exposed) || !track.prompt_exits.empty())
      doubted.insert(track.last.principal_name);
    if (audience.matches_selector(track.last.identity) && is_valid_member_name(id.first) && !has_other_change(track) &&
        (!needs_waiter || is_present(track)))
      candidates.push_back(&track);
  }
  // Scaling down removes the youngest instances, so the oldest is tried first. But while instances are being replaced,
  // the youngest has it behind it. After a loss, the other end is tried.
  bool takes_youngest = tried.empty() && std::ranges::any_of(tracks_ | std::views::values, [&](const Track& track) {
                          const Timestamp last_end =
                              track.last.restart_times.empty() ? Timestamp{} : track.last.restart_times.back();
                          const bool is_silent = track.last.is_watcher && !is_present(track);
                          return round_.now - (is_silent ? track.alive : last_end) < kLongGrace / 2;
                        });
  if (!tried.empty()) {
    const auto lost = tracks_.lower_bound({tried.back(), ""});
    const Timestamp born =
        lost != tracks_.end() && lost->first.first == tried.back() ? lost->second.last.first_seen_at : Timestamp{};
    const auto older = std::ranges::count_if(candidates, [&](const Track* track) { return track->started < born; });
    takes_youngest = std::cmp_less_equal(2 * older, candidates.size());
  }
  std::ranges::sort(candidates, {}, [&](const Track* track) {
    const Span age = round_.now - track->started;
    return std::tuple(has_name(tried, track->last.name_or_ip()), has_name(accused, track->last.name_or_ip()),
                      track->loop.has_value() || is_unstable(track->last, round_.now),
                      !doubted.contains(track->last.principal_name), track->last.has_concurrent_watches,
                      !track->last.is_waiting, takes_youngest ? age : -age, std::string_view(track->last.name_or_ip()));
  });
  std::vector<std::string> chosen;
  for (const Track* const track : candidates) {
    if (chosen.size() < count && !has_name(chosen, track->last.name_or_ip()))
      chosen.push_back(track->last.name_or_ip());
  }
  if (!tried.empty()) return chosen;
  // Most instances must remain as controls.
  constexpr std::size_t kMaxKinds = 5;
  std::vector<const ClientInstance*> instances;
  instances.reserve(candidates.size());
  for (const Track* const track : candidates)
    instances.push_back(&track->last);
  for (const std::uint64_t label : find_kind_labels(instances)) {
    const auto has_label = [&](const ClientInstance* instance) {
      return std::ranges::count(instance->identity.labels, label) != 0;
    };
    const auto is_chosen = [&](const ClientInstance* instance) {
      return has_label(instance) && has_name(chosen, instance->name_or_ip());
    };
    if (chosen.size() < std::min(kMaxKinds, instances.size() / 3) && std::ranges::none_of(instances, is_chosen))
      chosen.push_back((*std::ranges::find_if(instances, has_label))->name_or_ip());
  }
  return chosen;
}

}  // namespace cc::rollout
