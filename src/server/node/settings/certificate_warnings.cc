#include "server/node/settings/certificate_warnings.h"

#include <algorithm>

#include "base/system/local_addresses.h"
#include "base/text/text.h"
#include "net/http/server.h"
#include "server/node/settings/errors.h"
#include "server/node/settings/settings.h"

namespace cc::node {
namespace {

constexpr std::string_view kOfServer = "server.tls.certificate_file", kOfNodes = "raft.tls.certificate_file";
constexpr std::size_t kMaxLookups = 5;  // maximum number of DNS lookups

// The host names and addresses by which clients may reach a node that listens on `host`. Without localhost if it
// listens for other machines.
std::vector<std::string> hosts_of_clients(const std::string& host) {
  const LocalAddresses own = local_addresses();
  const bool everywhere = host == "0.0.0.0" || host == "::";
  std::vector<std::string> all{host, local_host_name()};
  if (everywhere) all.insert(all.end(), own.others.begin(), own.others.end());
  const std::vector<std::string> addresses = everywhere ? own.others : resolve_host(host);
  if (host == "localhost" || std::ranges::find_first_of(addresses, own.loopback) != addresses.end()) {
    all.insert(all.end(), own.loopback.begin(), own.loopback.end());
    all.emplace_back("localhost");
  }
  return all;
}

// Whether one of the names is a DNS alias of one of the hosts. A wildcard such as "*.example.com" matches if it
// covers a host.
bool leads_to(const std::vector<std::string>& names, const std::vector<std::string>& hosts) {
  std::size_t lookups = 0;
  return std::ranges::any_of(names, [&](const std::string& name) {
    if (name.starts_with("*.")) return true;
    if (++lookups > kMaxLookups) return false;
    const auto addresses = resolve_host(name);
    return std::ranges::find_first_of(addresses, hosts) != addresses.end();
  });
}

}  // namespace

std::optional<Phrase> warning_of(const Certificate& certificate, Wall now) {
  constexpr std::chrono::days kTimeToRenew{14};  // the same as in the alert ConfigCenterCertificateExpiring
  const std::optional<Wall> from = certificate.facts.from, until = certificate.facts.until;
  if (from && *from > now) {
    return errors::WarningCertificateNotYetValid{
        .setting = certificate.setting, .file = certificate.file, .time = format_time(*from), .now = format_time(now)};
  }
  if (!until || *until > now + kTimeToRenew) return std::nullopt;
  if (*until <= now) {
    return errors::WarningCertificateExpired{
        .setting = certificate.setting, .file = certificate.file, .time = format_time(*until)};
  }
  return errors::WarningCertificateExpires{
      .setting = certificate.setting, .file = certificate.file, .time = format_time(*until)};
}

std::optional<Phrase> warning_of_names(const Settings& settings, const std::vector<Certificate>& all) {
  const auto certificate = std::ranges::find(all, kOfServer, &Certificate::setting);
  if (certificate == all.end()) return std::nullopt;
  const std::vector<std::string> hosts = hosts_of_clients(settings.server.host);
  const CertificateInfo& facts = certificate->facts;
  if (std::ranges::any_of(hosts, [&](const std::string& host) { return facts.is_for(host); })) return std::nullopt;
  if (leads_to(facts.names, hosts)) return std::nullopt;
  const ErrorValue names =
      facts.names.empty() ? ErrorValue(errors::WarningCertificateNoName{}) : ErrorValue(facts.names);
  return errors::WarningCertificateOtherNames{
      .setting = kOfServer, .file = certificate->file, .names = names, .hosts = hosts};
}

std::vector<Certificate> certificates_of(const Settings& settings) {
  std::vector<Certificate> all;
  const auto add = [&](std::string_view setting, const std::string& file, const std::string& key) {
    if (file.empty()) return;
    if (const auto loaded = http::TlsContext::load(file, key))
      all.push_back({.setting = setting, .file = file, .facts = (*loaded)->facts()});
  };
  add(kOfServer, settings.server.tls_certificate_file, settings.server.tls_key_file);
  add(kOfNodes, settings.raft.tls_certificate_file, settings.raft.tls_key_file);
  return all;
}

}  // namespace cc::node
