#include "server/service/changes/emergency.h"

#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/changes/errors.h"
#include "server/service/checks/content_check.h"

namespace cc::service {
namespace {

using Scopes = std::set<std::pair<std::string, std::string>>;  // Environments and applications.

// Returns where the command changes what instances read.
Scopes changed_scopes(const log::Command& command) {
  Scopes scopes;
  const auto add = [&](const auto& scope) { scopes.emplace(scope.environment(), scope.application()); };
  for (const log::PublishConfigs* publishing : {&command.publish_configs(), &command.delete_application().configs()}) {
    for (const log::PublishConfigs::Item& item : publishing->configs())
      add(item.address());
  }
  if (command.has_delete_config()) add(command.delete_config().address());
  if (command.has_put_cluster()) add(command.put_cluster());
  if (command.has_delete_cluster()) add(command.delete_cluster());
  if (command.has_put_mapping() || command.has_delete_mapping()) scopes.emplace("", "");  // Anywhere.
  return scopes;
}

Result<> mark_emergency_in(ServiceContext& services, const RequestContext& ctx, const Scopes& scopes,
                           log::Command& command) {
  if (scopes.empty() || ctx.emergency_reason.empty()) return {};
  if (trim(ctx.emergency_reason).empty()) return fail(errors::EmergencyReasonMissing{});
  TRYV(validate_text_field(services.limits, ctx.emergency_reason, "reason of the emergency"));
  for (const auto& [environment, application] : scopes) {
    TRYV(authorize(services, ctx, Permission::emergency, AuditAction::config_emergency,
                   fmt::format("{}/{}", environment, application), environment, application));
  }
  command.set_emergency_reason(ctx.emergency_reason);
  return {};
}

}  // namespace

Result<> mark_emergency(ServiceContext& services, const RequestContext& ctx, log::Command& command) {
  return mark_emergency_in(services, ctx, changed_scopes(command), command);
}

Result<> mark_emergency(ServiceContext& services, const RequestContext& ctx, const Change& change,
                        log::Command& command) {
  return mark_emergency_in(services, ctx, {{change.environment, change.application}}, command);
}

}  // namespace cc::service
