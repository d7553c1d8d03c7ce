#include "model/audit_filter.h"

#include <algorithm>

#include "model/types.h"

namespace cc {

std::string AuditFilter::target_begins() const {
  constexpr auto kBeforeName = 3;  // number of slashes before the name in a key
  const bool complete = target.empty() || target.ends_with('/') || std::ranges::count(target, '/') >= kBeforeName;
  return complete ? target : target + "/";
}

AuditFilter::Place AuditFilter::application_place() const {
  const std::string begins = target_begins();
  if (std::ranges::count(begins, '/') != 2) return {};
  const KeyParts parts = parts_of(begins);
  if (parts.environment.empty() || parts.application.empty()) return {};
  return {.environment = std::string(parts.environment), .application = std::string(parts.application)};
}

}  // namespace cc
