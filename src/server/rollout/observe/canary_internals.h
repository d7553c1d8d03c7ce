// What the files of CanaryAnalysis share.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "base/text/text.h"
#include "server/rollout/observe/canary_analysis.h"

namespace cc::rollout {

using Span = CanaryAnalysis::Duration;

// Times from several nodes and rounds are this exact.
inline constexpr Span kJitter{500};
// Longer than any gap between the requests of a healthy client: agollo asks every two seconds.
inline constexpr Span kQuiet{2'500};
// A control that is silent for so long counts as an end, whatever its pause: it has met what the exposed may have met.
inline constexpr Span kControlSilence{5'000};
// Two ends within this time are a loop: Kubernetes waits up to five minutes before a restart.
inline constexpr Span kLoop = std::chrono::minutes(6);
// How long a deployment gets to replace a further instance, if the losses do not look like crashes.
inline constexpr Span kLongGrace = std::chrono::minutes(1);
// A rollout is judged some hundred times, and a company makes thousands.
inline constexpr double kSignificant = 1e-5;
// Crashes that are certain are judged only when one happens, and no deployment can have caused them.
inline constexpr double kSignificantCrashes = 1e-4;
inline constexpr Span kCrashHistory = std::chrono::minutes(5);  // as long as the nodes list a lost instance
inline constexpr std::size_t kMaxTerminationsPerInstance = 16;

inline std::string printable_name(const ClientInstance& instance) {
  constexpr std::size_t kMaxName = 100;
  return escape_unprintable(instance.name_or_ip(), kMaxName);
}

inline bool has_name(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

inline bool is_running(const ProcessRecord& process, Timestamp now) {
  return !process.has_said_goodbye &&
         (process.open_wait_count != 0 || !process.is_watcher || now - process.last_alive_at <= kQuiet);
}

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
  Symptom symptom = Symptom::crashing;
  Failure::Proof proof = Failure::Proof::comparison;
  std::size_t troubled_count = SIZE_MAX;          // The first so many of `instances` show the symptom themselves.
  bool has_controls = false, is_settled = false;  // For work. See Failure.
};

}  // namespace cc::rollout
