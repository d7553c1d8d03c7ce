// Plans the probes of a verification. A probe is a request that an application would send, whose responses from the
// source (the old server) and the target (config-center) must match. Probes are derived from the source's listings and
// its records of clients.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/zip.h"
#include "importers/source.h"
#include "importers/source_client.h"
#include "importers/verification/content.h"
#include "importers/verification/finding.h"
#include "model/changes/audience.h"
#include "model/types.h"
#include "net/http/client/client.h"

namespace cc::verification {

using importers::Headers;
using importers::SourceClient;
using StringSet = std::set<std::string>;
using RequestSender = std::function<Result<http::ClientResponse>(const http::ClientRequest&)>;

// How a client authenticates.
struct Credential {
  std::string name{};           // Display name; empty for an anonymous client.
  std::string apollo_secret{};  // Used to sign the request.
  Headers source_headers{}, target_headers{};
};
std::shared_ptr<const Credential> anonymous_credential();

struct Probe {
  std::string name;           // Display name: "shop/dev", "shop+default+application", "ORDERS/shop.yml".
  std::string application{};  // The target application that the client reads.
  std::string config_id{};    // Shared by all variants of a read.
  ProbeVariant variant = ProbeVariant::plain;
  ResponseFormat format = ResponseFormat::text;
  std::string source_path{}, target_path{};  // Including the query.
  Headers source_headers{}, target_headers{};
  std::shared_ptr<const Credential> credential{};       // If null (unknown), the verifying user's logins are used.
  std::function<ObservedContent()> expected_content{};  // If set, replaces the request to the source.
  bool checks_access_only = false;                      // Compare only whether the request is denied.
  bool is_secret_in_target = false;
};

struct TargetConfig {
  bool is_secret = false;
  bool is_imported = false;           // Whether it was imported by the migration being verified.
  std::vector<Audience> audiences{};  // Of its changes in progress.
};

// Describes the environment to verify.
struct VerificationScope {
  importers::SourceOptions source_options;
  std::string source_server_url{};           // The URL that applications read from, if not `source_options.url`.
  std::span<const ZipEntry> export_files{};  // Not owned.
  // Applies --include and --exclude, given a config's names in the source and the target.
  std::function<bool(const std::string& source, const std::string& name)> name_filter;
  std::map<ConfigAddress, TargetConfig> target_configs{};
  std::map<std::string, std::string> source_secrets{};  // Keyed by Apollo application or Nacos user.
  // The access keys that clients will use after the migration, by application.
  std::map<std::string, std::string> target_access_keys{};
  // Nacos only. Its clients send `target_namespace` to the target unless that is empty, and `renamed_users` as their
  // names.
  StringSet skipped_namespaces{};
  std::string target_namespace{};
  std::map<std::string, std::string> renamed_users{};
  bool allow_instance_registration = false;  // Also send reads that Apollo records as new instances.

  const std::string& source_read_url() const {
    return source_server_url.empty() ? source_options.url : source_server_url;
  }
  // Whether the config is in the target or shared with it, and is not excluded.
  bool is_selected(const ConfigAddress& address) const;
  const TargetConfig& target_config(const ConfigAddress& address) const;  // Returns defaults if it does not exist.
};

struct ProbePlan {
  std::vector<Probe> probes{};
  std::vector<Finding> findings{};  // Problems already found during planning.
  CoverageGaps coverage_gaps{};
  std::optional<SourceClient> source_client{};  // Has no credential. Unset if all responses are already known.
  Headers source_auth_headers{};
};

// The plan_*_probes() functions block while they query the source.
Result<ProbePlan> plan_apollo_probes(const VerificationScope& scope);
// `send_to_target` must not add a credential.
Result<ProbePlan> plan_nacos_probes(const VerificationScope& scope, const std::string& namespace_id,
                                    const RequestSender& send_to_target);
// `source_configs` supplies the names under which the keys were imported.
Result<ProbePlan> plan_consul_probes(const VerificationScope& scope, const importers::ImportedConfigs& source_configs,
                                     bool has_exclusions);
Result<ProbePlan> plan_spring_probes(const VerificationScope& scope, const importers::ImportedConfigs& source_configs);

// --- helpers for the planners above ---

// Returns true for 401 and 403, and for 302, which leads to a login page.
bool is_access_denied(const http::ClientResponse& response);
// For each application that has a probe requiring authentication at the source, adds an anonymous access probe.
void add_anonymous_probes(const VerificationScope& scope, ProbePlan& plan,
                          const std::function<bool(const Probe&)>& requires_auth);
// Reports target configs that are missing from `source_addresses`, if they were imported or share their application and
// cluster with a source config.
void add_extra_config_findings(const VerificationScope& scope, const std::set<ConfigAddress>& source_addresses,
                               ProbePlan& plan);
// Reports a finding if the target config has a gray release. Used for source products that have no such feature.
void add_gray_release_finding(const VerificationScope& scope, const ConfigAddress& address, ProbePlan& plan);
// Returns whether one probe per label and IP address covers all instances that `rule` selects.
bool can_probe(const Audience& rule);

}  // namespace cc::verification
