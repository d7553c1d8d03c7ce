#include "server/node/settings/environment_variables.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "base/text/text.h"
#include "server/node/settings/errors.h"
#include "server/node/settings/settings.h"

namespace cc::node {
namespace {

constexpr std::string_view kPrefix = "CONFIG_CENTER_";

// Variables of the product that are not settings: for the first start, clients, programs of `watch --exec`, the
// compose file, and the tests.
constexpr std::array<std::string_view, 18> kNonSettingVariables = {
    "ADMIN_PASSWORD", "SERVER",  "TOKEN", "TOKEN_FILE", "CA_FILE", "CERT_FILE", "CERT_KEY_FILE", "CONFIG",   "RELEASE",
    "REVISION",       "DELETED", "FILE",  "IMAGE",      "BINARY",  "SANITIZER", "DISK_FAULTS",   "INSTANCE", "LABELS"};
constexpr std::string_view kTestVariablePrefix = "TEST_";

std::vector<std::string> setting_variable_names() {
  std::vector<std::string> names;
  for (const SettingDescriptor& setting : all_settings()) {
    for (const std::string& variable : setting.environment_variables()) {
      names.push_back(variable);
      if (setting.is_secret) names.push_back(variable + "_FILE");
    }
  }
  names.emplace_back(InitialAdminPassword::kFileEnvVariable);
  return names;
}

}  // namespace

std::vector<std::string> list_environment_variables() {
  std::vector<std::string> variables;
  for (char** entry = environ; *entry != nullptr; ++entry)
    variables.emplace_back(*entry);
  return variables;
}

bool is_kubernetes_service_variable(std::string_view variable, std::string_view value) {
  return variable.ends_with("SERVICE_HOST") || variable.contains("SERVICE_PORT") || variable.contains("_TCP") ||
         variable.contains("_UDP") || variable.contains("_SCTP") ||
         (variable.ends_with("_PORT") &&
          (value.starts_with("tcp://") || value.starts_with("udp://") || value.starts_with("sctp://")));
}

Result<> validate_environment_variables(const std::vector<std::string>& environment) {
  const std::vector<std::string> settings = setting_variable_names();
  for (const std::string_view entry : environment) {
    const std::string_view variable = entry.substr(0, entry.find('='));
    if (!variable.starts_with(kPrefix) || std::ranges::find(settings, variable) != settings.end()) continue;
    const std::string_view name = variable.substr(kPrefix.size());
    const std::string_view value = entry.substr(std::min(entry.size(), variable.size() + 1));
    if (std::ranges::find(kNonSettingVariables, name) != kNonSettingVariables.end() ||
        name.starts_with(kTestVariablePrefix) || is_kubernetes_service_variable(variable, value))
      continue;
    const std::string_view suggestion = find_closest_match(variable, {settings.begin(), settings.end()});
    return suggestion.empty() ? fail(errors::SettingVariableUnknown{.variable = variable})
                              : fail(errors::SettingVariableMisspelled{.variable = variable, .near = suggestion});
  }
  return {};
}

}  // namespace cc::node
