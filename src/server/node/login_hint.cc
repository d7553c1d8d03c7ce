#include "server/node/login_hint.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/system/host_port.h"
#include "base/system/local_addresses.h"

namespace cc::node {
namespace {

// With TLS, clients accept only a host that the certificate names.
std::string choose_client_host(const Settings& settings, const CertificateInfo* certificate) {
  const std::string& listen_host = settings.server.host;
  const bool is_wildcard = listen_host == "0.0.0.0" || listen_host == "::";
  std::vector<std::string> hosts{is_wildcard ? "127.0.0.1" : listen_host};
  if (certificate == nullptr) return hosts.front();
  if (is_wildcard || listen_host == "127.0.0.1" || listen_host == "::1") hosts.emplace_back("localhost");
  if (is_wildcard) {
    hosts.push_back(local_host_name());
    if (const auto raft_endpoint = parse_host_and_port(settings.raft.address)) hosts.push_back(raft_endpoint->host);
  }
  hosts.insert(hosts.end(), certificate->alt_names.begin(), certificate->alt_names.end());
  const auto match = std::ranges::find_if(
      hosts, [&](const std::string& host) { return !host.contains('*') && certificate->matches_host(host); });
  return match != hosts.end() ? *match : hosts.front();
}

}  // namespace

CliLoginHint make_cli_login_hint(const Settings& settings, std::uint16_t port, const CertificateInfo* certificate) {
  const std::string url = fmt::format("{}://{}", certificate == nullptr ? "http" : "https",
                                      format_host_and_port(choose_client_host(settings, certificate), port));
  std::string cli_flags = "--server " + url;
  if (certificate != nullptr) {
    // The node does not know the file of its CA. A client can trust the certificate itself.
    cli_flags +=
        " --ca-file " + std::filesystem::absolute(settings.server.tls_certificate_file).lexically_normal().string();
    if (!settings.server.tls_client_ca_file.empty())
      cli_flags += " --cert-file YOUR-CERTIFICATE --cert-key-file YOUR-KEY";
  }
  return {.url = url, .cli_flags = cli_flags};
}

}  // namespace cc::node
