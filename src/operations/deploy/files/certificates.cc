#include "operations/deploy/files/certificates.h"

#include <fmt/format.h>

#include "operations/deploy/files/errors.h"
#include "operations/deploy/topology/node_ids.h"
#include "operations/deploy/topology/sites.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {
namespace {

using std::chrono::days;

// Longer than a year, so that a yearly deployment renews them in time. Browsers accept at most 825 days.
constexpr days kCertificateValidity{397}, kCaValidity{3650};
// A CA certificate must be valid longer than the certificates that it signs.
constexpr days kCaRenewBefore = 2 * kCertificateValidity;

Result<std::string> read_file_or_empty(const Path& file) {
  auto text = read_file(file);
  return !text && text.error().code == Code::not_found ? std::string() : text;
}

Result<CertificateAndKey> read_key_pair(const Path& directory, const std::string& name) {
  CertificateAndKey pair;
  TRY(pair.certificate_pem, read_file_or_empty(directory / (name + ".pem")));
  TRY(pair.key_pem, read_file_or_empty(directory / (name + ".key")));
  return pair;
}

// Writes the key first. A certificate without a key is created again the next time.
Result<> write_key_pair(const Path& directory, const std::string& name, const CertificateAndKey& pair) {
  TRYV(write_file(directory / (name + ".key"), pair.key_pem, 0600));
  return write_file(directory / (name + ".pem"), pair.certificate_pem, 0600);
}

Result<CertificateAndKey> ensure_ca(const Path& directory, const std::string& installation, Timestamp now) {
  TRYV(make_directories(directory, 0700));
  TRY(CertificateAndKey authority, read_key_pair(directory, "ca"));
  if (!authority.certificate_pem.empty()) {
    const auto info = parse_certificate(authority.certificate_pem);
    if (!info) return fail(Error(info.error()).with_context((directory / "ca.pem").string()));
    const bool is_self_signed = is_signed_by(authority, authority.certificate_pem);
    if (!is_self_signed || info->not_after > now + kCaRenewBefore) return authority;
  } else if (!authority.key_pem.empty()) {
    return fail(errors::AuthorityCertificateMissing{.file = (directory / "ca.key").string()});
  }
  TRY(authority,
      make_certificate_authority(fmt::format("config-center {}", installation), now, kCaValidity, authority.key_pem));
  TRYV(write_key_pair(directory, "ca", authority));
  return authority;
}

Result<CertificateAndKey> ensure_certificate(const Path& directory, const CertificateAndKey& authority,
                                             const std::string& file, const std::vector<std::string>& names,
                                             Timestamp now, std::string_view unit = "") {
  TRYV(make_directories(directory, 0700));
  TRY(CertificateAndKey pair, read_key_pair(directory, file));
  const auto info = parse_certificate(pair.certificate_pem);
  if (info && info->alt_names == names && info->not_after > now + kCertificateValidity / 3 && info->not_before <= now &&
      is_signed_by(pair, authority.certificate_pem))
    return pair;
  if (authority.key_pem.empty()) {
    return fail(errors::AuthorityKeyMissing{.name = names.front()});
  }
  TRY(pair, issue_certificate(authority, names, now, kCertificateValidity, unit));
  TRYV(write_key_pair(directory, file, pair));
  return pair;
}

// All names and addresses under which a host is reached.
std::vector<std::string> host_subject_alt_names(const Topology& topology, const Host& host) {
  std::vector<std::string> names{host.name, host.address};
  const auto& balancer = topology.load_balancer;
  const bool for_clients = is_host_listed(host.name, balancer ? balancer->hosts : topology.app.hosts);
  if (for_clients) {
    if (balancer && !balancer->virtual_address.empty()) names.push_back(balancer->virtual_ip());
    names.insert(names.end(), topology.security.tls.names.begin(), topology.security.tls.names.end());
  }
  for (const char* loopback : {"localhost", "127.0.0.1", "::1"})
    names.emplace_back(loopback);
  std::vector<std::string> unique;
  for (std::string& name : names)
    if (!is_host_listed(name, unique)) unique.push_back(std::move(name));
  return unique;
}

Result<CertificateAndKey> read_user_certificate(const TlsSpec& tls, const Path& base_dir) {
  CertificateAndKey pair;
  TRY(pair.certificate_pem, read_file(base_dir / tls.certificate_file));
  TRY(pair.key_pem, read_file(base_dir / tls.key_file));
  if (const auto info = parse_certificate(pair.certificate_pem); !info)
    return fail(Error(info.error()).with_context("security.tls.certificate_file"));
  return pair;
}

// Each certificate names only its node's raft.node_id. An observer's is marked, so other nodes never let it vote.
Result<> ensure_raft_certificates(const Path& directory, const Topology& topology, Timestamp now,
                                  Certificates& certificates) {
  TRY(const CertificateAndKey authority, ensure_ca(directory, topology.name + " Raft", now));
  certificates.raft_ca_certificate = authority.certificate_pem;
  for (const std::string& host : all_node_hosts(topology)) {
    const std::string node = std::to_string(node_id(topology, host));
    const bool is_voter = is_host_listed(host, topology.app.hosts);
    TRY(certificates.raft_by_host[host], ensure_certificate(directory / (is_voter ? "voters" : "observers"), authority,
                                                            node, {node}, now, is_voter ? "" : "observer"));
  }
  return {};
}

}  // namespace

Result<Certificates> ensure_certificates(const Path& directory, const Topology& topology, const Path& topology_dir,
                                         Timestamp now) {
  Certificates certificates;
  if (topology.security.node_certificates)
    TRYV(ensure_raft_certificates(directory / "raft", topology, now, certificates));
  if (!topology.security.tls.enabled) return certificates;
  TRY(const CertificateAndKey authority, ensure_ca(directory, topology.name, now));
  certificates.ca_certificate = authority.certificate_pem;
  for (const Host& host : topology.hosts) {
    TRY(certificates.by_host[host.name],
        ensure_certificate(directory / "hosts", authority, host.name,
                           host_subject_alt_names(effective_topology(topology, host.name), host), now));
  }
  for (const Topology& site : split_topology_by_site(topology)) {
    const TlsSpec& tls = site.security.tls;
    if (tls.certificate_file.empty()) continue;
    TRY(certificates.user_provided_by_path[tls.certificate_file], read_user_certificate(tls, topology_dir));
  }
  return certificates;
}

Result<StandaloneCertificate> ensure_standalone_certificate(const Path& directory, const std::string& installation_name,
                                                            const std::vector<std::string>& subject_alt_names,
                                                            Timestamp now) {
  TRY(const CertificateAndKey authority, ensure_ca(directory, installation_name, now));
  TRY(CertificateAndKey pair, ensure_certificate(directory, authority, "server", subject_alt_names, now));
  return StandaloneCertificate{.ca_certificate = authority.certificate_pem, .key_pair = std::move(pair)};
}

}  // namespace cc::deploy
