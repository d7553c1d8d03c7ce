// Judges what was observed during a fault. Pure functions.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "operations/drill/faults.h"

namespace cc::drill {

// A pending or firing alert of Prometheus.
struct Alert {
  std::string name;
  Labels labels = {};
  bool firing = true;
  bool delivered = true;  // Alertmanager has it; without an Alertmanager: it is firing
  bool custom = false;    // its rule is the operator's own

  bool matches(const AlertPattern& pattern) const;
  bool is_same(const Alert& other) const { return name == other.name && labels == other.labels; }
  std::string text() const;  // "ComponentDown (postgres, db2)"
};

// Whether the alert can fail a drill. Those of the operator cannot, nor those that sum up the last minutes or hours.
bool is_judged(const Alert& alert);
// Whether the alert means that a part is not working, or not back yet. No fault is started while there is one.
bool means_unhealthy(const Alert& alert);

struct Requests {
  std::uint64_t sent = 0, failed = 0;
  std::chrono::milliseconds slowest{0};
};

struct ClientFigures {
  Requests reads, publishes;
  std::chrono::milliseconds slowest_watch{0};  // from the acknowledgement of a publish until the watcher had it
  std::optional<std::uint64_t> lost;           // acknowledged publishes that were missing later; nullopt: not checked
  std::string read_error;                      // of the first failed read
};

struct FiredAlert {
  Alert alert;
  std::chrono::milliseconds after{0};  // since the fault began
};

// What happened from the beginning of a fault until all was well again.
struct Observation {
  Wall broken, repaired, ended;
  ClientFigures clients;
  std::vector<FiredAlert> alerts;                       // without those that were active before the fault
  std::optional<Error> stalled;                         // what a change did not reach during the fault; empty: nothing
  std::optional<std::chrono::milliseconds> well_after;  // since the repair began; nullopt: not well again
  Error error;                                          // why it is not well again
};

struct Problem {
  enum class Type { missing_alert, undelivered_alert, wrong_alert, failed_reads, lost_changes, stalled, not_well };
  Type type;
  std::string detail;  // the alert, the number, or the reason
  Error error = {};    // of which the detail is the message
  bool operator==(const Problem& other) const { return type == other.type && detail == other.detail; }
};
std::string_view to_string(Problem::Type type) noexcept;

bool has_required_alerts(const Fault& fault, const std::vector<FiredAlert>& alerts);

// Why the drill fails for this fault; empty if it passes.
std::vector<Problem> judge(const Fault& fault, const Observation& seen);

}  // namespace cc::drill
