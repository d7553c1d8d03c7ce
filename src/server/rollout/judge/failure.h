// What the instances show against a change. The observers make these, and the judge ranks them.
#pragma once

#include <array>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "model/changes/change.h"
#include "server/service/instances/reported_text.h"

namespace cc::rollout {

constexpr Stop::Kind to_stop_kind(Symptom symptom) {
  using enum Stop::Kind;
  return std::array{failing, slow, unhealthy, idle, declining, logging, restarting}.at(std::to_underlying(symptom));
}

struct Failure {
  // How well the change is known to be the cause, the least first.
  enum class Proof : unsigned char {
    one_instance,  // Its host may be bad.
    coincidence,   // Several instances are in trouble, but so they might be without the change.
    comparison,    // Controls are not in trouble, or the crashes follow the content.
    refusal,
  };

  // Has the kind and the instances. It is inconclusive if it comes from anonymous callers, or if it is about a shared
  // config and does not come from the access keys of two teams. An application without a team counts as one.
  Stop stop{};
  Symptom symptom = Symptom::crashing;
  Proof proof = Proof::comparison;
  std::vector<std::string> troubled{};  // The names of those that an experiment can use, the worst first.
  std::string witness{};                // ClientInstance::program_key() of the first instance
  service::ReportedTextPtr report{};    // What that instance has said about its refusal. May be null.
  bool has_own_key = false;             // Its instances have the application's own access key.
  bool is_ambiguous = false;            // See Stop::Withheld::ambiguous. Only for a content that is published.
  bool has_controls = false;            // Some instances work without the change.
  bool is_universal = false;            // All of the application's own instances refuse the change or crash.
  // For Proof::one_instance: no second instance is going to tell more.
  bool is_settled = false;
};

// Why the next step must wait.
struct StepBlocker {
  // How long it may take before the change is paused.
  enum class Patience : unsigned char {
    none,    // Nothing suggests that it will end.
    some,    // Somebody is known to work on it.
    outage,  // It depends on something else, such as the end of an outage.
  };
  Error cause;
  Patience patience = Patience::none;
};

}  // namespace cc::rollout
