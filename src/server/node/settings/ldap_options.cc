#include "server/node/settings/ldap_options.h"

#include <unistd.h>

#include <utility>

#include "server/ldap/errors.h"
#include "server/node/settings/errors.h"

namespace cc::node {

Result<std::optional<ldap::Options>> make_ldap_options(const Settings& settings) {
  const auto& config = settings.ldap;
  TRY(auto servers, ldap::parse_servers(config.servers));
  if (servers.empty() || (settings.is_observer() && config.bind_password.empty())) return std::nullopt;
  if (config.base.empty()) return fail(errors::LdapSettingMissing{.setting = "ldap.base"});
  if (config.bind_dn.empty()) return fail(errors::LdapSettingMissing{.setting = "ldap.bind_dn"});
  if (config.bind_password.empty()) return fail(errors::LdapSettingMissing{.setting = "ldap.bind_password"});
  if (!config.ca_file.empty() && ::access(config.ca_file.c_str(), R_OK) != 0)
    return fail(Code::invalid_argument, errors::LdapCaFileUnusable{.file = config.ca_file});
  return ldap::Options{.servers = std::move(servers),
                       .active_directory = config.preset == "active-directory",
                       .base_dn = config.base,
                       .bind_dn = config.bind_dn,
                       .bind_password = config.bind_password,
                       .ca_file = config.ca_file,
                       .allow_plaintext = config.plain_text,
                       .user_filter = config.user_filter,
                       .name_attribute = config.name_attribute,
                       .id_attribute = config.id_attribute,
                       .display_name_attribute = config.display_name_attribute,
                       .group_base = config.group_base,
                       .group_filter = config.group_filter,
                       .timeout = config.timeout};
}

}  // namespace cc::node
