#include "server/node/leader/canary_analysis.h"

#include <algorithm>
#include <cmath>
#include <ranges>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"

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
constexpr std::size_t kMaxEndsOfInstance = 16;

// An upper bound of the chance that at least `hits` of `count` independent events hit, if `expected` hits are expected:
// Hoeffding, "Probability inequalities for sums of bounded random variables" (1963), theorem 1.
double chance_of(double hits, double count, double expected) {
  if (hits <= expected) return 1;
  const double misses = count - hits;
  const double of_misses = misses > 0 ? misses * std::log((count - expected) / misses) : 0;
  return std::exp(hits * std::log(expected / hits) + of_misses);
}

// "shop-1, shop-2, shop-3 and 4 more"
std::string instance_names(const std::vector<const Instance*>& instances) {
  constexpr std::size_t kListed = 3, kLongestName = 64;
  std::string text;
  for (const Instance* const each : instances | std::views::take(kListed))
    text += (text.empty() ? "" : ", ") + printable(each->member_name(), kLongestName);
  return instances.size() > kListed ? fmt::format("{} and {} more", text, instances.size() - kListed) : text;
}

bool has_name(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

// The time between its restarts, if it was in a loop of them at `time`.
std::optional<Span> loop_at(const Instance& instance, Wall time) {
  const auto end = std::ranges::lower_bound(instance.restarts, time + kJitter / 10);
  if (end - instance.restarts.begin() < 2) return std::nullopt;
  const Span period = end[-1] - end[-2];
  if (period >= kLoop || time - end[-1] >= 2 * period + kJitter) return std::nullopt;
  return period;
}

}  // namespace

struct CanaryAnalysis::Cohort {
  std::vector<const Track*> witnesses{}, newcomers{};
};

struct CanaryAnalysis::Finding {
  std::vector<const Instance*> instances;
  std::string what;
  Wall from{};  // until then it is only a suspicion
};

// --- following the instances ---

void CanaryAnalysis::observe(std::span<const Instance> instances, const Round& round) {
  round_ = round;
  if (!began_) {
    began_ = round.now;
    began_while_filling_ = round.is_filling;
    for (const Instance& each : instances) {
      if (each.content == subject_.content) began_ = std::min(*began_, each.got);
    }
  }
  for (auto& [id, track] : tracks_)
    track.is_listed = false;
  std::vector<std::pair<Track*, const Instance*>> listed;
  for (const Instance& each : instances) {
    // Several applications on one machine can read a shared config with the same credential.
    const std::pair<std::string, std::string> who(
        each.member_name(), subject_.is_shared ? each.owner + '\n' + each.who.application : each.owner);
    auto at = tracks_.find(who);
    if (at == tracks_.end()) at = tracks_.emplace(who, first_sight(each)).first;
    Track& track = at->second;
    track.is_listed = true;
    const bool has_got_it = each.content == subject_.content && !has_content(track);
    if (has_got_it) track.loop = loop_at(each, each.got);
    if (each.content == subject_.content && (has_got_it || !track.exposed) && !track.is_lost)
      track.exposed = std::max(each.got, track.started);
    if (each.known_since >= subject_.since) first_newcomer_.try_emplace(each.owner, each.first_seen);
    listed.emplace_back(&track, &each);
  }
  note_shares();  // before the ends: an instance can get the content and end between two rounds
  for (const auto& [track, instance] : listed)
    follow(*track, *instance);
  std::erase_if(tracks_, [](const auto& each) { return !each.second.is_listed && !each.second.is_witness; });
  note_outage();
  for (auto& [id, track] : tracks_)
    note_silence(track);
  forget_common_silences();
  forget_interrupted_reads();
  admit_successors();
  has_trusted_waiter_ = std::ranges::any_of(tracks_ | std::views::values, [](const Track& each) {
    return each.is_witness && each.last.is_waiter && !each.last.is_anonymous;
  });
}

CanaryAnalysis::Track CanaryAnalysis::first_sight(const Instance& instance) const {
  Track track{.last = instance, .alive = instance.is_waiting ? round_.now : instance.alive};
  const bool is_silent = instance.is_waiter && round_.now - track.alive > kQuiet;
  track.is_unseen = is_silent && instance.state == InstanceState::unknown;
  track.is_lost = is_silent && track.alive < *began_ && instance.content != subject_.content;
  track.is_witness = instance.known_since < subject_.since && !track.is_lost;
  track.loop = loop_at(instance, instance.content == subject_.content ? instance.got : round_.now);
  track.started = instance.first_seen;
  for (const Wall restart : instance.restarts) {
    if (restart < *began_) track.started = restart;
  }
  return track;
}

void CanaryAnalysis::follow(Track& track, const Instance& instance) const {
  const Wall alive = instance.is_waiting ? round_.now : instance.alive;
  const bool is_back = instance.is_waiting || alive > track.alive + kJitter;
  track.is_unseen = alive < track.alive - 2 * kJitter || (track.is_unseen && !is_back);
  note_restarts(track, instance);
  if (track.is_lost && is_back) {
    track.is_lost = false;
    track.is_witness = track.is_witness || instance.known_since < subject_.since;
    const bool has_gone_on = instance.fresh_read < track.alive + kJitter && track.started < track.alive + kJitter;
    const bool has_ended = !track.ends.empty() && track.ends.back().at + kJitter > track.alive;
    if (has_gone_on && has_ended && track.ends.back().is_exposed) {
      track.exposed = track.ends.back().at - track.ends.back().life;  // it was busy, or cut off
      track.ends.pop_back();
    } else if (has_gone_on && has_ended) {
      track.ends.back().forgotten = round_.now + 2 * kControlSilence;  // the exposed may need longer to return
    } else if (!has_gone_on) {
      track.started = std::max(track.started, instance.fresh_read);
    }
  }
  // A report is only in the memory of the node that got it.
  const bool has_applied = track.last.content == instance.content && track.last.report == Report::applied;
  track.last = instance;
  if (has_applied && instance.report == Report::expected) track.last.report = Report::applied;
  track.alive = std::max(track.alive, alive);
  if (!has_content(track) || track.is_lost) return;
  if (!track.exposed) track.exposed = std::max(instance.got, track.started);
  track.longest_life = std::max(track.longest_life, track.alive - *track.exposed);
}

void CanaryAnalysis::note_restarts(Track& track, const Instance& instance) const {
  for (const Wall restart : instance.restarts) {
    if (restart <= track.started + kJitter) continue;
    // After a loss, it is the same end.
    const bool is_usual = track.loop && restart - track.started > *track.loop / 2;
    if (!track.is_lost && !(is_usual && track.exposed)) add_end(track, restart, false);
    track.started = restart;
    track.exposed.reset();
    if (instance.content == subject_.content && !track.is_lost) track.exposed = std::max(restart, instance.got);
  }
}

void CanaryAnalysis::note_silence(Track& track) const {
  track.is_unseen = track.is_unseen || (!track.is_listed && !track.is_lost);
  track.was_unseen = track.was_unseen || track.is_unseen;
  if (track.is_lost || !track.last.is_waiter) return;
  const Span silence = round_.now - track.alive;
  if (silence <= (track.exposed ? track.last.pause : kControlSilence)) return;
  if (round_.now < outage_until_ && silence < kLongGrace) return;
  const bool tells_nothing = track.exposed ? track.is_unseen : track.alive < *began_;
  if (!tells_nothing) add_end(track, std::max(track.alive, track.exposed.value_or(Wall{})), true);
  track.is_lost = true;
  track.exposed.reset();
}

void CanaryAnalysis::add_end(Track& track, Wall at, bool is_loss) const {
  // A restart that brings the content has not been caused by it.
  const bool is_exposed = track.exposed && (is_loss || *track.exposed < at - kJitter / 10);
  if (has_other_gray(track) || (is_exposed && has_content(track) && at - track.last.got > round_.watched_for)) return;
  if (track.ends.size() == kMaxEndsOfInstance) track.ends.erase(track.ends.begin());
  track.ends.push_back({.at = at,
                        .life = is_exposed ? at - *track.exposed : Span(0),
                        .share = track.share,
                        .is_exposed = is_exposed,
                        .is_loss = is_loss});
}

// If nobody is heard, not even a control, the way to the nodes is cut. Each instance then needs a while to return.
void CanaryAnalysis::note_outage() {
  const auto tracks = tracks_ | std::views::values;
  const auto is_silent_control = [](const Track& each) {
    return each.is_witness && each.last.is_waiter && !each.is_lost && !each.exposed;
  };
  if (std::ranges::none_of(tracks, [&](const Track& each) { return is_present(each); }) &&
      std::ranges::any_of(tracks, is_silent_control))
    outage_until_ = round_.now + 2 * kControlSilence;
}

// The silence of a control that has gone on is no end, and neither is a loss at the same moment.
void CanaryAnalysis::forget_common_silences() {
  std::set<Wall> times;
  for (const auto& [id, track] : tracks_) {
    for (const End& end : track.ends) {
      if (end.forgotten < round_.now) times.insert(end.at);
    }
  }
  if (times.empty()) return;
  for (auto& [id, track] : tracks_) {
    std::erase_if(track.ends, [&](const End& end) {
      const auto near = times.lower_bound(end.at - kQuiet);
      return end.forgotten < round_.now || (end.is_exposed && near != times.end() && *near <= end.at + kQuiet);
    });
  }
}

// If a proxy restarts between a notification and the read that follows it, the nodes see a broken wait and a fresh
// read, as after a crash. But the proxy also breaks the waits of instances that have got nothing at that moment.
void CanaryAnalysis::forget_interrupted_reads() {
  if (std::ranges::all_of(tracks_, [](const auto& each) { return each.second.ends.empty(); })) return;
  std::set<const Track*> interrupted;
  for (const Cohort& cohort : cohorts()) {
    std::vector<const Track*> restarted;
    std::vector<Wall> other_breaks;
    for (const Track* const track : cohort.witnesses) {
      const Instance& each = track->last;
      if (!each.is_waiter || track->is_lost) continue;
      const End* const end = track->ends.empty() ? nullptr : &track->ends.back();
      const bool has_restarted = end != nullptr && end->is_exposed && !end->is_loss && end->at >= each.last_break;
      // `got` is the time of the first read that has reached a node, which can be after the break.
      const bool was_reading = each.last_break >= each.got - each.pause && each.last_break <= each.got + kQuiet;
      // With the content, a break may be a crash, and crashes must not excuse each other.
      if (!has_content(*track) || (!was_reading && each.is_waiting && !has_restarted)) {
        other_breaks.push_back(each.last_break);
      } else if (was_reading && has_restarted) {
        restarted.push_back(track);
      }
    }
    if (restarted.empty() || other_breaks.empty()) continue;
    std::ranges::sort(other_breaks);
    for (const Track* const track : restarted) {
      const auto together = std::ranges::upper_bound(other_breaks, track->last.last_break + kJitter) -
                            std::ranges::lower_bound(other_breaks, track->last.last_break - kJitter);
      if (4 * together >= std::ssize(other_breaks)) interrupted.insert(track);  // there can be several proxies
    }
  }
  for (auto& [id, track] : tracks_) {
    if (interrupted.contains(&track)) track.ends.pop_back();
  }
}

void CanaryAnalysis::note_shares() {
  const auto is_at_risk = [](const Track* each) { return each->last.is_waiter && !each->is_lost; };
  std::map<std::string_view, double> shares;  // by owner
  for (const Cohort& cohort : cohorts()) {
    const auto all = std::ranges::count_if(cohort.witnesses, is_at_risk);
    const auto exposed =
        std::ranges::count_if(cohort.witnesses, [&](const Track* each) { return is_at_risk(each) && each->exposed; });
    for (const Track* const each : cohort.witnesses)
      shares[each->last.owner] = all == 0 ? 0 : static_cast<double>(exposed) / static_cast<double>(all);
  }
  for (auto& [id, track] : tracks_) {
    // The largest share since it was last alive: it may be silent because it has just got the content.
    const double share = shares[track.last.owner];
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
    if (!track.is_witness || !track.last.is_waiter) continue;
    if (track.last.known_since < subject_.since) owners.insert(track.last.owner);
    ++(track.is_lost ? lost : alive);
    has_lost_control = has_lost_control || (track.is_lost && !track.ends.empty() && !track.ends.back().is_exposed);
  }
  replaced_ = std::min(replaced_, lost);
  const bool are_forgotten = began_while_filling_ && round_.is_filling;
  const bool are_replaced = lost > 0 && (alive == 0 || (has_lost_control && lost - replaced_ >= alive));
  if (!are_forgotten && !are_replaced) return;
  for (auto& [id, track] : tracks_) {
    if (track.is_witness || track.is_lost || (!owners.empty() && !owners.contains(track.last.owner))) continue;
    track.is_witness = true;
    track.ends.clear();
    replaced_ = lost;
  }
}

void CanaryAnalysis::dismiss() {
  for (auto& [id, track] : tracks_) {
    track.is_dismissed = has_content(track) && track.last.report == Report::refused;
    track.loop = loop_at(track.last, round_.now);
    track.ends.clear();
  }
}

// --- judging ---

bool CanaryAnalysis::has_other_gray(const Track& track) const {
  return !has_content(track) &&
         std::ranges::find(round_.gray_contents, track.last.content) != round_.gray_contents.end();
}

bool CanaryAnalysis::is_present(const Track& track) const {
  return track.last.is_waiter && !track.is_lost && round_.now - track.alive <= kQuiet;
}

bool CanaryAnalysis::counts_as_proof(const Track& track) const {
  return track.is_witness && track.last.is_waiter && !(track.last.is_anonymous && has_trusted_waiter_);
}

// Not the whole step: an instance needs a moment to get the content.
bool CanaryAnalysis::is_proven(const Cohort& cohort) const {
  return round_.step && std::ranges::any_of(cohort.witnesses, [&](const Track* each) {
           return each->longest_life >= *round_.step * 3 / 4 && std::ranges::none_of(each->ends, [&](const End& end) {
                    return end.is_exposed && end.life < *round_.step * 2;  // it may only have taken that long to end
                  });
         });
}

// Credentials with a single witness form one cohort, and so do all anonymous callers.
std::vector<CanaryAnalysis::Cohort> CanaryAnalysis::cohorts() const {
  std::map<std::string_view, std::size_t> witnesses;  // by owner
  for (const auto& [id, track] : tracks_)
    witnesses[track.last.owner] += track.is_witness ? 1 : 0;
  std::map<std::pair<bool, std::string_view>, Cohort> all;
  for (const auto& [id, track] : tracks_) {
    const Instance& each = track.last;
    const std::size_t count = witnesses[each.owner];
    if (count == 0 && !each.is_anonymous) continue;
    Cohort& cohort = all[{each.is_anonymous, each.is_anonymous || count == 1 ? std::string_view() : each.owner}];
    (track.is_witness ? cohort.witnesses : cohort.newcomers).push_back(&track);
  }
  std::vector<Cohort> out;
  out.reserve(all.size());
  for (auto& [name, cohort] : all)
    out.push_back(std::move(cohort));
  return out;
}

std::optional<CanaryAnalysis::Finding> CanaryAnalysis::judge_losses(const Cohort& cohort, bool assumes_worst) const {
  Finding finding;
  std::vector<End> losses;  // of the exposed
  std::size_t control_ends = 0, controls = 0;
  double hits = 0, count = 0, expected = 0;
  Wall first_newcomer = Wall::max();
  for (const Track* const track : cohort.witnesses) {
    std::vector<End> ends = track->ends;
    const bool is_silent = track->last.is_waiter && !track->is_lost && !is_present(*track);
    if (is_silent && (!track->exposed || assumes_worst)) {
      ends.push_back({.at = track->alive,
                      .life = track->exposed ? track->alive - *track->exposed : Span(0),
                      .share = track->share,
                      .is_exposed = track->exposed.has_value(),
                      .is_loss = true});
    }
    for (const End& end : ends) {
      if (end.is_exposed && end.is_loss) losses.push_back(end);
      control_ends += end.is_exposed ? 0 : 1;
      if (end.share <= 0 || end.share >= 1) continue;  // there was nothing to compare
      hits += end.is_exposed ? 1 : 0;
      count += 1;
      expected += end.share;
    }
    if (std::ranges::any_of(ends, &End::is_exposed)) {
      finding.instances.push_back(&track->last);
    } else if (!track->exposed && is_present(*track)) {
      ++controls;
    }
    if (const auto newcomer = first_newcomer_.find(track->last.owner); newcomer != first_newcomer_.end())
      first_newcomer = std::min(first_newcomer, newcomer->second);
  }
  if (finding.instances.empty()) return std::nullopt;
  finding.what = "ended after getting it";
  if (controls > 0) finding.what += fmt::format(", and {} without it did not", controls);

  const auto count_outliving = [&](const std::vector<const Track*>& tracks, Span life) {
    return static_cast<std::size_t>(std::ranges::count_if(tracks, [&](const Track* each) {
      return has_content(*each) && (assumes_worst ? is_present(*each) : !each->is_lost) && each->exposed &&
             each->alive - *each->exposed > life + kQuiet;
    }));
  };
  const Span shortest = losses.empty() ? Span(0) : std::ranges::min(losses, {}, &End::life).life;
  // The instances that a label selects can have a deployment of their own.
  const bool have_successors = !losses.empty() && 4 * count_outliving(cohort.newcomers, shortest) >= 3 * losses.size();
  if (have_successors) return std::nullopt;
  if (chance_of(hits, count, expected) <= kSignificant) return finding;

  // Too few for statistics: they must be all that got it, and clearly more than the controls that ended.
  if (losses.size() < 2 + 2 * control_ends || count_outliving(cohort.witnesses, shortest) > 0) return std::nullopt;
  const auto [first, last] = std::ranges::minmax(losses, {}, &End::at);
  const Span longest = std::ranges::max(losses, {}, &End::life).life;
  const bool are_alike = longest <= kQuiet || longest - shortest <= std::max(2 * kJitter, longest / 10);
  const bool look_like_crashes = !is_proven(cohort) && are_alike && first_newcomer > first.at + 2 * kJitter &&
                                 (controls > 0 || longest < 2 * kControlSilence);
  // A deployment that has replaced two instances replaces the next one at the same pace.
  const Span pace = (last.at - first.at) * 5 / 4 / static_cast<Span::rep>(losses.size() - 1) + kQuiet + kJitter;
  finding.from = last.at + (look_like_crashes ? pace : std::max(std::min(pace, 5 * kLongGrace), kLongGrace));
  return finding;
}

// Two deployments, or two restarts of a proxy, also end an instance twice. But they end others as well.
std::vector<const Instance*> CanaryAnalysis::find_looping(const Cohort& cohort) const {
  std::vector<End> all_ends;
  std::size_t controls = 0, ended = 0;  // instances with ends
  Span longest_life{};
  for (const Track* const track : cohort.witnesses) {
    all_ends.insert(all_ends.end(), track->ends.begin(), track->ends.end());
    controls += std::ranges::all_of(track->ends, &End::is_exposed) ? 0 : 1;
    ended += track->ends.empty() ? 0 : 1;
    longest_life = std::max(longest_life, track->longest_life);
  }
  const bool has_run_long = round_.step && longest_life >= *round_.step * 3 / 2;
  if (4 * controls >= cohort.witnesses.size() || (has_run_long && 4 * ended >= 3 * cohort.witnesses.size())) return {};

  // At the same moment as a control, or as an instance that had got the content in an earlier step.
  const auto has_other_cause = [&](const End& end) {
    return std::ranges::any_of(all_ends, [&](const End& other) {
      return std::chrono::abs(other.at - end.at) <= kQuiet &&
             (!other.is_exposed ||
              (has_run_long && std::chrono::abs(other.life - end.life) > *round_.step / 2 + kJitter &&
               std::chrono::abs(other.at - end.at) < std::chrono::abs(other.life - end.life) / 2));
    });
  };
  const auto is_loop = [](const End& one, const End& next) {
    return one.is_exposed && next.is_exposed && next.at - one.at < kLoop;
  };
  std::vector<const Instance*> looping;
  for (const Track* const track : cohort.witnesses) {
    const auto loop = std::ranges::adjacent_find(track->ends, is_loop);
    if (loop == track->ends.end()) continue;
    // No proxy restarts as often as a program can.
    const auto explained = std::count_if(loop, track->ends.end(), has_other_cause);
    if (explained == 0 || track->ends.end() - loop - explained > 2) looping.push_back(&track->last);
  }
  return looping;
}

std::optional<CanaryAnalysis::Finding> CanaryAnalysis::judge(const Cohort& cohort) const {
  Finding refusal{.instances = {}, .what = "refused it"};
  for (const Track* const track : cohort.witnesses) {
    if (has_content(*track) && track->last.report == Report::refused && !track->is_dismissed)
      refusal.instances.push_back(&track->last);
  }
  if (!refusal.instances.empty()) return refusal;
  if (auto looping = find_looping(cohort); !looping.empty())
    return Finding{.instances = std::move(looping), .what = "ended again and again after getting it"};
  return judge_losses(cohort, false);
}

std::optional<Harm> CanaryAnalysis::harm() const {
  std::optional<Harm> harm;
  std::set<std::string_view> applications;
  bool has_credential = false;
  for (const Cohort& cohort : cohorts()) {  // the anonymous one is the last
    const auto finding = judge(cohort);
    if (!finding || round_.now < finding->from) continue;
    for (const Instance* const each : finding->instances) {
      has_credential = has_credential || !each->is_anonymous;
      if (!each->key_application.empty()) applications.insert(each->key_application);
    }
    if (!harm) harm = Harm{.summary = fmt::format("{} {}", instance_names(finding->instances), finding->what)};
  }
  if (harm) harm->is_conclusive = subject_.is_shared ? applications.size() >= 2 : has_credential;
  return harm;
}

// --- steps ---

bool CanaryAnalysis::is_watched(const GrayMatcher& rule) const {
  return std::ranges::any_of(tracks_ | std::views::values, [&](const Track& each) {
    return counts_as_proof(each) && (rule.is_in_audience(each.last.who) || rule.is_member(each.last.who));
  });
}

bool CanaryAnalysis::has_reached_any() const {
  return std::ranges::any_of(tracks_ | std::views::values, [&](const Track& each) { return has_content(each); });
}

bool CanaryAnalysis::has_lost_all() const {
  bool has_lost_one = false;
  for (const auto& [id, track] : tracks_) {
    if (!counts_as_proof(track)) continue;
    if (track.exposed && has_content(track)) return false;
    has_lost_one = has_lost_one || (track.is_lost && !track.ends.empty() && track.ends.back().is_exposed);
  }
  return has_lost_one && std::ranges::none_of(cohorts(), [&](const Cohort& each) { return is_proven(each); });
}

bool CanaryAnalysis::is_suspected() const {
  return std::ranges::any_of(cohorts(), [&](const Cohort& each) { return judge_losses(each, false).has_value(); });
}

// An instance that waits at a hung node comes to another one only when its request times out. It then gets its turn.
bool CanaryAnalysis::is_awaited(const Track& track) const {
  constexpr Span kLongestPoll = std::chrono::seconds(90);
  if (!round_.has_missing_nodes || !track.was_unseen || !track.last.is_waiter ||
      track.last.known_since >= subject_.since)
    return false;
  if (track.is_unseen) return round_.now - track.alive < kLongestPoll;
  return is_present(track) && has_content(track) && round_.now - track.last.got < *round_.step * 3 / 4;
}

std::optional<Obstacle> CanaryAnalysis::obstacle(const GrayMatcher& rule, bool promotes) const {
  const std::vector<Cohort> all = cohorts();
  if (std::ranges::any_of(all, [&](const Cohort& each) { return judge_losses(each, true).has_value(); }))
    return Obstacle{.text = "instances that got it have stopped waiting", .may_take_long = true};
  if (promotes && std::ranges::any_of(tracks_ | std::views::values, [&](const Track& each) {
        return is_awaited(each) && rule.matches(each.last.who);
      }))
    return Obstacle{.text = "a node does not answer, and its instances have not tried it", .may_take_long = true};
  // The report of one may have been lost with a node. It is repeated within a minute.
  const bool has_one_applied = std::ranges::any_of(tracks_ | std::views::values, [&](const Track& each) {
    return counts_as_proof(each) && has_content(each) && each.last.report == Report::applied;
  });
  bool selects_any = false, has_survivor = false;
  for (const auto& [id, track] : tracks_) {
    if (!counts_as_proof(track) || track.is_lost || has_other_gray(track)) continue;
    selects_any = selects_any || rule.matches(track.last.who);
    if (!has_content(track) || !is_present(track) || !track.exposed) continue;
    const Report report = track.last.report;
    if (report == Report::applying || (report == Report::expected && !has_one_applied)) {
      return Obstacle{.text = fmt::format("{} has not reported whether it works", instance_names({&track.last})),
                      .may_take_long = report == Report::applying || round_.now - track.last.got < kLongGrace};
    }
    // One that does not wait now may have just ended. One that has ended before must outlive that.
    Span needed = track.last.is_waiting ? *round_.step * 3 / 4 : *round_.step;
    for (const End& end : track.ends)
      needed = std::max(needed, end.is_exposed ? std::min(end.life, *round_.step) + kQuiet : Span(0));
    has_survivor = has_survivor || track.alive - *track.exposed >= needed;
  }
  if (has_survivor) return std::nullopt;
  if (selects_any) return Obstacle{.text = "no instance has run with it for a whole step"};
  // A small percentage of few instances can be none.
  if (rule.has_slots() && (!promotes || std::ranges::any_of(all, [&](const Cohort& each) { return is_proven(each); })))
    return std::nullopt;
  return Obstacle{.text = "it selects no running instance"};
}

CanaryAnalysis::Member CanaryAnalysis::state_of_member(const std::string& name, Wall chosen) const {
  Member state = Member::absent;
  for (auto at = tracks_.lower_bound({name, ""}); at != tracks_.end() && at->first.first == name; ++at) {
    const Track& track = at->second;
    if (!track.is_witness) continue;
    const bool ignores_it = track.last.is_waiter && !has_content(track) && round_.now - chosen > 2 * track.last.pause;
    const bool is_gone = track.is_lost || ignores_it;
    // Other credentials can use the same name.
    if (track.is_lost && counts_as_proof(track) && std::ranges::any_of(track.ends, &End::is_exposed))
      return Member::gone;
    if (state != Member::good) state = is_gone ? Member::gone : Member::good;
  }
  return state;
}

std::vector<std::string> CanaryAnalysis::choose(const GrayMatcher& rule, std::size_t count,
                                                const std::vector<std::string>& members,
                                                const std::vector<std::string>& tried) const {
  const bool needs_waiter = is_watched(rule);
  std::vector<const Track*> candidates;
  std::set<std::string_view> doubted;  // owners of lost members: only another instance of theirs can clear the doubt
  for (const auto& [id, track] : tracks_) {
    if (!track.is_witness || (needs_waiter && !counts_as_proof(track))) continue;
    if (has_name(members, id.first)) return {};
    if (std::ranges::any_of(track.ends, &End::is_exposed)) doubted.insert(track.last.owner);
    if (rule.is_in_audience(track.last.who) && is_member_name(id.first) && !has_other_gray(track) &&
        (!needs_waiter || is_present(track)))
      candidates.push_back(&track);
  }
  // Scaling down removes the youngest instances, so the oldest is tried first. But while instances are being replaced,
  // the youngest has it behind it. After a loss, the other end is tried.
  bool takes_youngest = tried.empty() && std::ranges::any_of(tracks_ | std::views::values, [&](const Track& each) {
                          const Wall last_end = each.last.restarts.empty() ? Wall{} : each.last.restarts.back();
                          const bool is_silent = each.last.is_waiter && !is_present(each);
                          return round_.now - (is_silent ? each.alive : last_end) < kLongGrace / 2;
                        });
  if (!tried.empty()) {
    const auto lost = tracks_.lower_bound({tried.back(), ""});
    const Wall born =
        lost != tracks_.end() && lost->first.first == tried.back() ? lost->second.last.first_seen : Wall{};
    const auto older = std::ranges::count_if(candidates, [&](const Track* each) { return each->started < born; });
    takes_youngest = std::cmp_less_equal(2 * older, candidates.size());
  }
  std::ranges::sort(candidates, {}, [&](const Track* each) {
    const Span age = round_.now - each->started;
    return std::tuple(has_name(tried, each->last.member_name()),
                      each->loop.has_value() || each->last.report == Report::refused,
                      !doubted.contains(each->last.owner), each->last.may_be_several, !each->last.is_waiting,
                      takes_youngest ? age : -age, std::string_view(each->last.member_name()));
  });
  std::vector<std::string> chosen;
  for (const Track* const each : candidates) {
    if (chosen.size() < count && !has_name(chosen, each->last.member_name()))
      chosen.push_back(each->last.member_name());
  }
  return chosen;
}

}  // namespace cc::node
