// Decides from health and counts of requests whether a change harms the work of its instances. Pure functions.
//
// The test is Page's CUSUM ("Continuous inspection schemes", 1954), which restarts Wald's sequential probability ratio
// test whenever its score falls to zero, so it is valid however often it is looked at. Time is cut into windows. Each
// adds the log-likelihood ratio of "clearly worse" to "as expected", for the instances that have the change. Expected
// is their own past, moved by whatever has happened to the others since. If requests fail independently, the chance of
// a false alarm is at most e^-kAlarmScore, or 1 in 4,900, for each window, symptom and group (Lorden, "Procedures for
// reacting to a change in distribution", 1971).
//
// Real errors come in bursts. So the ratio of a window is censored (Huber, "A robust version of the probability ratio
// test", 1965), which makes an alarm need at least three windows. A second score leaves out the worst instance of each
// window, and so tells one bad host from a harm that several share.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "model/changes/experiment.h"

namespace cc::rollout {

// What an instance has done in some time. Counts can be fractions, if reports straddle that time.
struct Work {
  double counted_seconds = 0;  // for which the counts are known
  double completed = 0, failed = 0, declined = 0;
  double timed = 0, slow = 0, duration_ms = 0;  // Only the requests of processes that have warmed up.
  double checked_seconds = 0, unhealthy_seconds = 0;
  double logged_seconds = 0, logged_errors = 0;

  void add(const Work& other, double part = 1);
};

inline constexpr std::size_t kWorkSymptomCount = 6;  // The first ones of Symptom.
// A harm can show in one kind of instance only. So each kind is a group that is judged alone, besides the group of all.
inline constexpr std::size_t kMaxGroups = 16;

// One instance in one window.
struct WorkObservation {
  bool has_change = false;
  std::uint16_t groups = 1;  // a bit for each group that it belongs to; bit 0 is the group of all
  Work now{}, past{};        // `past` is from before the change, and empty for an instance that is new
  double min_past_rate = 0;  // requests per second in the quietest part of its past
  std::array<double, kWorkSymptomCount> scores{};  // Its own, which weigh_window() updates.
};

// How much of some work shows a symptom.
struct Tally {
  double bad = 0, total = 0;

  double share() const { return total > 0 ? bad / total : 0; }
  Tally& operator+=(const Tally& other);
};
// requires: `symptom` is about work.
Tally tally(Symptom symptom, const WorkObservation& instance);

struct WorkScore {
  double score = 0;
  // The work since the score was zero, and how much of it was bad or expected to be.
  double total = 0, observed = 0, expected = 0;

  double observed_share() const { return total > 0 ? observed / total : 0; }
  double expected_share() const { return total > 0 ? expected / total : 0; }
};
struct GroupScore {
  WorkScore all{}, others{};    // `others` is without the worst instance of each window.
  WorkScore others_in_all{};    // Their part of the work in `all`.
  bool has_two_scores = false;  // Half of the group, and two at least, have a high score of their own.
};
struct WorkScores {
  std::array<std::array<GroupScore, kWorkSymptomCount>, kMaxGroups> groups{};
  // The recent work of the controls, which is 0 as soon as there are none.
  std::array<double, kWorkSymptomCount> controls_total{};
  // How much worse than usual the work is for other reasons, as the controls or an experiment have last shown. Without
  // controls, it only shrinks.
  std::array<double, kWorkSymptomCount> excuses{};
  double outage_score = 0;  // For "the controls are clearly worse than their past, and the others no better".
  std::uint32_t outage_windows = 0;
  bool is_outage_severe = false;
};

inline constexpr double kAlarmScore = 8.5;
// A change bakes without controls, which would excuse a short outage of a dependency. So it takes six windows.
inline constexpr double kBakingAlarmScore = 2 * kAlarmScore;
inline constexpr double kSuspectScore = 2;  // no step may pass until the test has decided

// Adds one window. `instances` has both those with the change and the others.
void weigh_window(WorkScores& scores, std::span<WorkObservation> instances);
// Returns the censored log-likelihood ratio of a `worse` share to the `usual` one.
double weigh_tally(const Tally& work, double usual, double worse);

struct WorkVerdict {
  Symptom symptom = Symptom::failing;
  std::size_t group = 0;
  WorkScore evidence{};
  bool is_shared = false;     // More than one instance shows it.
  bool has_controls = false;  // Controls have done enough work to show it too, and have not.
};
// Returns the gravest finding with a score of at least `min_score`. One instance is no finding if others with the
// change have done enough work to show the same, and have not.
std::optional<WorkVerdict> find_verdict(const WorkScores& scores, double min_score = kAlarmScore);
// Returns true if no step should be taken, because an outage hides what the change does. A trouble that leaves most of
// the work intact hides little, and counts only for a while.
bool is_outage(const WorkScores& scores);

}  // namespace cc::rollout
