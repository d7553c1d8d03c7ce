// Runs a drill: for each fault it checks that all is well, breaks the part, waits for the alerts, repairs the part, and
// waits until all is well again. Clients read, watch and publish throughout.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "operations/drill/faults.h"
#include "operations/drill/target.h"
#include "operations/drill/verdict.h"

namespace cc::drill {

struct FaultReport {
  Fault fault;
  Observation seen;
  std::vector<Problem> problems;  // empty: passed
};

struct Report {
  std::vector<FaultReport> faults;
  std::vector<std::string> not_run;  // names of faults
  Result<> ended;                    // why the drill ended early

  bool passed() const;
};

// All are called in the thread of the drill.
struct Listener {
  std::function<bool()> interrupted;  // true: repair the fault, and end
  std::function<void(const Fault&)> breaking, repairing;
  std::function<void(const FiredAlert&)> alert;
  std::function<void(const FaultReport&)> judged;
};

// `faults`: of faults_of(), with any leader. Returns an error, before anything is broken, if the target is not healthy.
// Later errors are in the report. Does not continue with the next fault unless all is well again. Blocks for minutes.
Result<Report> run_drill(Target& target, const std::vector<Fault>& faults, const Listener& listener,
                         const Clock& clock);

}  // namespace cc::drill
