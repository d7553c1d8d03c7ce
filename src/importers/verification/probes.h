// Lists the requests of applications. They come from the old server: its lists, and what it knows of its clients.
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
#include "model/gray.h"
#include "model/types.h"
#include "net/http/client/client.h"

namespace cc::verification {

using importers::Headers;
using importers::SourceClient;
using StringSet = std::set<std::string>;
using RequestSender = std::function<Result<http::ClientResponse>(const http::ClientRequest&)>;

// How a client says who it is.
struct Credential {
  std::string name{};           // for people; empty: the client has no credential
  std::string apollo_secret{};  // signs the request
  Headers source_headers{}, target_headers{};
};
std::shared_ptr<const Credential> anonymous_credential();

struct Probe {
  std::string name;           // for people: "shop/dev", "shop+default+application", "ORDERS/shop.yml"
  std::string application{};  // that the client reads here
  std::string config_id{};    // equal for the variants of a read
  ProbeVariant variant = ProbeVariant::plain;
  ResponseFormat format = ResponseFormat::text;
  std::string source_path{}, target_path{};  // path and query
  Headers source_headers{}, target_headers{};
  std::shared_ptr<const Credential> credential{};       // null: unknown, so the logins of the user who verifies
  std::function<ObservedContent()> expected_content{};  // if set, the old server is not asked
  bool checks_access_only = false;                      // compares only whether the request is refused
  bool is_secret_in_target = false;
};

struct TargetConfig {
  bool is_secret = false;
  bool is_imported = false;  // from this product
  std::vector<GrayRule> gray_rules{};
};

// What to verify: one environment.
struct VerificationScope {
  importers::SourceOptions source_options;
  std::string server_url{};  // from which applications read, unless that is options.url
  std::span<const ZipEntry> export_files{};
  // --include and --exclude, for the name of a config in the source and its name here.
  std::function<bool(const std::string& source, const std::string& name)> name_filter;
  std::map<ConfigAddress, TargetConfig> target_configs{};
  std::map<std::string, std::string> source_secrets{};  // by Apollo's application, or by Nacos' user
  std::map<std::string, std::string>
      target_access_keys{};                  // by application: access keys that clients get with the move
  StringSet skipped_namespaces{};            // namespaces of Nacos
  bool allow_instance_registration = false;  // also sends the reads that add an instance to Apollo's lists

  const std::string& client_url() const { return server_url.empty() ? source_options.url : server_url; }
  // Whether the config is in the target or shared with it, and is not excluded.
  bool is_selected(const ConfigAddress& address) const;
  const TargetConfig& target_config(const ConfigAddress& address) const;  // empty if there is none
};

struct ProbePlan {
  std::vector<Probe> probes{};
  std::vector<Finding> findings{};  // known without a question
  Limitations limitations{};
  std::optional<SourceClient> source_client{};  // without a credential; nullopt if all answers are known
  Headers source_auth_headers{};
};

Result<ProbePlan> plan_apollo_probes(const VerificationScope& scope);
// `namespace_id`: the namespace. `send_to_target` sends no credential.
Result<ProbePlan> plan_nacos_probes(const VerificationScope& scope, const std::string& namespace_id,
                                    const RequestSender& send_to_target);
// `source` has the new names of the keys.
Result<ProbePlan> plan_consul_probes(const VerificationScope& scope, const importers::ImportedConfigs& source,
                                     bool has_exclusions);
Result<ProbePlan> plan_spring_probes(const VerificationScope& scope, const importers::ImportedConfigs& source);

// --- for the functions above ---

// Also a redirect, which leads to a login page.
bool is_access_denied(const http::ClientResponse& response);
// For each application with a question that needs a credential at the old server, asks one without a credential.
void add_anonymous_probes(const VerificationScope& scope, ProbePlan& plan,
                          const std::function<bool(const Probe&)>& requires_auth);
// Reports the configs here that are not `source_addresses`, if an import has brought them or their application has a
// listed one.
void report_extra_configs(const VerificationScope& scope, const std::set<ConfigAddress>& source_addresses,
                          ProbePlan& plan);
// For a product that has no gray releases.
void report_gray_releases(const VerificationScope& scope, const ConfigAddress& address, ProbePlan& plan);
// Whether a question for each of its labels and addresses covers all instances that it selects.
bool can_probe(const GrayRule& rule);

}  // namespace cc::verification
