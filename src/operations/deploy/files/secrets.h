// The generated secrets of an installation, stored only on the operator's machine: passwords, and the secrets that
// nodes share.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"
#include "operations/deploy/files/certificates.h"
#include "operations/deploy/files/node_files.h"

namespace cc::deploy {

// Each one consists of letters and digits, so no file needs quotes for it.
struct Secrets {
  std::string raft_secret, jwt_secret, encryption_key;  // for the nodes
  std::string database_password;                        // the nodes' user in PostgreSQL
  std::string replication_password, rewind_password;    // PostgreSQL's users for replication and pg_rewind
  std::string cache_password;                           // Redis and the Sentinels
  std::string vrrp_password;                            // eight characters, the maximum of VRRP
  std::string haproxy_stats_password;                   // HAProxy's statistics page
  std::string grafana_admin_password;
  std::string admin_password;       // initial password of the administrator
  std::string monitoring_password;  // Prometheus and Alertmanager
  // What the nodes accept besides `raft_secret` and `jwt_secret` during a rotation (secret_rotation.h); otherwise
  // empty.
  std::string secondary_raft_secret = {}, secondary_jwt_secret = {};
  Certificates certificates = {};      // from ensure_certificates(), which needs the topology
  LocalFileContents local_files = {};  // the operator's own, from read_local_files()
};

std::vector<std::string> secret_values(const Secrets& secrets);

// Returns a random value suitable for any secret except `vrrp_password`.
std::string generate_secret();

// Reads each secret from its own file (mode 0600) in `directory` (0700), and generates the missing ones. Fails with
// invalid_argument if a secret supplied by the operator is too short or not alphanumeric.
Result<Secrets> load_or_create_secrets(const Path& directory);

}  // namespace cc::deploy
