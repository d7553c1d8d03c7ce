#include "store/state/outcome_error.h"

#include <boost/json.hpp>

#include "base/error_json.h"
#include "base/errors.h"
#include "store/proto/command.pb.h"

namespace cc::state {

log::Outcome error_to_outcome(const Error& error) {
  const Error named = error.reason.empty() ? errors::Other{.text = error.message} : error;
  log::Outcome outcome;
  outcome.set_code(1 + static_cast<int>(error.code));
  outcome.set_details(error.details_json);
  outcome.set_reason(std::string(named.reason));
  outcome.set_values(boost::json::serialize(named.values));
  return outcome;
}

Error outcome_to_error(const log::Outcome& outcome) {
  Error error = error_from_fields(static_cast<Code>(outcome.code() - 1), outcome.reason(),
                                  parse_json_object_or_empty(outcome.values()));
  error.details_json = outcome.details();
  error.is_idempotent_replay = outcome.is_duplicate();
  return error;
}

void strip_unreplicated_fields(log::Outcome& outcome) {
  outcome.clear_reason();
  outcome.clear_values();
}

bool is_missing_approvals_error(const Error& error) {
  return parse_error_details(error)["rule"] == "approvals";
}

}  // namespace cc::state
