#include "server/ldap/options.h"

#include <string_view>

namespace cc::ldap {

Options apply_defaults(Options options) {
  const auto set_default = [&](std::string& value, std::string_view ad_default, std::string_view openldap_default) {
    if (value.empty()) value = options.active_directory ? ad_default : openldap_default;
  };
  set_default(options.user_filter, "(&(objectCategory=person)(objectClass=user))",
              "(|(objectClass=person)(objectClass=posixAccount))");
  set_default(options.name_attribute, "sAMAccountName", "uid");
  set_default(options.id_attribute, "objectGUID", "entryUUID");
  set_default(options.display_name_attribute, "displayName", "cn");
  set_default(options.group_base, options.base_dn, options.base_dn);
  set_default(options.group_filter, "", "(|(member={dn})(uniqueMember={dn})(memberUid={name}))");
  return options;
}

}  // namespace cc::ldap
