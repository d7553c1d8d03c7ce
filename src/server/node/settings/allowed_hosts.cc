#include "server/node/settings/allowed_hosts.h"

#include <algorithm>

#include "base/system/host_port.h"
#include "base/system/local_addresses.h"
#include "net/http/client/url.h"
#include "server/identity/allowed_hosts.h"
#include "server/node/settings/certificate_warnings.h"
#include "server/node/settings/peers.h"
#include "server/node/settings/settings.h"

namespace cc::node {

std::vector<std::string> collect_allowed_hosts(const Settings& settings) {
  auto names = identity::parse_allowed_hosts(settings.security.anonymous_hosts).value_or(std::vector<std::string>());
  names.push_back(local_host_name());
  const auto add_host = [&](const std::string& address) {
    if (auto host = parse_host_and_port(address)) names.push_back(std::move(host->host));
  };
  add_host(settings.raft.address);
  const auto peers = parse_peers(settings.raft.peers, settings.raft.node_id);
  if (peers) std::ranges::for_each(*peers, add_host, &consensus::Peer::address);
  if (const auto url = http::parse_server_url(settings.server.url)) names.push_back(url->host);
  for (const ConfiguredCertificate& certificate : load_certificates(settings)) {
    if (!certificate.setting_name.starts_with("server.tls")) continue;
    for (const std::string& name : certificate.info.alt_names)
      names.push_back(name.starts_with("*.") ? name.substr(1) : name);
  }
  return names;
}

}  // namespace cc::node
