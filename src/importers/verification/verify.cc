#include "importers/verification/verify.h"

#include <ranges>
#include <string_view>
#include <utility>

#include "base/text/text.h"
#include "contract/changes/changes.h"
#include "contract/configs/configs.h"
#include "contract/configs/migration.h"
#include "importers/errors.h"
#include "importers/migration/source_environment.h"
#include "model/migration.h"
#include "model/name_mappings.h"

namespace cc::verification {
namespace {

using importers::ThirdPartySource;

// `is_own` says whether a source, as in model/migration.h, is the one to verify.
Result<> load_target_configs(const importers::Target& target, const std::function<bool(std::string_view)>& is_own,
                             VerificationScope& scope) {
  const std::string& environment = scope.source_options.target.environment;
  TRY(const auto configs, target.list_all(contract::kListConfigs, {{environment}}));
  for (const contract::ConfigInfo& config : configs) {
    TRY(const ConfigAddress address, ConfigAddress::parse(config.address));
    scope.target_configs[address].is_secret = config.secret;
  }
  TRY(const auto migrated, target.list_all(contract::kListMigratedConfigs, {.environment = environment}));
  for (const MigratedConfig& config : migrated) {
    TRY(const ConfigAddress address, ConfigAddress::parse(config.address));
    if (scope.target_configs.contains(address)) scope.target_configs[address].is_imported = is_own(config.source);
  }
  TRY(const auto changes,
      target.list_all(contract::kListChanges, {.environment = environment, .state = "in_progress"}));
  for (const contract::ChangeResponse& change : changes) {
    const contract::AudienceResponse audience = change.audience.value_or(contract::AudienceResponse());
    for (const contract::EditResponse& edit : change.edits) {
      scope.target_configs[edit.address].audiences.push_back({.labels = audience.labels,
                                                              .ip_ranges = audience.ip_ranges,
                                                              .slots = {{0, audience.percent.share}},
                                                              .members = audience.members});
    }
  }
  return {};
}

// An import has chosen it, perhaps by its name. A plan names its ID.
std::string resolve_nacos_namespace(const ThirdPartySource& source) {
  const std::string& chosen = source.imported.nacos_namespace;
  const std::string& id = chosen.empty() ? source.options.environment : chosen;
  return id.empty() || equals_ignore_case(id, kNacosPublicNamespace) ? std::string(kNacosPublicNamespace) : id;
}

Result<ProbePlan> plan_verification(const VerificationScope& scope, const ThirdPartySource& source,
                                    const RequestSender& to_new_server) {
  switch (source.kind) {
    case importers::SourceKind::apollo:
      return plan_apollo_probes(scope);
    case importers::SourceKind::nacos:
      return plan_nacos_probes(scope, resolve_nacos_namespace(source), to_new_server);
    case importers::SourceKind::consul:
      return plan_consul_probes(scope, source.imported, source.excluded_count > 0);
    case importers::SourceKind::spring:
      break;
  }
  TRY(ProbePlan plan, plan_spring_probes(scope, source.imported));
  if (source.excluded_count > 0) {
    StringSet& patterns = plan.coverage_gaps[CoverageGap::excluded];
    patterns.insert(source.exclude_patterns.begin(), source.exclude_patterns.end());
    for (const std::string& pattern : source.include_patterns)
      patterns.insert("!" + pattern);
  }
  return plan;
}

// `scope` has the members that do not follow from `source` and `verifier`.
Result<> verify_environment(const Verifier& verifier, const ThirdPartySource& source, VerificationScope scope,
                            const std::function<bool(std::string_view)>& is_own, VerificationResults& data) {
  scope.source_options = source.options;
  scope.export_files = source.export_files;
  scope.name_filter = std::bind_front(&ThirdPartySource::is_selected, &source);
  scope.allow_instance_registration = verifier.allow_instance_registration;
  TRYV(verifier.add_credentials(scope));
  TRYV(load_target_configs(verifier.target, is_own, scope));
  auto advance = verifier.target.show_progress(errors::VerificationListing{}, 0);
  TRY(ProbePlan plan, plan_verification(scope, source, verifier.connections.front().send_as_application));
  advance = nullptr;
  advance = verifier.target.show_progress(errors::VerificationComparing{}, plan.probes.size());
  TRY(ProbeResults results, run_probes(scope, plan, verifier.connections, verifier.sign, [&] { advance(1); }));
  for (auto* const findings : {&plan.findings, &results.findings}) {
    for (Finding& finding : *findings) {
      finding.environment = source.options.target.environment;
      data.findings.push_back(std::move(finding));
    }
  }
  for (auto& [limit, names] : plan.coverage_gaps)
    data.limitations[limit].merge(names);
  for (const Probe& query : plan.probes)
    data.requests.push_back({query.name, query.target_path});
  data.content_count += results.compared_content_count;
  data.key_count += results.compared_key_count;
  return {};
}

Result<VerificationResults> finish_verification(VerificationResults data) {
  if (data.content_count == 0 && data.findings.empty()) return fail(errors::VerificationSourceEmpty{});
  data.limitations.try_emplace(CoverageGap::reads_only);
  return data;
}

}  // namespace

Result<VerificationResults> Verifier::verify_import(const ThirdPartySource& source, const std::string& read_url) const {
  VerificationResults data;
  // The import may have come from an export, or from another address of the server.
  const auto is_own = [&](std::string_view source_id) {
    return source_id == kUnknownMigrationSource || migration_source_product(source_id) == product_name(source.kind);
  };
  TRYV(verify_environment(*this, source, {.source_server_url = read_url}, is_own, data));
  return finish_verification(std::move(data));
}

Result<VerificationResults> Verifier::verify_plan(const importers::MigrationPlan& plan,
                                                  const importers::SourceOptions& credentials) const {
  VerificationScope scope;
  StringSet migrated;
  const StringSet& skipped = scope.skipped_namespaces;
  for (const importers::PlannedEnvironment& planned : plan.environments | std::views::values)
    (planned.target.empty() ? scope.skipped_namespaces : migrated).insert(planned.nacos_namespace);
  for (const auto& [name, user] : plan.users)
    scope.renamed_users.emplace(user.source_name, name);
  const auto is_own = [&](std::string_view source_id) { return migration_name(source_id) == plan.name; };
  VerificationResults data;
  for (const auto& [name, planned] : plan.environments) {
    if (planned.target.empty()) continue;
    scope.source_server_url = planned.admin_service_url.empty() ? "" : planned.config_service_url;
    scope.target_namespace = planned.new_nacos_namespace;
    const ThirdPartySource source{
        .kind = plan.kind, .options = make_source_options(plan, name, credentials), .exclude_patterns = plan.exclude};
    TRYV(verify_environment(*this, source, scope, is_own, data));
  }
  if (auto others = data.limitations.extract(CoverageGap::other_namespaces)) {
    std::erase_if(others.mapped(), [&](const std::string& id) { return migrated.contains(id); });
    for (const std::string& id : others.mapped()) {
      if (skipped.contains(id)) {
        data.limitations[CoverageGap::other_namespaces].insert(id);
      } else {
        data.findings.push_back({.subject = id, .kind = Finding::Kind::namespace_not_migrated});
      }
    }
  }
  return finish_verification(std::move(data));
}

}  // namespace cc::verification
