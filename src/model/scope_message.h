#pragma once

#include <vector>

#include "model/errors.h"
#include "model/roles.h"

namespace cc {

// Returns a translatable equivalent of AccessScope::to_string(), for use in errors.
inline MessageArg localize_scope(const AccessScope& scope) {
  std::vector<LocalizedMessage> parts;
  if (!scope.environment.empty()) parts.push_back(errors::NamedEnvironment{.name = scope.environment});
  if (!scope.application.empty()) parts.push_back(errors::NamedApplication{.name = scope.application});
  if (!scope.team.empty()) parts.push_back(errors::NamedTeam{.name = scope.team});
  if (parts.empty()) return errors::ScopeEverywhere{};
  return parts;
}

}  // namespace cc
