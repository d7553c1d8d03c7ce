#include "store/state/commands/grant_change.h"

#include "store/state/apply/apply_context.h"
#include "store/state/apply/json_text.h"

namespace cc::state {

void scope_to_proto(const Scope& scope, log::Scope& out) {
  out.set_environment(scope.environment);
  out.set_application(scope.application);
  out.set_team(scope.team);
}

Scope scope_from_proto(const log::Scope& scope) {
  return {.environment = scope.environment(), .application = scope.application(), .team = scope.team()};
}

std::string grant_to_audit_json(const Grant& grant) {
  boost::json::object object{{"role", to_string(grant.role)},
                             {"environment", grant.scope.environment},
                             {"application", grant.scope.application}};
  if (!grant.scope.team.empty()) object["team"] = grant.scope.team;
  return to_json_string(object);
}

Result<> require_scope_exists(ApplyContext& context, const Scope& scope) {
  if (!scope.environment.empty()) TRYV(require_environment(context, scope.environment));
  if (!scope.team.empty()) TRYV(require_team(context, scope.team));
  return {};
}

}  // namespace cc::state
