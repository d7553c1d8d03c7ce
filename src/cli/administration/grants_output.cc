#include "cli/administration/grants_output.h"

#include <vector>

#include <fmt/format.h>

#include "cli/translated.h"

namespace cc::cli {
namespace {

std::string scope_text(const Scope& scope) {
  std::vector<std::string> parts;
  if (!scope.environment.empty()) parts.push_back(translated("environment {}", scope.environment));
  if (!scope.application.empty()) parts.push_back(translated("application {}", scope.application));
  if (!scope.department.empty()) parts.push_back(translated("department {}", scope.department));
  return list_text(parts);
}

}  // namespace

std::string grants_text(const std::vector<Grant>& grants) {
  std::vector<std::string> all;
  for (const auto& [granted, scope] : grants) {
    const std::string_view role = to_string(granted);
    all.push_back(scope == Scope{} ? translated("{} everywhere", role)
                                   : translated("{} in {}", role, scope_text(scope)));
  }
  const std::string separator = translation_of("; ");
  return fmt::format("{}", fmt::join(all, separator));
}

}  // namespace cc::cli
