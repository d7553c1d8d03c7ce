#include "server/node/settings/certificate_warnings.h"

#include <algorithm>

#include "base/system/local_addresses.h"
#include "base/text/text.h"
#include "net/http/server.h"
#include "server/node/settings/errors.h"
#include "server/node/settings/settings.h"

namespace cc::node {
namespace {

constexpr std::string_view kServerCertificateSetting = "server.tls.certificate_file",
                           kRaftCertificateSetting = "raft.tls.certificate_file";
constexpr std::size_t kMaxLookups = 5;  // maximum number of DNS lookups

// The host names and addresses by which clients may reach a node that listens on `host`. Without localhost if it
// listens for other machines.
std::vector<std::string> client_facing_hosts(const std::string& host) {
  const LocalIpAddresses local = list_local_ip_addresses();
  const bool is_wildcard = host == "0.0.0.0" || host == "::";
  std::vector<std::string> hosts{host, local_host_name()};
  if (is_wildcard) hosts.insert(hosts.end(), local.non_loopback.begin(), local.non_loopback.end());
  const std::vector<std::string> addresses = is_wildcard ? local.non_loopback : resolve_host(host);
  if (host == "localhost" || std::ranges::find_first_of(addresses, local.loopback) != addresses.end()) {
    hosts.insert(hosts.end(), local.loopback.begin(), local.loopback.end());
    hosts.emplace_back("localhost");
  }
  return hosts;
}

// Whether one of the names is a DNS alias of one of the hosts. A wildcard such as "*.example.com" matches if it
// covers a host.
bool resolves_to_any(const std::vector<std::string>& names, const std::vector<std::string>& hosts) {
  std::size_t lookups = 0;
  return std::ranges::any_of(names, [&](const std::string& name) {
    if (name.starts_with("*.")) return true;
    if (++lookups > kMaxLookups) return false;
    const auto addresses = resolve_host(name);
    return std::ranges::find_first_of(addresses, hosts) != addresses.end();
  });
}

}  // namespace

std::optional<LocalizedMessage> certificate_expiry_warning(const ConfiguredCertificate& certificate, Timestamp now) {
  constexpr std::chrono::days kRenewalWindow{14};  // the same as in the alert ConfigCenterCertificateExpiring
  const std::optional<Timestamp> from = certificate.info.not_before, until = certificate.info.not_after;
  if (from && *from > now) {
    return errors::WarningCertificateNotYetValid{.setting = certificate.setting_name,
                                                 .file = certificate.file,
                                                 .time = format_timestamp(*from),
                                                 .now = format_timestamp(now)};
  }
  if (!until || *until > now + kRenewalWindow) return std::nullopt;
  if (*until <= now) {
    return errors::WarningCertificateExpired{
        .setting = certificate.setting_name, .file = certificate.file, .time = format_timestamp(*until)};
  }
  return errors::WarningCertificateExpires{
      .setting = certificate.setting_name, .file = certificate.file, .time = format_timestamp(*until)};
}

std::optional<LocalizedMessage> certificate_hostname_warning(const Settings& settings,
                                                             const std::vector<ConfiguredCertificate>& certificates) {
  const auto certificate =
      std::ranges::find(certificates, kServerCertificateSetting, &ConfiguredCertificate::setting_name);
  if (certificate == certificates.end()) return std::nullopt;
  const std::vector<std::string> hosts = client_facing_hosts(settings.server.host);
  const CertificateInfo& info = certificate->info;
  if (std::ranges::any_of(hosts, [&](const std::string& host) { return info.matches_host(host); })) return std::nullopt;
  if (resolves_to_any(info.alt_names, hosts)) return std::nullopt;
  const MessageArg names =
      info.alt_names.empty() ? MessageArg(errors::WarningCertificateNoName{}) : MessageArg(info.alt_names);
  return errors::WarningCertificateOtherNames{
      .setting = kServerCertificateSetting, .file = certificate->file, .names = names, .hosts = hosts};
}

std::vector<ConfiguredCertificate> load_certificates(const Settings& settings) {
  std::vector<ConfiguredCertificate> certificates;
  const auto add = [&](std::string_view setting, const std::string& file, const std::string& key) {
    if (file.empty()) return;
    if (const auto loaded = http::TlsContext::load(file, key))
      certificates.push_back({.setting_name = setting, .file = file, .info = (*loaded)->current_certificate()});
  };
  add(kServerCertificateSetting, settings.server.tls_certificate_file, settings.server.tls_key_file);
  add(kRaftCertificateSetting, settings.raft.tls_certificate_file, settings.raft.tls_key_file);
  return certificates;
}

}  // namespace cc::node
