#include "server/service/authorization.h"

#include <utility>

#include "server/service/cluster/audit_writer.h"

namespace cc::service {

Result<> authorize(Context& context, const Call& call, Permission permission, AuditAction action,
                   std::string_view target, std::string_view environment, std::string_view application) {
  identity::narrow_to_keys_that_allow(call.caller, permission, environment, application);
  auto allowed = call.caller->require(permission, environment, application);
  if (allowed) return allowed;
  record_audit(context, call, call.caller->name, action, target, &allowed.error());
  return allowed;
}

Result<> authorize(Context& context, const Call& call, Permission permission, AuditAction action,
                   const ConfigKey& key) {
  identity::narrow_to_keys_that_allow(call.caller, permission, key.environment, key.application);
  if (call.caller->may(permission, key.environment, key.application)) return {};
  return authorize(context, call, permission, action, key.to_string(), key.environment, key.application);
}

Result<> authorize_somewhere(Context& context, const Call& call, Permission permission, AuditAction action,
                             std::string_view environment, std::string_view application) {
  if (call.caller->may_somewhere(permission, environment, application)) return {};
  return authorize(context, call, permission, action, environment, environment, application);
}

Result<> hide_refusal(const Result<>& allowed, Error missing) {
  if (allowed) return {};
  return fail(std::move(missing));
}

}  // namespace cc::service
