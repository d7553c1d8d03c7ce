#include "server/node/settings/security_warnings.h"

#include <boost/asio/ip/address.hpp>

#include "server/node/settings/errors.h"
#include "server/node/settings/secret_strength.h"
#include "server/node/settings/settings.h"

namespace cc::node {
namespace {

bool is_loopback(const std::string& host) {
  boost::system::error_code is_name;
  const auto address = boost::asio::ip::make_address(host, is_name);
  return is_name ? host == "localhost" : address.is_loopback();
}

}  // namespace

std::vector<ErrorValue> security_warnings(const Settings& settings) {
  std::vector<ErrorValue> all;
  const auto& server = settings.server;
  if (settings.production() && server.tls_certificate_file.empty() && !server.tls_ends_at_proxy &&
      !is_loopback(server.host)) {
    all.emplace_back(errors::WarningPlainHttp{});
  }
  if (settings.security.anonymous_read && !is_loopback(server.host)) {
    all.emplace_back(errors::WarningAnonymousRead{});
  }
  if (settings.ldap.plain_text && settings.ldap.servers.contains("ldap://"))
    all.emplace_back(errors::WarningLdapPlainText{});
  if (!settings.sso.required_acr.empty() || !settings.sso.required_amr.empty()) {
    if (settings.security.local_passwords) all.emplace_back(errors::WarningPasswordsAvoidSecondFactor{});
    if (!settings.ldap.servers.empty()) all.emplace_back(errors::WarningLdapAvoidsSecondFactor{});
  }
  for (const ErrorValue& weak : guessable_secrets(settings))
    all.push_back(weak);
  return all;
}

}  // namespace cc::node
