#include "operations/deploy/files/certificates.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/text.h"
#include "operations/deploy/files/errors.h"
#include "operations/deploy/topology/node_ids.h"
#include "operations/deploy/topology/sites.h"
#include "operations/deploy/topology/topology.h"

namespace cc::deploy {
namespace {

using std::chrono::days;

// Longer than a year, so that a yearly deployment renews them in time. Browsers accept at most 825 days.
constexpr days kValid{397}, kAuthorityValid{3650};
// A CA certificate must be valid longer than the certificates that it signs.
constexpr days kAuthorityRenewed = 2 * kValid;

Result<std::optional<std::string>> read_if_there(const Path& file) {
  auto text = read_file(file);
  if (text) return *std::move(text);
  if (text.error().code == Code::not_found) return std::nullopt;
  return fail(std::move(text).error());
}

Result<KeyPair> read_pair(const Path& folder, const std::string& name) {
  TRY(auto certificate, read_if_there(folder / (name + ".pem")));
  TRY(auto key, read_if_there(folder / (name + ".key")));
  return KeyPair{.certificate = std::move(certificate).value_or(""), .key = std::move(key).value_or("")};
}

// Writes the key first. A certificate without a key is created again the next time.
Result<> write_pair(const Path& folder, const std::string& name, const KeyPair& pair) {
  TRYV(write_file(folder / (name + ".key"), pair.key, 0600));
  return write_file(folder / (name + ".pem"), pair.certificate, 0600);
}

Result<KeyPair> keep_authority(const Path& folder, const std::string& installation, Wall now) {
  TRYV(make_directories(folder, 0700));
  TRY(KeyPair authority, read_pair(folder, "ca"));
  if (!authority.certificate.empty()) {
    const auto facts = read_certificate(authority.certificate);
    if (!facts) return fail(Error(facts.error()).with_context((folder / "ca.pem").string()));
    const bool ours = is_signed_by(authority, authority.certificate);
    if (!ours || facts->until > now + kAuthorityRenewed) return authority;
  } else if (!authority.key.empty()) {
    return fail(errors::AuthorityCertificateMissing{.file = (folder / "ca.key").string()});
  }
  TRY(authority,
      make_certificate_authority(fmt::format("config-center {}", installation), now, kAuthorityValid, authority.key));
  TRYV(write_pair(folder, "ca", authority));
  return authority;
}

Result<KeyPair> keep_certificate(const Path& folder, const KeyPair& authority, const std::string& file,
                                 const std::vector<std::string>& names, Wall now, std::string_view unit = "") {
  TRYV(make_directories(folder, 0700));
  TRY(KeyPair pair, read_pair(folder, file));
  const auto facts = read_certificate(pair.certificate);
  if (facts && facts->names == names && facts->until > now + kValid / 3 && facts->from <= now &&
      is_signed_by(pair, authority.certificate))
    return pair;
  if (authority.key.empty()) {
    return fail(errors::AuthorityKeyMissing{.name = names.front()});
  }
  TRY(pair, issue_certificate(authority, names, now, kValid, unit));
  TRYV(write_pair(folder, file, pair));
  return pair;
}

// All names and addresses under which a host is reached.
std::vector<std::string> names_of(const Topology& topology, const Host& host) {
  std::vector<std::string> names{host.name, host.address};
  const auto& balancer = topology.load_balancer;
  const bool for_clients = is_among(host.name, balancer ? balancer->hosts : topology.app.hosts);
  if (for_clients) {
    if (balancer && !balancer->virtual_address.empty()) names.push_back(balancer->virtual_ip());
    names.insert(names.end(), topology.security.tls.names.begin(), topology.security.tls.names.end());
  }
  for (const char* own : {"localhost", "127.0.0.1", "::1"})
    names.emplace_back(own);
  std::vector<std::string> each;
  for (std::string& name : names)
    if (!is_among(name, each)) each.push_back(std::move(name));
  return each;
}

Result<KeyPair> read_own_certificate(const Tls& tls, const Path& own_files) {
  KeyPair own;
  TRY(own.certificate, read_file(own_files / tls.certificate_file));
  TRY(own.key, read_file(own_files / tls.key_file));
  if (const auto facts = read_certificate(own.certificate); !facts)
    return fail(Error(facts.error()).with_context("security.tls.certificate_file"));
  return own;
}

// Each names only the raft.node_id of its node. That of an observer says so, and other nodes then never let it vote.
Result<> keep_raft_certificates(const Path& folder, const Topology& topology, Wall now, Certificates& all) {
  TRY(const KeyPair authority, keep_authority(folder, topology.name + " Raft", now));
  all.raft_authority = authority.certificate;
  for (const std::string& host : all_nodes(topology)) {
    const std::string node = std::to_string(node_number(topology, host));
    const bool votes = is_among(host, topology.app.hosts);
    TRY(all.raft[host], keep_certificate(folder / (votes ? "voters" : "observers"), authority, node, {node}, now,
                                         votes ? "" : "observer"));
  }
  return {};
}

}  // namespace

Result<Certificates> keep_certificates(const Path& folder, const Topology& topology, const Path& own_files, Wall now) {
  Certificates all;
  if (topology.security.node_certificates) TRYV(keep_raft_certificates(folder / "raft", topology, now, all));
  if (!topology.security.tls.enabled) return all;
  TRY(const KeyPair authority, keep_authority(folder, topology.name, now));
  all.authority = authority.certificate;
  for (const Host& host : topology.hosts) {
    TRY(all.hosts[host.name], keep_certificate(folder / "hosts", authority, host.name,
                                               names_of(topology_for(topology, host.name), host), now));
  }
  for (const Topology& site : topologies_by_site(topology)) {
    const Tls& tls = site.security.tls;
    if (tls.certificate_file.empty()) continue;
    TRY(all.clients[tls.certificate_file], read_own_certificate(tls, own_files));
  }
  return all;
}

Result<OneCertificate> keep_one_certificate(const Path& folder, const std::string& installation,
                                            const std::vector<std::string>& names, Wall now) {
  TRY(const KeyPair authority, keep_authority(folder, installation, now));
  TRY(KeyPair pair, keep_certificate(folder, authority, "server", names, now));
  return OneCertificate{.authority = authority.certificate, .pair = std::move(pair)};
}

}  // namespace cc::deploy
