#include "store/state/refusal.h"

#include <boost/json.hpp>

#include "base/error_json.h"
#include "base/errors.h"
#include "store/proto/command.pb.h"

namespace cc::state {

log::Outcome refused_outcome(const Error& error) {
  const Error named = error.reason.empty() ? errors::Other{.text = error.message} : error;
  log::Outcome outcome;
  outcome.set_code(1 + static_cast<int>(error.code));
  outcome.set_details(error.details);
  outcome.set_reason(std::string(named.reason));
  outcome.set_values(boost::json::serialize(named.values));
  return outcome;
}

Error refusal_of(const log::Outcome& outcome) {
  Error error = restore_error(static_cast<Code>(outcome.code() - 1), outcome.reason(), object_in(outcome.values()));
  error.details = outcome.details();
  error.repeated = outcome.repeated_request();
  return error;
}

void keep_only_replicated(log::Outcome& outcome) {
  outcome.clear_reason();
  outcome.clear_values();
}

bool lacks_approvals(const Error& refusal) {
  return details_of(refusal)["rule"] == "approvals";
}

}  // namespace cc::state
