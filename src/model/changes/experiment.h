// An experiment withholds a change from some of the instances that are in trouble, to see whether it is the cause:
// docs/decisions/0097-a-verdict-is-an-experiment.md. It is stored with the change, so the next leader continues it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/value.hpp>

#include "base/clock.h"
#include "base/error.h"
#include "model/types.h"

namespace cc {

// How the trouble of an instance shows. All but the last are about its work.
enum class Symptom : unsigned char { failing, slow, unhealthy, idle, declining, logging, crashing };
std::string_view to_string(Symptom symptom);

struct Experiment {
  enum class Result : unsigned char {
    running,
    cause,         // The trouble has followed the suspect.
    not_cause,     // The trouble has gone on without it.
    recovered,     // The trouble has ended, but that may be chance. It is proof the second time.
    inconclusive,  // The instances have shown too little, or the experiment was interrupted.
  };
  static constexpr std::size_t kMaxGroupSize = 20;

  ChangeNumber suspect = 0;  // The change that has the experiment, or a later one that was published at once.
  Symptom symptom = Symptom::failing;
  std::vector<std::string> withheld{};  // The instances that get the configs without the edits of the suspect.
  std::vector<std::string> kept{};      // Instances with the same trouble, which keep the suspect.
  Timestamp started_at{}, ended_at{};
  // The state sets it at the start. It is the content ID of configs that are merged for the withheld instances.
  Revision start_revision = 0;
  double troubled_share = 0, usual_share = 0;  // Of the work that shows the symptom, from 0 to 1.
  Result result = Result::running;
  std::uint32_t recovery_count = 0;  // How many experiments with this suspect have ended as `recovered`.
  std::uint32_t count = 0;           // How many the change has had, including this one.
  bool operator==(const Experiment&) const = default;
};
std::string_view to_string(Experiment::Result result);

// The stored form. Parsing throws if the data is corrupt.
boost::json::value to_stored_json(const Experiment& experiment);
Experiment parse_stored_experiment(const boost::json::value& stored);

// Returns one sentence that says what was tried, and what came of it.
LocalizedMessage describe_experiment(const Experiment& experiment);
// Returns the first few names, and the number of the others among `count`.
MessageArg describe_instances(const std::vector<std::string>& names, std::uint64_t count);

}  // namespace cc
