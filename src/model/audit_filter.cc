#include "model/audit_filter.h"

#include <algorithm>

namespace cc {

std::string AuditFilter::target_begins() const {
  constexpr auto kBeforeName = 3;  // number of slashes before the name in a key
  const bool complete = target.empty() || target.ends_with('/') || std::ranges::count(target, '/') >= kBeforeName;
  return complete ? target : target + "/";
}

}  // namespace cc
