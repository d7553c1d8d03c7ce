#include "server/ldap/options.h"

#include <string_view>

namespace cc::ldap {

Options with_preset(Options options) {
  const auto preset = [&](std::string& value, std::string_view of_active_directory, std::string_view of_openldap) {
    if (value.empty()) value = options.active_directory ? of_active_directory : of_openldap;
  };
  preset(options.user_filter, "(&(objectCategory=person)(objectClass=user))",
         "(|(objectClass=person)(objectClass=posixAccount))");
  preset(options.name_attribute, "sAMAccountName", "uid");
  preset(options.id_attribute, "objectGUID", "entryUUID");
  preset(options.display_name_attribute, "displayName", "cn");
  preset(options.group_base, options.base, options.base);
  preset(options.group_filter, "", "(|(member={dn})(uniqueMember={dn})(memberUid={name}))");
  return options;
}

}  // namespace cc::ldap
