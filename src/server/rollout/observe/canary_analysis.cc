#include "server/rollout/observe/canary_analysis.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <string_view>
#include <utility>

#include "server/rollout/observe/canary_internals.h"

namespace cc::rollout {
namespace {

bool reports_work(const ClientInstance& instance) {
  return std::ranges::any_of(instance.processes, [](const ProcessRecord& process) { return !process.samples.empty(); });
}

// Whether most requests between two reports have succeeded, or a health check has passed.
bool has_worked_since(const ClientInstance& instance, Timestamp time) {
  const auto shows_success = [&](const WorkSample& before, const WorkSample& after) {
    if (after.time < time + kJitter) return false;
    if (after.is_healthy == true) return true;
    if (before.time < time - kJitter || !before.requests || !after.requests) return false;
    const RequestCounts &from = *before.requests, &to = *after.requests;
    return to.completed > from.completed && 2 * (to.failed - from.failed) < to.completed - from.completed;
  };
  return std::ranges::any_of(instance.processes, [&](const ProcessRecord& process) {
    return std::ranges::adjacent_find(process.samples, shows_success) != process.samples.end();
  });
}

// The time between its restarts, if it was in a loop of them at `time`.
std::optional<Span> restart_period(const ClientInstance& instance, Timestamp time) {
  const auto end = std::ranges::lower_bound(instance.restart_times, time + kJitter / 10);
  if (end - instance.restart_times.begin() < 2) return std::nullopt;
  const Span period = end[-1] - end[-2];
  if (period >= kLoop || time - end[-1] >= 2 * period + kJitter) return std::nullopt;
  return period;
}

}  // namespace

// --- following the instances ---

void CanaryAnalysis::observe(std::span<const ClientInstance> instances, const Round& round) {
  const auto end_of = [](const Round& each) { return each.experiment ? each.experiment->ended_at : Timestamp{}; };
  // The result of an experiment settles the ends before it.
  if (end_of(round) != end_of(round_)) {
    for (Track& track : tracks_ | std::views::values)
      track.ends.clear();
  }
  round_ = round;
  if (!started_at_) {
    started_at_ = round.now;
    started_during_warmup_ = round.is_warming_up;
    for (const ClientInstance& instance : instances) {
      if (has_content(instance)) started_at_ = std::min(*started_at_, instance.received_at);
    }
  }
  for (auto& [id, track] : tracks_)
    track.is_listed = false;
  std::vector<std::pair<Track*, const ClientInstance*>> listed;
  for (const ClientInstance& instance : instances) {
    // Several applications on one machine can read a shared config with the same credential.
    const std::pair<std::string, std::string> track_id(
        instance.name_or_ip(),
        subject_.is_shared ? instance.principal_name + '\n' + instance.identity.application : instance.principal_name);
    auto at = tracks_.find(track_id);
    if (at == tracks_.end()) at = tracks_.emplace(track_id, make_track(instance)).first;
    Track& track = at->second;
    track.is_listed = true;
    const bool has_got_it = has_content(instance) && !has_content(track);
    if (has_got_it) track.loop = round.experiment ? std::nullopt : restart_period(instance, instance.received_at);
    if (has_content(instance) && (has_got_it || !track.exposed) && !track.is_lost)
      track.exposed = std::max(instance.received_at, track.started);
    if (instance.first_seen_revision >= subject_.since_revision)
      first_newcomer_.try_emplace(instance.principal_name, instance.first_seen_at);
    listed.emplace_back(&track, &instance);
  }
  update_shares();  // before the ends: an instance can get the content and end between two rounds
  for (const auto& [track, instance] : listed)
    update_track(*track, *instance);
  std::erase_if(tracks_, [](const auto& entry) { return !entry.second.is_listed && !entry.second.is_witness; });
  detect_outage();
  for (auto& [id, track] : tracks_)
    record_silence(track);
  discard_common_silences();
  discard_interrupted_reads();
  admit_successors();
  observe_work();
  has_trusted_waiter_ = std::ranges::any_of(tracks_ | std::views::values, [](const Track& track) {
    return track.is_witness && track.last.is_watcher && !track.last.is_anonymous;
  });
}

CanaryAnalysis::Track CanaryAnalysis::make_track(const ClientInstance& instance) const {
  Track track{.last = instance, .alive = instance.is_waiting ? round_.now : instance.last_alive_at};
  const bool is_silent = instance.is_watcher && round_.now - track.alive > kQuiet;
  track.is_unseen = is_silent && instance.state == InstanceState::unknown;
  track.is_lost = is_silent && track.alive < *started_at_ && !has_content(instance);
  track.is_witness = instance.first_seen_revision < subject_.since_revision && !track.is_lost;
  track.past_ends = track.is_lost && !instance.has_left ? 1 : 0;
  track.loop = restart_period(instance, has_content(instance) ? instance.received_at : round_.now);
  track.started = instance.first_seen_at;
  for (const Timestamp restart : instance.restart_times) {
    if (restart >= *started_at_) continue;
    track.started = restart;
    ++track.past_ends;
  }
  return track;
}

void CanaryAnalysis::update_track(Track& track, const ClientInstance& instance) const {
  const Timestamp alive = instance.is_waiting ? round_.now : instance.last_alive_at;
  const bool is_back =
      instance.is_waiting || alive > track.alive + kJitter || (track.last.has_left && !instance.has_left);
  track.is_unseen = alive < track.alive - 2 * kJitter || (track.is_unseen && !is_back);
  record_restarts(track, instance);
  record_exits(track, instance);
  if (track.is_lost && is_back) {
    track.is_lost = false;
    track.is_witness = track.is_witness || instance.first_seen_revision < subject_.since_revision;
    const bool has_gone_on =
        instance.last_unconditional_read_at < track.alive + kJitter && track.started < track.alive + kJitter;
    const bool has_ended = !track.ends.empty() && track.ends.back().at + kJitter > track.alive;
    if (has_gone_on && has_ended && track.ends.back().is_exposed) {
      track.exposed = track.ends.back().at - track.ends.back().lifetime;  // it was busy, or cut off
      track.ends.pop_back();
    } else if (has_gone_on && has_ended) {
      track.ends.back().expires_at = round_.now + 2 * kControlSilence;  // the exposed may need longer to return
    } else if (!has_gone_on) {
      track.started = std::max(track.started, instance.last_unconditional_read_at);
    }
  }
  // A report is only in the memory of the node that got it.
  const bool has_applied =
      track.last.content_id == instance.content_id && track.last.reported_state == ReportedApplyState::applied;
  track.last = instance;
  if (has_applied && instance.reported_state == ReportedApplyState::pending)
    track.last.reported_state = ReportedApplyState::applied;
  track.alive = std::max(track.alive, alive);
  if (!has_content(track) || track.is_lost) return;
  track.has_worked = track.has_worked || has_worked_since(instance, instance.received_at);
  if (!track.exposed) track.exposed = std::max(instance.received_at, track.started);
  track.max_lifetime = std::max(track.max_lifetime, track.alive - *track.exposed);
}

void CanaryAnalysis::record_restarts(Track& track, const ClientInstance& instance) const {
  for (const Timestamp restart : instance.restart_times) {
    if (restart <= track.started + kJitter) continue;
    // After a loss, it is the same end.
    const bool is_usual = track.loop && restart - track.started > *track.loop / 2;
    if (!track.is_lost && !(is_usual && track.exposed)) add_termination(track, restart, false);
    track.started = restart;
    track.exposed.reset();
    if (has_content(instance) && !track.is_lost) track.exposed = std::max(restart, instance.received_at);
  }
}

// A worker that ends beside its master is no exit. Nor is one prompt if the instance has exited before, as a job does.
void CanaryAnalysis::record_exits(Track& track, const ClientInstance& instance) const {
  const Timestamp known_until = track.last_goodbye;
  std::vector<const ProcessRecord*> ended;
  for (const ProcessRecord& process : instance.processes) {
    if (process.has_said_goodbye && process.last_alive_at > known_until + kJitter / 10) ended.push_back(&process);
  }
  std::ranges::sort(ended, {}, &ProcessRecord::last_alive_at);
  for (const ProcessRecord* const process : ended) {
    const Timestamp at = track.last_goodbye = process->last_alive_at;
    if (std::ranges::any_of(instance.processes, [&](const ProcessRecord& other) {
          return &other != process && other.started_at < at &&
                 (is_running(other, round_.now) || other.last_alive_at > at);
        }))
      continue;
    const Span lifetime = at - std::max(instance.received_at, process->started_at);
    const bool is_prompt = has_content(instance) && instance.received_at <= at + kJitter &&
                           track.last_other_exit == Timestamp{} &&
                           lifetime < (round_.step_duration ? *round_.step_duration * 3 / 4 : 2 * kControlSilence) &&
                           (process->started_at < instance.received_at - kJitter || !track.prompt_exits.empty());
    if (!is_prompt) {
      track.last_other_exit = at;
      continue;
    }
    if (track.prompt_exits.size() == kMaxTerminationsPerInstance) track.prompt_exits.pop_back();
    track.prompt_exits.push_back({.at = at, .lifetime = lifetime, .share = track.share, .is_exposed = true});
    if (track.exposed) track.exposed = std::max(*track.exposed, at);
  }
}

void CanaryAnalysis::record_silence(Track& track) const {
  track.is_unseen = track.is_unseen || (!track.is_listed && !track.is_lost);
  track.was_unseen = track.was_unseen || track.is_unseen;
  if (track.is_lost || !track.last.is_watcher) return;
  const Span silence = round_.now - track.alive;
  if (track.last.has_left) {
    // A server that recycles its workers can be without any for a moment.
    track.is_lost = silence > track.last.max_poll_gap;
    if (track.is_lost) track.exposed.reset();
    return;
  }
  if (silence <= (track.exposed ? track.last.max_poll_gap : kControlSilence)) return;
  if (round_.now < outage_until_ && silence < kLongGrace) return;
  const bool is_inconclusive = track.exposed ? track.is_unseen : track.alive < *started_at_;
  if (!is_inconclusive) add_termination(track, std::max(track.alive, track.exposed.value_or(Timestamp{})), true);
  track.is_lost = true;
  track.exposed.reset();
}

void CanaryAnalysis::add_termination(Track& track, Timestamp at, bool is_loss) const {
  // A restart that brings the content has not been caused by it.
  const bool is_exposed = track.exposed && (is_loss || *track.exposed < at - kJitter / 10);
  if (has_other_change(track) ||
      (is_exposed && has_content(track) && at - track.last.received_at > round_.observation_window))
    return;
  if (track.ends.size() == kMaxTerminationsPerInstance) track.ends.erase(track.ends.begin());
  track.ends.push_back({.at = at,
                        .lifetime = is_exposed ? at - *track.exposed : Span(0),
                        .share = track.share,
                        .is_exposed = is_exposed,
                        .is_loss = is_loss});
}

// If nobody is heard, not even a control, the way to the nodes is cut. Each instance then needs a while to return.
void CanaryAnalysis::detect_outage() {
  const auto tracks = tracks_ | std::views::values;
  const auto is_silent_control = [](const Track& track) {
    return track.is_witness && track.last.is_watcher && !track.is_lost && !track.exposed;
  };
  if (std::ranges::none_of(tracks, [&](const Track& track) { return is_present(track); }) &&
      std::ranges::any_of(tracks, is_silent_control))
    outage_until_ = round_.now + 2 * kControlSilence;
}

// The silence of a control that has gone on is no end, and neither is a loss at the same moment.
void CanaryAnalysis::discard_common_silences() {
  std::set<Timestamp> times;
  for (const auto& [id, track] : tracks_) {
    for (const Termination& end : track.ends) {
      if (end.expires_at < round_.now) times.insert(end.at);
    }
  }
  if (times.empty()) return;
  for (auto& [id, track] : tracks_) {
    std::erase_if(track.ends, [&](const Termination& end) {
      const auto near = times.lower_bound(end.at - kQuiet);
      return end.expires_at < round_.now || (end.is_exposed && near != times.end() && *near <= end.at + kQuiet);
    });
  }
}

// If a proxy restarts between a notification and the read that follows it, the nodes see a broken wait and a fresh
// read, as after a crash. But the proxy also breaks the waits of instances that have got nothing at that moment.
void CanaryAnalysis::discard_interrupted_reads() {
  if (std::ranges::all_of(tracks_, [](const auto& entry) { return entry.second.ends.empty(); })) return;
  std::set<const Track*> interrupted;
  for (const Cohort& cohort : cohorts()) {
    std::vector<const Track*> restarted;
    std::vector<Timestamp> other_breaks;
    for (const Track* const track : cohort.witnesses) {
      const ClientInstance& instance = track->last;
      if (!instance.is_watcher || track->is_lost || !instance.processes.empty()) continue;
      const Termination* const end = track->ends.empty() ? nullptr : &track->ends.back();
      const bool has_restarted =
          end != nullptr && end->is_exposed && !end->is_loss && end->at >= instance.last_disconnect_at;
      // `received_at` is the time of the first read that has reached a node, which can be after the break.
      const bool was_reading = instance.last_disconnect_at >= instance.received_at - instance.max_poll_gap &&
                               instance.last_disconnect_at <= instance.received_at + kQuiet;
      // With the content, a break may be a crash, and crashes must not excuse each other.
      if (!has_content(*track) || (!was_reading && instance.is_waiting && !has_restarted)) {
        other_breaks.push_back(instance.last_disconnect_at);
      } else if (was_reading && has_restarted) {
        restarted.push_back(track);
      }
    }
    if (restarted.empty() || other_breaks.empty()) continue;
    std::ranges::sort(other_breaks);
    for (const Track* const track : restarted) {
      const auto together = std::ranges::upper_bound(other_breaks, track->last.last_disconnect_at + kJitter) -
                            std::ranges::lower_bound(other_breaks, track->last.last_disconnect_at - kJitter);
      if (4 * together >= std::ssize(other_breaks)) interrupted.insert(track);  // there can be several proxies
    }
  }
  for (auto& [id, track] : tracks_) {
    if (interrupted.contains(&track)) track.ends.pop_back();
  }
}

void CanaryAnalysis::update_shares() {
  const auto is_at_risk = [](const Track* track) { return track->last.is_watcher && !track->is_lost; };
  std::map<std::string_view, double> shares;  // by owner
  for (const Cohort& cohort : cohorts()) {
    const auto at_risk = std::ranges::count_if(cohort.witnesses, is_at_risk);
    const auto exposed = std::ranges::count_if(cohort.witnesses,
                                               [&](const Track* track) { return is_at_risk(track) && track->exposed; });
    for (const Track* const track : cohort.witnesses)
      shares[track->last.principal_name] =
          at_risk == 0 ? 0 : static_cast<double>(exposed) / static_cast<double>(at_risk);
  }
  for (auto& [id, track] : tracks_) {
    // The largest share since it was last alive: it may be silent because it has just got the content.
    const double share = shares[track.last.principal_name];
    track.share = is_present(track) ? share : std::max(track.share, share);
  }
}

// A deployment replaces all witnesses, and nodes that restart forget them. The instances of their credentials then take
// their place.
void CanaryAnalysis::admit_successors() {
  std::set<std::string_view> owners;
  std::size_t alive = 0, lost = 0;
  bool has_lost_control = false;
  for (const auto& [id, track] : tracks_) {
    if (!track.is_witness || !track.last.is_watcher) continue;
    if (track.last.first_seen_revision < subject_.since_revision) owners.insert(track.last.principal_name);
    ++(track.is_lost ? lost : alive);
    has_lost_control = has_lost_control || (track.is_lost && track.last.has_left) ||
                       (track.is_lost && !track.ends.empty() && !track.ends.back().is_exposed);
  }
  replaced_ = std::min(replaced_, lost);
  const bool are_evicted = started_during_warmup_ && round_.is_warming_up;
  const bool are_replaced = lost > 0 && (alive == 0 || (has_lost_control && lost - replaced_ >= alive));
  if (!are_evicted && !are_replaced) return;
  for (auto& [id, track] : tracks_) {
    if (track.is_witness || track.is_lost || (!owners.empty() && !owners.contains(track.last.principal_name))) continue;
    track.is_witness = true;
    track.ends.clear();
    replaced_ = lost;
  }
}

void CanaryAnalysis::observe_work() {
  if (std::ranges::none_of(tracks_ | std::views::values, reports_work, &Track::last)) return;
  for (const Cohort& cohort : cohorts()) {
    std::vector<WorkAnalysis::Input> inputs;
    for (const Track* const track : cohort.all) {
      // Anybody can add anonymous instances.
      if (!reports_work(track->last) || has_other_change(*track) || (!track->is_witness && track->last.is_anonymous))
        continue;
      inputs.push_back({.instance = &track->last,
                        .exposed_since = has_content(*track) ? std::optional(track->last.received_at) : std::nullopt,
                        .is_present = is_present(*track) || reports_without_polling(*track)});
    }
    if (inputs.empty()) continue;
    work_[cohort.key].observe(inputs, {.now = round_.now,
                                       .step = round_.step_duration.value_or(Steps::kDefaultInterval),
                                       .alarm_score = round_.is_published ? kBakingAlarmScore : kAlarmScore,
                                       .stored_past = round_.stored_past,
                                       .experiment = round_.experiment ? &*round_.experiment : nullptr,
                                       .withholds_content = round_.withholds_content});
  }
}

void CanaryAnalysis::dismiss_evidence() {
  for (WorkAnalysis& work : work_ | std::views::values)
    work.dismiss_evidence();
  for (auto& [id, track] : tracks_) {
    track.is_dismissed = has_content(track) && track.last.reported_state == ReportedApplyState::refused;
    if (!round_.is_published) track.loop = restart_period(track.last, round_.now);
    track.ends.clear();
    track.prompt_exits.clear();
  }
}

// --- what a track means ---

bool CanaryAnalysis::has_content(const ClientInstance& instance) const {
  if (round_.withholds_content) {
    const Experiment& experiment = *round_.experiment;
    if (round_.is_published && instance.content_id == experiment.start_revision) return false;
    // Nobody reads a config that is missing, so the nodes still know the instance by the content that it had.
    if (round_.is_created && experiment.result == Experiment::Result::running &&
        has_name(experiment.withheld, instance.name_or_ip()))
      return false;
  }
  return instance.content_id == subject_.content_id || (round_.is_deleted && instance.content_id == 0) ||
         (round_.is_published && instance.content_id > subject_.content_id && !is_unpublished(instance.content_id));
}

bool CanaryAnalysis::has_refused(const Track& track) const {
  if (track.last.reported_state != ReportedApplyState::refused || !(track.is_witness || has_own_key(track.last)))
    return false;
  return track.last.content_id == subject_.content_id && !track.is_dismissed;
}

bool CanaryAnalysis::is_unpublished(Revision content_id) const {
  return std::ranges::count(round_.unpublished_contents, content_id) != 0;
}

bool CanaryAnalysis::has_other_change(const Track& track) const {
  return track.last.content_id != subject_.content_id && !has_content(track) && is_unpublished(track.last.content_id);
}

bool CanaryAnalysis::has_own_key(const ClientInstance& instance) const {
  return !subject_.is_shared && !subject_.application.empty() &&
         instance.access_key_application == subject_.application;
}

bool CanaryAnalysis::is_present(const Track& track) const {
  return track.last.is_watcher && !track.is_lost && round_.now - track.alive <= kQuiet;
}

// The starter does so beside the client of another product. No node can wake it, so it learns only at its next report
// that its work is being judged.
bool CanaryAnalysis::reports_without_polling(const Track& track) const {
  constexpr Span kMaxReportGap = std::chrono::seconds(15);
  return !track.is_lost && std::ranges::any_of(track.last.processes, [&](const ProcessRecord& process) {
    return !process.is_watcher && !process.has_said_goodbye && !process.samples.empty() &&
           round_.now - process.last_alive_at < kMaxReportGap;
  });
}

bool CanaryAnalysis::counts_as_proof(const Track& track) const {
  return track.is_witness && track.last.is_watcher && !track.last.has_left &&
         !(track.last.is_anonymous && has_trusted_waiter_);
}

// Not the whole step: an instance needs a moment to get the content.
bool CanaryAnalysis::is_proven(const Cohort& cohort) const {
  return round_.step_duration && std::ranges::any_of(cohort.witnesses, [&](const Track* track) {
           return track->max_lifetime >= *round_.step_duration * 3 / 4 &&
                  std::ranges::none_of(track->ends, [&](const Termination& end) {
                    // It may only have taken that long to end.
                    return end.is_exposed && end.lifetime < *round_.step_duration * 2;
                  });
         });
}

// A process that ends sooner has failed to start, and one that runs longer has started.
CanaryAnalysis::Duration CanaryAnalysis::half_pace() const {
  return to_pace(round_.step_duration.value_or(Steps::kDefaultInterval)) / 2;
}

// Credentials with a single witness form one cohort, or two if some are the application's own. So do all anonymous
// callers.
std::vector<CanaryAnalysis::Cohort> CanaryAnalysis::cohorts() const {
  std::map<std::string_view, std::size_t> witnesses;  // by owner
  for (const auto& [id, track] : tracks_)
    witnesses[track.last.principal_name] += track.is_witness ? 1 : 0;
  std::map<std::pair<bool, std::string_view>, Cohort> all_cohorts;
  for (const auto& [id, track] : tracks_) {
    const ClientInstance& instance = track.last;
    const std::size_t count = witnesses[instance.principal_name];
    if (count == 0 && !instance.is_anonymous && !has_own_key(instance)) continue;
    const std::string_view pool = has_own_key(instance) ? "\n" : "";  // no principal has these names
    Cohort& cohort =
        all_cohorts[{instance.is_anonymous, instance.is_anonymous || count == 1 ? pool : instance.principal_name}];
    (track.is_witness ? cohort.witnesses : cohort.newcomers).push_back(&track);
    cohort.all.push_back(&track);
  }
  std::vector<Cohort> out;
  out.reserve(all_cohorts.size());
  for (auto& [key, cohort] : all_cohorts)
    out.emplace_back(std::move(cohort)).key = key;
  return out;
}

// --- what the outcome rests on ---

void CanaryAnalysis::collect_evidence(ProgramEvidence& evidence) const {
  for (const Track& track : tracks_ | std::views::values) {
    if (!has_content(track) || track.is_lost) continue;
    const ClientInstance& instance = track.last;
    const auto has_running = [&](const auto& predicate) {
      return std::ranges::any_of(instance.processes, [&](const ProcessRecord& process) {
        return is_running(process, round_.now) && predicate(process);
      });
    };
    const bool is_unhealthy = has_running([](const ProcessRecord& process) {
      return !process.samples.empty() && process.samples.back().is_healthy == false;
    });
    const bool has_unusable_metrics =
        has_running([](const ProcessRecord& process) { return process.has_unusable_metrics; }) ||
        std::ranges::any_of(work_, [&](const auto& entry) { return entry.second.has_jumping_counters(instance); });
    EvidenceLevel level = instance.is_watcher ? EvidenceLevel::running : EvidenceLevel::unobserved;
    if (instance.reported_state == ReportedApplyState::refused) level = EvidenceLevel::refused;
    if (instance.reported_state == ReportedApplyState::applied)
      level = track.has_worked && !is_unhealthy && !has_unusable_metrics ? EvidenceLevel::healthy
                                                                         : EvidenceLevel::validated;
    EvidenceLevel& lowest = evidence.levels.try_emplace(instance.program_key(), level).first->second;
    lowest = std::min(lowest, level);
    if (has_unusable_metrics) evidence.with_unusable_metrics.insert(instance.program_key());
    evidence.restart_keys.insert(instance.keys.restart.begin(), instance.keys.restart.end());
    evidence.overridden_keys.insert(instance.keys.overridden.begin(), instance.keys.overridden.end());
  }
}

// If none needs a restart any more, all have had one, even if the nodes have not seen it.
bool CanaryAnalysis::has_started() const {
  bool has_any = false, have_all = true;
  for (const Track& track : tracks_ | std::views::values) {
    const ClientInstance& instance = track.last;
    if (!has_content(track) || track.is_lost || instance.processes.empty()) continue;
    const bool has_applied =
        instance.keys.restart.empty() && (instance.reported_state == ReportedApplyState::applied ||
                                          instance.reported_state == ReportedApplyState::delivered);
    bool has_lasted = false;
    for (const ProcessRecord& process : instance.processes) {
      const Timestamp alive = process.open_wait_count != 0 ? round_.now : process.last_alive_at;
      if (!has_applied || !is_running(process, round_.now) ||
          alive - std::max(process.started_at, instance.received_at) < half_pace())
        continue;
      if (process.started_at > *started_at_ + kJitter) return true;
      has_lasted = true;
    }
    has_any = true;
    have_all = have_all && has_lasted;
  }
  return has_any && have_all && round_.is_published && !round_.is_warming_up && !round_.has_missing_nodes;
}

bool CanaryAnalysis::has_worked() const {
  return std::ranges::any_of(tracks_ | std::views::values, [](const Track& track) {
    return track.has_worked && track.last.reported_state != ReportedApplyState::refused;
  });
}

void CanaryAnalysis::collect_requests(std::span<const RequestWindow>& windows) const {
  const auto weigh = [](std::span<const RequestWindow> some) {
    std::uint64_t completed = 0;
    for (const RequestWindow& window : some)
      completed += window.canaries.completed + window.controls.completed + 1;
    return completed;
  };
  for (const auto& [key, work] : work_) {
    // Anybody can add anonymous instances.
    if (!(key.first && has_trusted_waiter_) && weigh(work.requests()) > weigh(windows)) windows = work.requests();
  }
}

void CanaryAnalysis::collect_exposure(std::map<std::string, bool>& exposed) const {
  for (const Track& track : tracks_ | std::views::values) {
    if (has_content(track) || track.max_lifetime > Span(0) ||
        std::ranges::any_of(track.ends, &Termination::is_exposed) || !track.prompt_exits.empty()) {
      exposed[track.last.program_key()] = true;
    } else if (!track.is_lost) {
      exposed.try_emplace(track.last.program_key(), false);
    }
  }
}

}  // namespace cc::rollout
