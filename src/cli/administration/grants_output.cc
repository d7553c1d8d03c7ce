#include "cli/administration/grants_output.h"

#include <vector>

#include <fmt/format.h>

#include "cli/translated.h"

namespace cc::cli {
namespace {

std::string scope_text(const Scope& scope, const ApplicationNames& names) {
  std::vector<std::string> parts;
  if (!scope.environment.empty()) parts.push_back(translated("environment {}", scope.environment));
  if (names.is_shared(scope.application))
    parts.push_back(translated("the shared application"));
  else if (!scope.application.empty())
    parts.push_back(translated("application {}", scope.application));
  if (!scope.team.empty()) parts.push_back(translated("team {}", scope.team));
  return list_text(parts);
}

}  // namespace

std::string grants_text(const std::vector<Grant>& grants, const ApplicationNames& names) {
  std::vector<std::string> all;
  for (const auto& [granted, scope] : grants) {
    const std::string_view role = to_string(granted);
    all.push_back(scope == Scope{} ? translated("{} everywhere", role)
                                   : translated("{} in {}", role, scope_text(scope, names)));
  }
  const std::string separator = translation_of("; ");
  return fmt::format("{}", fmt::join(all, separator));
}

}  // namespace cc::cli
