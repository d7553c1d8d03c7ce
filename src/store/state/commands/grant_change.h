// Grants in commands and audit records.
#pragma once

#include <string>

#include "model/roles.h"

namespace cc::log {
class Scope;
}

namespace cc::state {

class ApplyContext;

void scope_to_proto(const Scope& scope, log::Scope& out);
Scope scope_from_proto(const log::Scope& scope);

std::string grant_to_audit_json(const Grant& grant);

// Fails with not_found unless the scope's environment and team exist. Its application may be created later.
Result<> require_scope_exists(ApplyContext& context, const Scope& scope);

}  // namespace cc::state
