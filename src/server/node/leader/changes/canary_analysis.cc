#include "server/node/leader/changes/canary_analysis.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <ranges>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/text/text.h"
#include "server/node/leader/changes/errors.h"
#include "store/state/queries/queries.h"

namespace cc::node {
namespace {

using Span = CanaryAnalysis::Duration;

// Times from several nodes and rounds are this exact.
constexpr Span kJitter{500};
// Longer than any gap between the requests of a healthy client: agollo asks every two seconds.
constexpr Span kQuiet{2'500};
// A control that is silent for so long counts as an end, whatever its pause: it has met what the exposed may have met.
constexpr Span kControlSilence{5'000};
// Two ends within this time are a loop: Kubernetes waits up to five minutes before a restart.
constexpr Span kLoop = std::chrono::minutes(6);
// How long a deployment gets to replace a further instance, if the losses do not look like crashes.
constexpr Span kLongGrace = std::chrono::minutes(1);
// A rollout is judged some hundred times, and a company makes thousands.
constexpr double kSignificant = 1e-5;
// Crashes that are certain are judged only when one happens, and no deployment can have caused them.
constexpr double kSignificantCrashes = 1e-4;
constexpr Span kCrashHistory = std::chrono::minutes(5);  // as long as the nodes list a lost instance
constexpr std::size_t kMaxTerminationsPerInstance = 16;

// An upper bound of the chance that at least `hits` of `count` independent events hit, if `expected` hits are expected:
// Hoeffding, "Probability inequalities for sums of bounded random variables" (1963), theorem 1.
double tail_probability(double hits, double count, double expected) {
  if (hits <= expected) return 1;
  const double misses = count - hits;
  const double miss_term = misses > 0 ? misses * std::log((count - expected) / misses) : 0;
  return std::exp(hits * std::log(expected / hits) + miss_term);
}

std::string printable_name(const ClientInstance& instance) {
  constexpr std::size_t kMaxName = 100;
  return escape_unprintable(instance.name_or_ip(), kMaxName);
}

bool has_name(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

bool reports_work(const ClientInstance& instance) {
  return std::ranges::any_of(instance.processes, [](const ProcessRecord& process) { return !process.samples.empty(); });
}

EvidenceLevel find_evidence_level(const ClientInstance& instance) {
  if (instance.reported_state == ReportedApplyState::refused) return EvidenceLevel::refused;
  if (instance.reported_state != ReportedApplyState::applied)
    return instance.is_watcher ? EvidenceLevel::running : EvidenceLevel::unobserved;
  const bool is_unhealthy = std::ranges::any_of(instance.processes, [](const ProcessRecord& process) {
    const bool is_running = process.is_watcher ? process.open_wait_count != 0 : !process.has_said_goodbye;
    return is_running && !process.samples.empty() && process.samples.back().is_healthy == false;
  });
  return reports_work(instance) && !is_unhealthy ? EvidenceLevel::healthy : EvidenceLevel::validated;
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

struct CanaryAnalysis::Cohort {
  CohortKey key{};
  std::vector<const Track*> witnesses{}, newcomers{};
  std::vector<const Track*> all{};  // both together
};

struct CanaryAnalysis::Finding {
  std::vector<const ClientInstance*> instances;
  Stop::Kind kind = Stop::Kind::lost;
  Timestamp from{};                               // until then it is only a suspicion
  double observed_share = 0, expected_share = 0;  // see Stop
};

// --- following the instances ---

void CanaryAnalysis::observe(std::span<const ClientInstance> instances, const Round& round) {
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
    if (has_got_it) track.loop = restart_period(instance, instance.received_at);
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
                                       .stored_past = round_.stored_past});
  }
}

void CanaryAnalysis::dismiss_evidence() {
  for (WorkAnalysis& work : work_ | std::views::values)
    work.dismiss_evidence();
  for (auto& [id, track] : tracks_) {
    track.is_dismissed = has_content(track) && track.last.reported_state == ReportedApplyState::refused;
    if (!round_.is_published) track.loop = restart_period(track.last, round_.now);
    track.ends.clear();
  }
}

// --- judging ---

bool CanaryAnalysis::has_content(const ClientInstance& instance) const {
  return instance.content_id == subject_.content_id || (round_.is_deleted && instance.content_id == 0) ||
         (round_.is_published && instance.content_id > subject_.content_id && !is_unpublished(instance.content_id));
}

bool CanaryAnalysis::has_refused(const Track& track) const {
  if (track.last.reported_state != ReportedApplyState::refused || !(track.is_witness || has_own_key(track.last)))
    return false;
  if (round_.is_rolled_back) return track.last.content_id > subject_.content_id && has_content(track);
  return track.last.content_id == subject_.content_id && !track.is_dismissed;
}

bool CanaryAnalysis::is_unpublished(Revision content_id) const {
  return std::ranges::count(round_.unpublished_contents, content_id) != 0;
}

bool CanaryAnalysis::has_other_change(const Track& track) const {
  return !has_content(track) && is_unpublished(track.last.content_id);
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

std::optional<CanaryAnalysis::Finding> CanaryAnalysis::evaluate_losses(const Cohort& cohort, bool assumes_worst) const {
  Finding finding;
  std::vector<Termination> losses;  // of the exposed
  std::size_t control_ends = 0, controls = 0;
  double hits = 0, count = 0, expected = 0;
  Timestamp first_newcomer = Timestamp::max();
  for (const Track* const track : cohort.witnesses) {
    std::vector<Termination> ends = track->ends;
    const bool is_silent = track->last.is_watcher && !track->is_lost && !is_present(*track);
    if (is_silent && (!track->exposed || assumes_worst)) {
      ends.push_back({.at = track->alive,
                      .lifetime = track->exposed ? track->alive - *track->exposed : Span(0),
                      .share = track->share,
                      .is_exposed = track->exposed.has_value(),
                      .is_loss = true});
    }
    for (const Termination& end : ends) {
      if (end.is_exposed && end.is_loss) losses.push_back(end);
      control_ends += end.is_exposed ? 0 : 1;
      if (end.share <= 0 || end.share >= 1) continue;  // there was nothing to compare
      hits += end.is_exposed ? 1 : 0;
      count += 1;
      expected += end.share;
    }
    if (std::ranges::any_of(ends, &Termination::is_exposed)) {
      finding.instances.push_back(&track->last);
    } else if (!track->exposed && is_present(*track)) {
      ++controls;
    }
    if (const auto newcomer = first_newcomer_.find(track->last.principal_name); newcomer != first_newcomer_.end())
      first_newcomer = std::min(first_newcomer, newcomer->second);
  }
  if (finding.instances.empty()) return std::nullopt;

  const auto count_outliving = [&](const std::vector<const Track*>& tracks, Span lifetime) {
    return static_cast<std::size_t>(std::ranges::count_if(tracks, [&](const Track* track) {
      return has_content(*track) && (assumes_worst ? is_present(*track) : !track->is_lost) && track->exposed &&
             track->alive - *track->exposed > lifetime + kQuiet;
    }));
  };
  const Span min_life = losses.empty() ? Span(0) : std::ranges::min(losses, {}, &Termination::lifetime).lifetime;
  // The instances that a label selects can have a deployment of their own.
  const bool have_successors = !losses.empty() && 4 * count_outliving(cohort.newcomers, min_life) >= 3 * losses.size();
  if (have_successors) return std::nullopt;
  if (tail_probability(hits, count, expected) <= kSignificant) return finding;

  // Too few for statistics: they must be all that got it, and clearly more than the controls that ended.
  if (losses.size() < 2 + 2 * control_ends || count_outliving(cohort.witnesses, min_life) > 0) return std::nullopt;
  const auto [first, last] = std::ranges::minmax(losses, {}, &Termination::at);
  const Span max_life = std::ranges::max(losses, {}, &Termination::lifetime).lifetime;
  const bool are_alike = max_life <= kQuiet || max_life - min_life <= std::max(2 * kJitter, max_life / 10);
  const bool resemble_crashes = !is_proven(cohort) && are_alike && first_newcomer > first.at + 2 * kJitter &&
                                (controls > 0 || max_life < 2 * kControlSilence);
  // A deployment that has replaced two instances replaces the next one at the same pace.
  const Span interval = (last.at - first.at) * 5 / 4 / static_cast<Span::rep>(losses.size() - 1) + kQuiet + kJitter;
  finding.from = last.at + (resemble_crashes ? interval : std::max(std::min(interval, 5 * kLongGrace), kLongGrace));
  return finding;
}

// An instance that says goodbye at each planned exit has crashed if it ends. Then a part of the instances is enough,
// if they crash at a higher rate than without the content, now or before. Given the number of all crashes, that of
// the exposed ones is binomial: Przyborowski and Wilenski, "Homogeneity of results in testing samples from Poisson
// series" (1940). The first seconds are also tested alone, because many contents kill at once or not at all.
std::optional<CanaryAnalysis::Finding> CanaryAnalysis::evaluate_crashes(const Cohort& cohort) const {
  constexpr std::size_t kMinCrashes = 3;
  for (const Span horizon : {Span(5'000), Span::max()}) {
    Finding finding;
    std::size_t all_crashes = 0;
    Span exposed_time{}, all_time{};
    Timestamp first = Timestamp::max(), last = Timestamp::min();
    for (const Track* const track : cohort.newcomers)
      all_crashes += track->past_ends;
    for (const Track* const track : cohort.witnesses) {
      if (!track->last.says_goodbye) continue;
      if (has_content(*track)) {
        exposed_time +=
            std::clamp(std::max(track->alive - track->last.received_at, track->max_lifetime), kJitter, horizon);
      } else if (track->max_lifetime > Span(0)) {
        exposed_time += std::clamp(track->max_lifetime, kJitter, horizon);
      }
      all_time += std::max(track->alive - std::max(track->last.first_seen_at, *started_at_ - kCrashHistory), kJitter);
      // Several ends of one instance can have one cause.
      all_crashes += track->past_ends + (track->ends.empty() ? 0 : 1);
      const auto hit = std::ranges::find_if(
          track->ends, [&](const Termination& end) { return end.is_exposed && end.lifetime <= horizon; });
      if (hit == track->ends.end()) continue;
      finding.instances.push_back(&track->last);
      first = std::min(first, hit->at);
      last = std::max(last, hit->at);
    }
    const std::size_t hits = finding.instances.size();
    if (hits < kMinCrashes) continue;
    // The past is too short to make a late crash significant. But half of a fleet does not crash by chance, unless it
    // does so at one moment, as when a machine fails.
    if (2 * hits >= cohort.witnesses.size() && hits == all_crashes && last - first > kQuiet) return finding;
    const double share = static_cast<double>(exposed_time.count()) / static_cast<double>(all_time.count());
    const auto count = static_cast<double>(all_crashes);
    if (tail_probability(static_cast<double>(hits), count, share * count) <= kSignificantCrashes) return finding;
  }
  return std::nullopt;
}

std::optional<CanaryAnalysis::Finding> CanaryAnalysis::evaluate_work(const Cohort& cohort) const {
  constexpr std::array kKinds{Stop::Kind::failing, Stop::Kind::slow, Stop::Kind::unhealthy, Stop::Kind::idle};
  const auto work = work_.find(cohort.key);
  const auto verdict = work != work_.end() ? work->second.find_verdict() : std::nullopt;
  if (!verdict) return std::nullopt;
  Finding finding{.instances = {}, .kind = kKinds.at(std::to_underlying(verdict->symptom))};
  if (const WorkScore& evidence = verdict->evidence; evidence.completed > 0) {
    finding.observed_share = evidence.observed / evidence.completed;
    finding.expected_share = evidence.expected / evidence.completed;
  }
  for (const Track* const track : cohort.all)
    if (work->second.is_affected(track->last, *verdict)) finding.instances.push_back(&track->last);
  if (finding.instances.empty()) return std::nullopt;
  return finding;
}

// Two deployments, or two restarts of a proxy, also end an instance twice. But they end others as well.
std::vector<const ClientInstance*> CanaryAnalysis::find_looping(const Cohort& cohort) const {
  std::vector<Termination> all_ends;
  std::size_t controls = 0, ended = 0;  // instances with ends
  Span max_lifetime{};
  for (const Track* const track : cohort.witnesses) {
    all_ends.insert(all_ends.end(), track->ends.begin(), track->ends.end());
    controls += std::ranges::all_of(track->ends, &Termination::is_exposed) ? 0 : 1;
    ended += track->ends.empty() ? 0 : 1;
    max_lifetime = std::max(max_lifetime, track->max_lifetime);
  }
  // No deployment ends a process without the goodbye that it has promised.
  const bool are_crashes =
      std::ranges::all_of(cohort.witnesses, [](const Track* track) { return track->last.says_goodbye; });
  const bool has_run_long = !are_crashes && round_.step_duration && max_lifetime >= *round_.step_duration * 3 / 2;
  if (4 * controls >= cohort.witnesses.size() || (has_run_long && 4 * ended >= 3 * cohort.witnesses.size())) return {};

  // At the same moment as a control, or as an instance that had got the content in an earlier step.
  const auto has_other_cause = [&](const Termination& end) {
    return std::ranges::any_of(all_ends, [&](const Termination& other) {
      return std::chrono::abs(other.at - end.at) <= kQuiet &&
             (!other.is_exposed ||
              (has_run_long && std::chrono::abs(other.lifetime - end.lifetime) > *round_.step_duration / 2 + kJitter &&
               std::chrono::abs(other.at - end.at) < std::chrono::abs(other.lifetime - end.lifetime) / 2));
    });
  };
  const auto is_loop = [](const Termination& previous, const Termination& next) {
    return previous.is_exposed && next.is_exposed && next.at - previous.at < kLoop;
  };
  std::vector<const ClientInstance*> looping;
  for (const Track* const track : cohort.witnesses) {
    const auto loop = std::ranges::adjacent_find(track->ends, is_loop);
    if (loop == track->ends.end()) continue;
    // No proxy restarts as often as a program can.
    const auto explained = std::count_if(loop, track->ends.end(), has_other_cause);
    if (explained == 0 || track->ends.end() - loop - explained > 2) looping.push_back(&track->last);
  }
  return looping;
}

std::optional<CanaryAnalysis::Finding> CanaryAnalysis::evaluate(const Cohort& cohort) const {
  Finding refusal{.instances = {}, .kind = Stop::Kind::refused};
  for (const Track* const track : cohort.all) {
    if (has_refused(*track)) refusal.instances.push_back(&track->last);
  }
  if (!refusal.instances.empty()) return refusal;
  if (auto looping = find_looping(cohort); !looping.empty())
    return Finding{.instances = std::move(looping), .kind = Stop::Kind::restarting};
  if (auto crashes = evaluate_crashes(cohort)) return crashes;
  if (auto work = evaluate_work(cohort)) return work;
  return evaluate_losses(cohort, false);
}

// Without controls, instances that have only gone silent may be cut off or shut down. That is not so if one has
// started again, or if those that promise a goodbye have ended one after the other.
bool CanaryAnalysis::is_silence(const Cohort& cohort) const {
  constexpr Span kMaxPoll{15'000};
  Timestamp first = Timestamp::max(), last = Timestamp::min();
  for (const Track* const track : cohort.witnesses) {
    for (const Termination& end : track->ends) {
      if (!end.is_loss || track->started > end.at + kJitter) return false;
      if (!track->last.says_goodbye) continue;
      first = std::min(first, end.at);
      last = std::max(last, end.at);
    }
  }
  return first >= last || last - first <= kMaxPoll;
}

TeamLookup make_team_lookup(const state::Queries& queries) {
  return [&queries](const std::string& application) {
    return queries.get_application(application).value_or(Application{}).team;
  };
}

std::optional<CanaryFailure> CanaryAnalysis::find_failure(const TeamLookup& find_team) const {
  std::optional<CanaryFailure> failure;
  std::set<std::string> applications;
  bool has_credential = false;
  for (const Cohort& cohort : cohorts()) {  // the anonymous one is the last
    const auto finding = evaluate(cohort);
    if (!finding || round_.now < finding->from) continue;
    for (const ClientInstance* const instance : finding->instances) {
      has_credential = has_credential || !instance->is_anonymous;
      if (!instance->access_key_application.empty()) applications.insert(instance->access_key_application);
    }
    const bool is_own =
        std::ranges::any_of(finding->instances, [&](const ClientInstance* instance) { return has_own_key(*instance); });
    if (failure && (failure->has_own_key || !is_own)) continue;
    failure = {.stop = {.kind = finding->kind,
                        .instance_count = finding->instances.size(),
                        .observed_share = finding->observed_share,
                        .expected_share = finding->expected_share},
               .witness = finding->instances.front()->program_key(),
               .has_own_key = is_own,
               .is_ambiguous = round_.is_published && (finding->kind == Stop::Kind::idle ||
                                                       (finding->kind == Stop::Kind::lost && is_silence(cohort)))};
    for (const ClientInstance* const instance : finding->instances | std::views::take(Stop::kMaxListedInstances))
      failure->stop.instances.push_back(printable_name(*instance));
  }
  const auto has_two_teams = [&] {
    if (applications.size() < 2) return false;
    const std::string team = find_team ? find_team(*applications.begin()) : "";
    return team.empty() ||
           std::ranges::any_of(applications, [&](const auto& other) { return find_team(other) != team; });
  };
  if (failure) failure->stop.inconclusive = !(subject_.is_shared ? has_two_teams() : has_credential);
  return failure;
}

std::size_t CanaryAnalysis::count_missing() const {
  const auto tracks = tracks_ | std::views::values;
  const auto expected = std::ranges::count_if(tracks, [&](const Track& track) {
    return counts_as_proof(track) && track.last.first_seen_revision < subject_.since_revision;
  });
  const auto present = std::ranges::count_if(tracks, [&](const Track& track) { return is_present(track); });
  return static_cast<std::size_t>(std::max(expected, present) - present);
}

void CanaryAnalysis::collect_evidence(std::map<std::string, EvidenceLevel>& levels,
                                      std::set<std::uint64_t>& restart_keys) const {
  for (const Track& track : tracks_ | std::views::values) {
    if (!has_content(track) || track.is_lost) continue;
    EvidenceLevel& level = levels.try_emplace(track.last.program_key(), EvidenceLevel::healthy).first->second;
    level = std::min(level, find_evidence_level(track.last));
    restart_keys.insert(track.last.restart_keys.begin(), track.last.restart_keys.end());
  }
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
        std::ranges::any_of(track.ends, &Termination::is_exposed)) {
      exposed[track.last.program_key()] = true;
    } else if (!track.is_lost) {
      exposed.try_emplace(track.last.program_key(), false);
    }
  }
}

// --- steps ---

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
  return std::ranges::any_of(cohorts(),
                             [&](const Cohort& cohort) { return evaluate_losses(cohort, false).has_value(); });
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

std::optional<StepBlocker> CanaryAnalysis::find_work_blocker() const {
  if (std::ranges::any_of(work_ | std::views::values, &WorkAnalysis::is_suspect))
    return StepBlocker{.cause = errors::StepWorkSuspect{}, .is_long_running = true};
  if (std::ranges::any_of(work_ | std::views::values, &WorkAnalysis::awaits_first_window) &&
      std::ranges::any_of(tracks_ | std::views::values,
                          [&](const Track& track) { return reports_without_polling(track); }))
    return StepBlocker{.cause = errors::StepWorkNotReported{}, .is_long_running = true};
  return std::nullopt;
}

std::optional<StepBlocker> CanaryAnalysis::find_blocker(const AudienceMatcher& audience, bool is_last_step) const {
  const std::vector<Cohort> all_cohorts = cohorts();
  if (std::ranges::any_of(all_cohorts, [&](const Cohort& cohort) { return evaluate_losses(cohort, true).has_value(); }))
    return StepBlocker{.cause = errors::StepInstancesSilent{}, .is_long_running = true};
  if (auto blocker = find_work_blocker()) return blocker;
  // A few can be expected in a large fleet.
  std::size_t exposed = 0, silent = 0;
  for (const Track& track : tracks_ | std::views::values) {
    if (!counts_as_proof(track) || !has_content(track) || track.is_lost) continue;
    ++exposed;
    silent += track.last.has_silent_process ? 1 : 0;
  }
  if (silent > 0 && 4 * silent >= exposed)
    return StepBlocker{.cause = errors::StepProcessesSilent{}, .is_long_running = true};
  if (is_last_step && std::ranges::any_of(tracks_ | std::views::values, [&](const Track& track) {
        return is_awaited(track) && audience.matches(track.last.identity);
      }))
    return StepBlocker{.cause = errors::StepNodeMissing{}, .is_long_running = true};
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
    if (report == ReportedApplyState::applying || (report == ReportedApplyState::pending && !has_one_applied)) {
      return StepBlocker{.cause = errors::StepNotReported{.instance = printable_name(track.last)},
                         .is_long_running = report == ReportedApplyState::applying ||
                                            round_.now - track.last.received_at < kLongGrace};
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
                                                        const std::vector<std::string>& tried) const {
  const bool needs_waiter = is_observable(audience);
  std::vector<const Track*> candidates;
  std::set<std::string_view> doubted;  // owners of lost members: only another instance of theirs can clear the doubt
  for (const auto& [id, track] : tracks_) {
    if (!track.is_witness || (needs_waiter && !counts_as_proof(track))) continue;
    if (has_name(members, id.first)) return {};
    if (std::ranges::any_of(track.ends, &Termination::is_exposed)) doubted.insert(track.last.principal_name);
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
    return std::tuple(has_name(tried, track->last.name_or_ip()),
                      track->loop.has_value() || track->last.reported_state == ReportedApplyState::refused,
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

}  // namespace cc::node
