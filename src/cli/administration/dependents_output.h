// Formats the resources that are affected when a user or access key loses its access.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/session.h"
#include "contract/identity/dependent_resource.h"

namespace cc::cli {

// Whether a change was made, or is only shown by a dry run or before a confirmation.
enum class ChangePhase { applied, planned };

// Returns "" if there are no dependents.
std::string render_dependents_table(const std::vector<contract::DependentResource>& dependents,
                                    ChangePhase phase = ChangePhase::applied);
// Returns the table, followed by advice on handling the dependents of a user or access key.
std::string format_dependents(const std::vector<contract::DependentResource>& dependents,
                              ChangePhase phase = ChangePhase::applied);

// As Session::print_dry_run(), with the dependents that the change would have.
Result<> print_dry_run_with_dependents(Session& session, std::string_view dry_run_message,
                                       const std::vector<contract::DependentResource>& dependents);

// As Session::validate_and_print_dry_run(), for an operation whose dry run returns the dependents.
template <class Request, class Response>
Result<> preview_with_dependents(Session& session, const contract::Operation<Request, Response>& operation,
                                 const std::type_identity_t<Request>& request, std::string_view dry_run_message) {
  TRY(const auto preview, session.preview(operation, request));
  return print_dry_run_with_dependents(session, dry_run_message, preview.dependents);
}

}  // namespace cc::cli
