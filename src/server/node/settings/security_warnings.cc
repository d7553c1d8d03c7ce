#include "server/node/settings/security_warnings.h"

#include <boost/asio/ip/address.hpp>

#include "server/node/settings/errors.h"
#include "server/node/settings/secret_strength.h"
#include "server/node/settings/settings.h"

namespace cc::node {
namespace {

bool is_loopback(const std::string& host) {
  boost::system::error_code parse_error;
  const auto address = boost::asio::ip::make_address(host, parse_error);
  return parse_error ? host == "localhost" : address.is_loopback();
}

}  // namespace

std::vector<MessageArg> collect_security_warnings(const Settings& settings) {
  std::vector<MessageArg> warnings;
  const auto& server = settings.server;
  if (settings.is_production() && server.tls_certificate_file.empty() && !server.tls_ends_at_proxy &&
      !is_loopback(server.host)) {
    warnings.emplace_back(errors::WarningPlainHttp{});
  }
  if (settings.security.anonymous_read && !is_loopback(server.host)) {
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
