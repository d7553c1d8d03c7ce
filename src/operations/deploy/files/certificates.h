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
  std::string authority;                   // PEM; trusted by all hosts
  std::map<std::string, KeyPair> hosts;    // by host name
  std::map<std::string, KeyPair> clients;  // the operator's own certificates, by their certificate_file
  // For Security::node_certificates. The authority is another one, so that no certificate of a host names a node.
  std::string raft_authority = {};
  std::map<std::string, KeyPair> raft = {};  // by host name
};

// Reads or creates the certificates in `folder` (0700): ca.pem and ca.key, and hosts/NAME.pem and .key for each host,
// with mode 0600; likewise those of the nodes in raft/. An authority of the operator is used and never renewed. Returns
// an error if a certificate must be signed and ca.key is missing. `own_files`: the base folder for relative paths in
// security.tls.
Result<Certificates> keep_certificates(const Path& folder, const Topology& topology, const Path& own_files, Wall now);

// One certificate for these names, for installations on one machine. It is replaced when the names change.
struct OneCertificate {
  std::string authority;
  KeyPair pair;
};
Result<OneCertificate> keep_one_certificate(const Path& folder, const std::string& installation,
                                            const std::vector<std::string>& names, Wall now);

}  // namespace cc::deploy
