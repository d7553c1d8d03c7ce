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
// test", 1965), which makes an alarm need at least three windows, and the worst instance of a group is left out.
// work_verdict_large_test.cc simulates uneven and bursty errors, daily traffic and deployments, and requires false
// alarms in at most 0.5 % of all changes.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace cc::node {

// What an instance has done in some time. Counts can be fractions, if reports straddle that time.
struct Work {
  double counted_seconds = 0;  // for which the counts are known
  double completed = 0, failed = 0, slow = 0;
  double checked_seconds = 0, unhealthy_seconds = 0;

  Work& operator+=(const Work& other);
};

enum class Symptom : unsigned char { failing, slow, unhealthy, idle };
inline constexpr std::size_t kSymptomCount = 4;
// A harm can show in one kind of instance only. So each kind is a group that is judged alone, besides the group of all.
inline constexpr std::size_t kMaxGroups = 16;

// One instance in one window.
struct WorkObservation {
  bool has_change = false;
  std::uint16_t groups = 1;  // a bit for each group that it belongs to; bit 0 is the group of all
  Work now{}, past{};        // `past` is from before the change, and empty for an instance that is new
  double min_past_rate = 0;  // requests per second in the quietest part of its past
};

struct WorkScore {
  double score = 0;
  // For `failing` and `slow`: requests since the score was zero, and how many were bad or expected to be.
  double completed = 0, observed = 0, expected = 0;
};
using WorkScores = std::array<std::array<WorkScore, kSymptomCount>, kMaxGroups>;

inline constexpr double kAlarmScore = 8.5;
// A change bakes without controls, which would excuse a short outage of a dependency. So it takes six windows.
inline constexpr double kBakingAlarmScore = 2 * kAlarmScore;
inline constexpr double kSuspectScore = 2;  // no step may pass until the test has decided

// Returns `scores` after one more window. `instances` has both those with the change and the others.
WorkScores weigh_window(WorkScores scores, std::span<const WorkObservation> instances);

struct WorkVerdict {
  Symptom symptom = Symptom::failing;
  std::size_t group = 0;
  WorkScore evidence{};
};
// Returns the highest score if it is at least `min_score`.
std::optional<WorkVerdict> find_verdict(const WorkScores& scores, double min_score = kAlarmScore);

}  // namespace cc::node
