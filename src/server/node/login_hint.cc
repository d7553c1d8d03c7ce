#include "server/node/login_hint.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/system/host_port.h"
#include "base/system/local_addresses.h"

namespace cc::node {
namespace {

// With TLS, clients accept only a host that the certificate names.
std::string host_to_connect(const Settings& settings, const CertificateInfo* certificate) {
  const std::string& listens = settings.server.host;
  const bool everywhere = listens == "0.0.0.0" || listens == "::";
  std::vector<std::string> hosts{everywhere ? "127.0.0.1" : listens};
  if (certificate == nullptr) return hosts.front();
  if (everywhere || listens == "127.0.0.1" || listens == "::1") hosts.emplace_back("localhost");
  if (everywhere) {
    hosts.push_back(local_host_name());
    if (const auto for_nodes = parse_host_and_port(settings.raft.address)) hosts.push_back(for_nodes->host);
  }
  hosts.insert(hosts.end(), certificate->names.begin(), certificate->names.end());
  const auto named = std::ranges::find_if(
      hosts, [&](const std::string& host) { return !host.contains('*') && certificate->is_for(host); });
  return named != hosts.end() ? *named : hosts.front();
}

}  // namespace

LoginHint login_hint(const Settings& settings, std::uint16_t port, const CertificateInfo* certificate) {
  const std::string url = fmt::format("{}://{}", certificate == nullptr ? "http" : "https",
                                      host_and_port(host_to_connect(settings, certificate), port));
  std::string options = "--server " + url;
  if (certificate != nullptr) {
    // The node does not know the file of its CA. A client can trust the certificate itself.
    options +=
        " --ca-file " + std::filesystem::absolute(settings.server.tls_certificate_file).lexically_normal().string();
    if (!settings.server.tls_client_ca_file.empty())
      options += " --cert-file YOUR-CERTIFICATE --cert-key-file YOUR-KEY";
  }
  return {.url = url, .options = options};
}

}  // namespace cc::node
