// The TLS certificates of an installation: a certificate authority, and a certificate for each host. Stored next to the
// secrets on the operator's machine. A certificate is renewed when it is read with a third of its validity left.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/crypto/certificate_authority.h"
#include "base/result.h"
#include "base/system/file.h"

namespace cc::deploy {

struct Topology;

struct Certificates {
  std::string ca_certificate;                        // PEM; trusted by all hosts
  std::map<std::string, CertificateAndKey> by_host;  // by host name
  // The operator's own certificates, by their certificate_file.
  std::map<std::string, CertificateAndKey> user_provided_by_path;
  // Used with SecuritySpec::node_certificates. This is a separate CA, so that a host certificate cannot identify a
  // node.
  std::string raft_ca_certificate = {};
  std::map<std::string, CertificateAndKey> raft_by_host = {};  // by host name
};

// Reads or creates the certificates in `directory` (mode 0700): ca.pem and ca.key, hosts/NAME.pem and .key for each
// host, and the nodes' equivalents in raft/, all with mode 0600. A CA supplied by the operator is used and never
// renewed. Fails if a certificate must be signed and ca.key is missing. Relative paths in security.tls are resolved
// against `topology_dir`.
Result<Certificates> ensure_certificates(const Path& directory, const Topology& topology, const Path& topology_dir,
                                         Timestamp now);

// One certificate for these names, for installations on one machine. It is replaced when the names change.
struct StandaloneCertificate {
  std::string ca_certificate;
  CertificateAndKey key_pair;
};
Result<StandaloneCertificate> ensure_standalone_certificate(const Path& directory, const std::string& installation_name,
                                                            const std::vector<std::string>& subject_alt_names,
                                                            Timestamp now);

}  // namespace cc::deploy
