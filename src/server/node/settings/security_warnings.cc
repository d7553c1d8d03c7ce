#include "server/node/settings/security_warnings.h"

#include <boost/asio/ip/address.hpp>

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

std::vector<std::string> security_warnings(const Settings& settings) {
  std::vector<std::string> all;
  const auto& server = settings.server;
  if (settings.production() && server.tls_certificate_file.empty() && !server.tls_ends_at_proxy &&
      !is_loopback(server.host)) {
    all.emplace_back(
        "other machines reach this node by plain HTTP: passwords, tokens and configs can be read on the network; set "
        "server.tls.certificate_file and server.tls.key_file, or server.tls.ends_at_proxy: true if a proxy terminates "
        "TLS");
  }
  if (settings.security.anonymous_read && !is_loopback(server.host)) {
    all.emplace_back(
        "security.anonymous_read is on, and other machines reach this node: without a login they can read all configs "
        "that are not secret; create access keys for programs, and turn it off");
  }
  for (const std::string& weak : guessable_secrets(settings))
    all.push_back(weak);
  return all;
}

}  // namespace cc::node
