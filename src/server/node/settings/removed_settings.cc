#include "server/node/settings/removed_settings.h"

#include "server/node/settings/errors.h"
#include "server/node/settings/settings.h"

namespace cc::node {

std::optional<Error> find_removed_setting_error(std::string_view name) {
  const auto is_named = [&](std::string_view removed) {
    SettingDescriptor setting;
    setting.name = removed;
    return name == removed || name == setting.environment_variables().back();
  };
  if (is_named("sso.grants")) return Error(errors::SsoGrantsRemoved{});
  if (is_named("maintenance.keep")) return Error(errors::MaintenanceKeepRemoved{});
  for (const std::string_view removed : {"sso.url", "notifications.console_url"})
    if (is_named(removed)) return Error(errors::UrlSettingRemoved{.name = removed});
  for (const std::string_view removed : {"protocols.nacos_groups", "protocols.nacos_data_ids"})
    if (is_named(removed)) return Error(errors::MappingSettingRemoved{.name = removed});
  return std::nullopt;
}

}  // namespace cc::node
