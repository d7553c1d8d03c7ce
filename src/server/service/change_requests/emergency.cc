#include "server/service/change_requests/emergency.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/change_requests/errors.h"
#include "server/service/checks/content_check.h"
#include "server/service/propose.h"

namespace cc::service {
namespace {

std::vector<const log::ConfigAddress*> publish_addresses(const log::PublishConfigs& payload) {
  std::vector<const log::ConfigAddress*> addresses;
  for (const auto& item : payload.configs())
    addresses.push_back(&item.address());
  return addresses;
}

// The config of a gray release, and the others whose gray releases change together with it.
std::vector<const log::ConfigAddress*> gray_group_addresses(const auto& gray) {
  std::vector<const log::ConfigAddress*> addresses{&gray.address()};
  for (const log::ConfigAddress& other : gray.linked_configs())
    addresses.push_back(&other);
  return addresses;
}

// The published configs that the command changes; empty if it changes none.
std::vector<const log::ConfigAddress*> changed_addresses(const log::Command& command) {
  switch (command.operation_case()) {
    case log::Command::kPublishConfigs:
      return publish_addresses(command.publish_configs());
    case log::Command::kPublishChangeRequest:
      return publish_addresses(command.publish_change_request().configs());
    case log::Command::kDeleteApplication:
      return publish_addresses(command.delete_application().configs());
    case log::Command::kDeleteConfig:
      return {&command.delete_config().address()};
    case log::Command::kRollBackConfig:
      return {&command.roll_back_config().address()};
    case log::Command::kPutGrayRelease:
      return gray_group_addresses(command.put_gray_release());
    case log::Command::kEndGrayRelease:
      if (!command.end_gray_release().promote()) return {&command.end_gray_release().address()};
      return gray_group_addresses(command.end_gray_release());
    default:
      return {};
  }
}

// The environments and applications in which the command changes what instances read.
std::set<std::pair<std::string, std::string>> changed_scopes(const log::Command& command) {
  std::set<std::pair<std::string, std::string>> scopes;
  const auto add = [&](const auto& scope) { scopes.emplace(scope.environment(), scope.application()); };
  for (const log::ConfigAddress* key : changed_addresses(command))
    add(*key);
  if (command.has_put_cluster()) add(command.put_cluster());
  if (command.has_delete_cluster()) add(command.delete_cluster());
  if (command.has_put_mapping() || command.has_delete_mapping()) scopes.emplace("", "");  // anywhere
  return scopes;
}

}  // namespace

Result<> mark_emergency(ServiceContext& services, const RequestContext& ctx, log::Command& command) {
  const auto scopes = changed_scopes(command);
  // A change request that is closed, or has other contents than the user has seen, has no configs here. The log refuses
  // it, or recognises a repeated request, which includes the reason.
  if (scopes.empty() && !command.has_publish_change_request()) return {};
  if (trim(ctx.emergency_reason).empty()) return fail(errors::EmergencyReasonMissing{});
  TRYV(validate_text_field(services.limits, ctx.emergency_reason, "reason of the emergency"));
  for (const auto& [environment, application] : scopes) {
    TRYV(authorize(services, ctx, Permission::emergency, AuditAction::config_emergency,
                   fmt::format("{}/{}", environment, application), environment, application));
  }
  command.set_emergency_reason(ctx.emergency_reason);
  return {};
}

}  // namespace cc::service
