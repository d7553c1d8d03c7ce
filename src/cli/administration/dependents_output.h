// Formats what has ended with a user or an access key.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/session.h"
#include "contract/identity/dependent.h"

namespace cc::cli {

// Whether a change was made, or is only shown by a dry run or before a confirmation.
enum class Effects { done, planned };

// Empty if there are none.
std::string dependents_table(const std::vector<contract::Dependent>& all, Effects effects = Effects::done);
// The same, and what to do about those of a user or an access key.
std::string dependents_text(const std::vector<contract::Dependent>& all, Effects effects = Effects::done);

// As Session::print_dry_run(), with the dependents that the change would have.
Result<> print_dry_run_with_dependents(Session& session, std::string_view what,
                                       const std::vector<contract::Dependent>& all);

// As Session::print_checked(), for an operation whose dry run returns the dependents.
template <class Request, class Response>
Result<> print_checked_with_dependents(Session& session, const contract::Operation<Request, Response>& operation,
                                       const std::type_identity_t<Request>& request, std::string_view what) {
  http::ClientRequest dry_run = client::request_of(operation, request);
  dry_run.target += "?dry_run=true";
  TRY(const http::ClientResponse response, session.call(std::move(dry_run)));
  TRY(const auto checked, client::response_of(operation, response));
  return print_dry_run_with_dependents(session, what, checked.dependents);
}

}  // namespace cc::cli
