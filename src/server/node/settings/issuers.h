// The settings workloads.issuers and workloads.audiences.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/file.h"

namespace cc::node {

struct IssuerSettings {
  std::string name;
  std::string url;                   // the claim `iss` of its tokens
  std::string jwks_url, jwks_file;   // at most one; neither: from the discovery document below `url`
  std::string ca_file;               // empty: the system's CA certificates
  std::string token_file;            // a bearer token for jwks_url; empty: none
  bool is_local_kubernetes = false;  // the node's own Kubernetes cluster; see configure_in_cluster_issuer()
  std::string owner_claim{};         // names the owner of a workload, beside the well-known claims; empty: none
  std::chrono::milliseconds max_lifetime = std::chrono::hours(24);  // of its tokens
};

// A YAML list, with or without its brackets: "kubernetes, {name: ci, issuer: 'https://gitlab.example.com'}". Reads no
// files.
Result<std::vector<IssuerSettings>> parse_issuers(std::string_view setting_value);

// Calls parse_issuers(), configures the in-cluster issuer, and checks that the files are readable.
Result<std::vector<IssuerSettings>> load_issuers(std::string_view setting_value);

// Fills in `issuer` from the pod's service account files and the API server's address. The discovery document is not
// used, because it often names an address that pods cannot reach.
Result<> configure_in_cluster_issuer(IssuerSettings& issuer, const Path& service_account_dir,
                                     std::string_view api_server);

// Keys must come over HTTPS, or from this machine.
Result<> validate_jwks_url(const std::string& url);

// Parses a comma-separated list, which may be empty.
Result<std::vector<std::string>> parse_audiences(std::string_view text);

}  // namespace cc::node
