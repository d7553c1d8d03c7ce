#include "server/node/settings/security_warnings.h"

#include "server/node/settings/errors.h"
#include "server/node/settings/network_protection.h"
#include "server/node/settings/secret_strength.h"
#include "server/node/settings/settings.h"

namespace cc::node {

std::vector<MessageArg> collect_security_warnings(const Settings& settings) {
  std::vector<MessageArg> warnings;
  if (has_unverified_observers(settings)) warnings.emplace_back(errors::WarningObserversWithoutCertificates{});
  if (settings.security.anonymous_read && !is_loopback_host(settings.server.host)) {
    warnings.emplace_back(errors::WarningAnonymousRead{});
  }
  if (settings.ldap.plain_text && settings.ldap.servers.contains("ldap://"))
    warnings.emplace_back(errors::WarningLdapPlainText{});
  if (!settings.sso.required_acr.empty() || !settings.sso.required_amr.empty()) {
    if (settings.security.local_passwords) warnings.emplace_back(errors::WarningPasswordsAvoidSecondFactor{});
    if (!settings.ldap.servers.empty()) warnings.emplace_back(errors::WarningLdapAvoidsSecondFactor{});
  }
  for (const MessageArg& weak : collect_weak_secret_warnings(settings))
    warnings.push_back(weak);
  return warnings;
}

}  // namespace cc::node
