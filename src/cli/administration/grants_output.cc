#include "cli/administration/grants_output.h"

#include <vector>

#include <fmt/format.h>

#include "cli/i18n.h"

namespace cc::cli {
namespace {

std::string format_grant_scope(const AccessScope& scope, const ApplicationNameFormatter& name_formatter) {
  std::vector<std::string> parts;
  if (!scope.environment.empty()) parts.push_back(tr("environment {}", scope.environment));
  if (name_formatter.is_shared(scope.application))
    parts.push_back(tr("the shared application"));
  else if (!scope.application.empty())
    parts.push_back(tr("application {}", scope.application));
  if (!scope.team.empty()) parts.push_back(tr("team {}", scope.team));
  return format_list(parts);
}

}  // namespace

std::string format_grants(const std::vector<Grant>& grants, const ApplicationNameFormatter& name_formatter) {
  std::vector<std::string> parts;
  for (const auto& [granted, scope] : grants) {
    const std::string_view role = to_string(granted);
    parts.push_back(scope == AccessScope{} ? tr("{} everywhere", role)
                                           : tr("{} in {}", role, format_grant_scope(scope, name_formatter)));
  }
  const std::string separator = translate("; ");
  return fmt::format("{}", fmt::join(parts, separator));
}

}  // namespace cc::cli
