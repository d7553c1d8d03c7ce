#include "store/state/commands/grant_change.h"

#include "store/state/apply/apply_context.h"
#include "store/state/apply/audit_values.h"
#include "store/state/apply/json_text.h"

namespace cc::state {

void scope_to_proto(const AccessScope& scope, log::Scope& out) {
  out.set_environment(scope.environment);
  out.set_application(scope.application);
  out.set_team(scope.team);
}

AccessScope scope_from_proto(const log::Scope& scope) {
  return {.environment = scope.environment(), .application = scope.application(), .team = scope.team()};
}

std::string grant_to_audit_json(const Grant& grant) {
  return to_json_string(to_audit_object(to_audit_values(grant), 0));
}

Result<> check_scope_exists(ApplyContext& context, const AccessScope& scope) {
  if (!scope.environment.empty()) TRYV(check_environment_exists(context, scope.environment));
  if (!scope.team.empty()) TRYV(check_team_exists(context, scope.team));
  return check_application_name(context, scope.environment, scope.application);
}

}  // namespace cc::state
