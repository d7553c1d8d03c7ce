// Grants in commands and audit records.
#pragma once

#include <string>

#include "model/roles.h"

namespace cc::log {
class Scope;
}

namespace cc::state {

class ApplyContext;

void scope_to_proto(const AccessScope& scope, log::Scope& out);
AccessScope scope_from_proto(const log::Scope& scope);

std::string grant_to_audit_json(const Grant& grant);

// Fails with not_found unless the scope's environment and team exist. For its application, see
// check_application_name().
Result<> check_scope_exists(ApplyContext& context, const AccessScope& scope);

}  // namespace cc::state
