#include "store/state/apply/grant_change.h"

#include "store/state/apply/apply_context.h"
#include "store/state/apply/json_text.h"

namespace cc::state {

void put_scope(const Scope& scope, log::Scope& into) {
  into.set_environment(scope.environment);
  into.set_application(scope.application);
  into.set_team(scope.team);
}

Scope scope_of_command(const log::Scope& scope) {
  return {.environment = scope.environment(), .application = scope.application(), .team = scope.team()};
}

std::string describe_grant(const Grant& grant) {
  boost::json::object object{{"role", to_string(grant.role)},
                             {"environment", grant.scope.environment},
                             {"application", grant.scope.application}};
  if (!grant.scope.team.empty()) object["team"] = grant.scope.team;
  return json_text(object);
}

Result<> require_scope(ApplyContext& context, const Scope& scope) {
  if (!scope.environment.empty()) TRYV(require_environment(context, scope.environment));
  if (!scope.team.empty()) TRYV(require_team(context, scope.team));
  return {};
}

}  // namespace cc::state
