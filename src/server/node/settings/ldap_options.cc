#include "server/node/settings/ldap_options.h"

#include <unistd.h>

#include <utility>

#include "server/ldap/errors.h"
#include "server/node/settings/errors.h"

namespace cc::node {

Result<std::optional<ldap::Options>> ldap_options(const Settings& settings) {
  const auto& given = settings.ldap;
  TRY(auto servers, ldap::parse_servers(given.servers));
  if (servers.empty() || (settings.is_observer() && given.bind_password.empty())) return std::nullopt;
  if (given.base.empty()) return fail(errors::LdapSettingMissing{.setting = "ldap.base"});
  if (given.bind_dn.empty()) return fail(errors::LdapSettingMissing{.setting = "ldap.bind_dn"});
  if (given.bind_password.empty()) return fail(errors::LdapSettingMissing{.setting = "ldap.bind_password"});
  if (!given.ca_file.empty() && ::access(given.ca_file.c_str(), R_OK) != 0)
    return fail(Code::invalid_argument, errors::LdapCaFileUnusable{.file = given.ca_file});
  return ldap::Options{.servers = std::move(servers),
                       .active_directory = given.preset == "active-directory",
                       .base = given.base,
                       .bind_dn = given.bind_dn,
                       .bind_password = given.bind_password,
                       .ca_file = given.ca_file,
                       .plain_text = given.plain_text,
                       .user_filter = given.user_filter,
                       .name_attribute = given.name_attribute,
                       .id_attribute = given.id_attribute,
                       .display_name_attribute = given.display_name_attribute,
                       .group_base = given.group_base,
                       .group_filter = given.group_filter,
                       .timeout = given.timeout};
}

}  // namespace cc::node
