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
  std::string raft, jwt, encryption;  // for the nodes
  std::string database;               // the nodes' user in PostgreSQL
  std::string replication, rewind;    // PostgreSQL's users for replication and pg_rewind
  std::string cache;                  // Redis and the Sentinels
  std::string vrrp;                   // eight characters, the maximum of VRRP
  std::string statistics;             // HAProxy's statistics page
  std::string grafana_admin;
  std::string admin;       // initial password of the administrator
  std::string monitoring;  // Prometheus and Alertmanager
  // What the nodes accept besides `raft` and `jwt` during a rotation (secret_rotation.h); otherwise empty.
  std::string raft_also = {}, jwt_also = {};
  Certificates certificates = {};  // from keep_certificates(), which needs the topology
  LocalFiles local_files = {};     // the operator's own, from read_local_files()
};

std::vector<std::string> all_of(const Secrets& secrets);

// A random value for any of them but `vrrp`.
std::string new_secret();

// Reads the secrets, one file for each in the folder (mode 0600 in 0700), and generates missing ones. The operator may
// write a file: invalid_argument if it contains other characters, or too few.
Result<Secrets> keep_secrets(const Path& folder);

}  // namespace cc::deploy
