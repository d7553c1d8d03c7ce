#include "cli/releases/transfer/verify_import.h"

#include <map>
#include <memory>
#include <string_view>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/system/file.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/i18n.h"
#include "cli/terminal.h"
#include "contract/changes/changes.h"
#include "contract/configs/migration.h"
#include "importers/verification/probe_runner.h"
#include "importers/verification/probes.h"
#include "model/migration.h"
#include "model/name_mappings.h"
#include "server/identity/signed_request.h"

namespace cc::cli {
namespace {

Result<> read_client_secrets(const std::string& file, verification::VerificationScope& scope) {
  constexpr std::string_view kAccessKeyPrefix = "ck_";
  if (file.empty()) return {};
  TRY(const std::string text, read_file(file));
  for (const std::string_view line : split(text, '\n')) {
    if (trim(line).empty()) continue;
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos) return usage_error(tr("{}: write NAME=SECRET on each line", file));
    std::string_view name = trim(line.substr(0, equals));
    const std::string_view secret = trim(line.substr(equals + 1));
    if (const std::size_t slash = name.find('/'); slash != std::string_view::npos) {
      if (name.substr(0, slash) != scope.source_options.target.environment) continue;
      name.remove_prefix(slash + 1);
    }
    (secret.starts_with(kAccessKeyPrefix) ? scope.target_access_keys : scope.source_secrets).emplace(name, secret);
  }
  return {};
}

importers::Headers apollo_signature(const std::string& application, const std::string& secret,
                                    const std::string& target) {
  const std::string timestamp = std::to_string(SystemClock().wall_time().time_since_epoch().count());
  const std::string signature = identity::sign_request_target(secret, timestamp, target);
  return {{"Authorization", fmt::format("Apollo {}:{}", application, signature)}, {"Timestamp", timestamp}};
}

Result<> load_target_configs(Session& session, const std::string& product, verification::VerificationScope& scope) {
  const std::string& environment = scope.source_options.target.environment;
  TRY(const auto configs, session.list_all(contract::kListConfigs, {{environment}}));
  for (const contract::ConfigInfo& config : configs) {
    TRY(const ConfigAddress address, parse_config_address(config.address));
    scope.target_configs[address].is_secret = config.secret;
  }
  TRY(const auto migrated, session.list_all(contract::kListMigratedConfigs, {.environment = environment}));
  for (const MigratedConfig& config : migrated) {
    TRY(const ConfigAddress address, parse_config_address(config.address));
    if (scope.target_configs.contains(address))
      scope.target_configs[address].is_imported = is_same_migration_source(config.source, product);
  }
  TRY(const auto changes,
      session.list_all(contract::kListChanges, {.environment = environment, .state = "in_progress"}));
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

// One connection for each thread, to the server that the session uses.
Result<std::vector<verification::TargetConnection>> open_connections(Session& session) {
  TRY(const std::string url, session.current_server_url());
  TRY(const TlsFiles tls, session.tls_files());
  TRY(const std::string token, session.token());
  const auto session_mutex = std::make_shared<Mutex>();  // serializes the use of `session`
  std::vector<verification::TargetConnection> connections(importers::kMaxConcurrentRequests);
  for (verification::TargetConnection& connection : connections) {
    TRY(http::Client created,
        http::Client::create(
            {.url = url, .ca_file = tls.ca_file, .certificate_file = tls.cert_file, .key_file = tls.key_file}));
    const auto client = std::make_shared<http::Client>(std::move(created));
    connection.send_as_application = [client](const http::ClientRequest& request) { return client->send(request); };
    connection.send_as_logged_in_user = [&session, session_mutex, client, token](http::ClientRequest request) {
      if (token.empty()) {  // only the session finds the login at another node of the cluster
        const MutexLock lock(*session_mutex);
        return session.send(std::move(request));
      }
      request.headers.emplace_back("Authorization", "Bearer " + token);
      return client->send(request);
    };
  }
  return connections;
}

// An import has chosen it, perhaps by its name. A plan names its ID.
std::string resolve_nacos_namespace(const ThirdPartySource& source) {
  const std::string& chosen = source.imported.nacos_namespace;
  const std::string& id = chosen.empty() ? source.options.environment : chosen;
  return id.empty() || equals_ignore_case(id, kNacosPublicNamespace) ? std::string(kNacosPublicNamespace) : id;
}

Result<verification::ProbePlan> plan_verification(const verification::VerificationScope& scope,
                                                  const ThirdPartySource& source,
                                                  const verification::RequestSender& to_new_server) {
  const WaitIndicator waiting(tr("listing what applications read"));
  switch (source.kind) {
    case importers::SourceKind::apollo:
      return verification::plan_apollo_probes(scope);
    case importers::SourceKind::nacos:
      return verification::plan_nacos_probes(scope, resolve_nacos_namespace(source), to_new_server);
    case importers::SourceKind::consul:
      return verification::plan_consul_probes(scope, source.imported, source.excluded_count > 0);
    case importers::SourceKind::spring:
      break;
  }
  TRY(verification::ProbePlan plan, verification::plan_spring_probes(scope, source.imported));
  if (source.excluded_count > 0) {
    verification::StringSet& patterns = plan.coverage_gaps[verification::CoverageGap::excluded];
    patterns.insert(source.exclude_patterns.begin(), source.exclude_patterns.end());
    for (const std::string& pattern : source.include_patterns)
      patterns.insert("!" + pattern);
  }
  return plan;
}

Result<> verify_environment(Session& session, const ImportSourceFlags& options, const ThirdPartySource& source,
                            const verification::StringSet& skipped_namespaces, VerificationResults& data) {
  verification::VerificationScope scope{
      .source_options = source.options,
      .source_server_url = options.verify_server_url,
      .export_files = source.export_files,
      .name_filter = [&](const std::string& source_name,
                         const std::string& target_name) { return source.is_selected(source_name, target_name); },
      .skipped_namespaces = skipped_namespaces,
      .allow_instance_registration = options.verify_all_reads};
  TRYV(read_client_secrets(options.secrets_file, scope));
  if (!scope.source_secrets.empty() &&
      (source.kind == importers::SourceKind::consul || source.kind == importers::SourceKind::spring))
    return usage_error(
        tr("{}: this product's credentials cannot be migrated. Specify new access keys", options.secrets_file));
  TRYV(load_target_configs(session, options.product, scope));
  TRY(const std::vector<verification::TargetConnection> connections, open_connections(session));
  TRY(verification::ProbePlan plan, plan_verification(scope, source, connections.front().send_as_application));
  ProgressBar progress(tr("comparing"), plan.probes.size());
  TRY(verification::ProbeResults results,
      verification::run_probes(scope, plan, connections, apollo_signature, [&] { progress.advance(); }));
  for (auto* const findings : {&plan.findings, &results.findings}) {
    for (verification::Finding& finding : *findings) {
      finding.environment = source.options.target.environment;
      data.findings.push_back(std::move(finding));
    }
  }
  for (auto& [limit, names] : plan.coverage_gaps)
    data.limitations[limit].merge(names);
  for (const verification::Probe& query : plan.probes)
    data.requests.push_back({{"request", query.name}, {"path", query.target_path}});
  data.content_count += results.compared_content_count;
  data.key_count += results.compared_key_count;
  return {};
}

Result<VerificationReport> finish_verification(VerificationResults data) {
  if (data.content_count == 0 && data.findings.empty())
    return fail(Code::not_found, tr("the source has nothing to compare: check its address and the options"));
  data.limitations.try_emplace(verification::CoverageGap::reads_only);
  return build_verification_report(std::move(data));
}

}  // namespace

Result<> validate_verification_flags(const ImportSourceFlags& flags, const std::string& location) {
  if (flags.product.empty())
    return usage_error(tr("specify which product this server runs: --from apollo, consul, nacos or spring"));
  const bool needs_server = flags.product == "apollo" || flags.product == "spring";
  if (!flags.verify_server_url.empty() && (!needs_server || !is_server_url(flags.verify_server_url)))
    return usage_error(tr("--source-server takes the URL of a Spring server or an Apollo config service"));
  if (needs_server && flags.verify_server_url.empty() && !is_server_url(location)) {
    return usage_error(
        tr("files do not show what applications read: add the URL of their server with --source-server"));
  }
  return {};
}

Result<VerificationReport> verify_import(Session& session, const ImportSourceFlags& flags,
                                         const ThirdPartySource& source) {
  VerificationResults data;
  TRYV(verify_environment(session, flags, source, {}, data));
  return finish_verification(std::move(data));
}

Result<VerificationReport> verify_migration(Session& session, const std::vector<MigrationSource>& sources,
                                            const std::vector<std::string>& skipped_namespaces) {
  const verification::StringSet skipped(skipped_namespaces.begin(), skipped_namespaces.end());
  VerificationResults data;
  for (const MigrationSource& entry : sources)
    TRYV(verify_environment(session, entry.flags, entry.source, skipped, data));
  if (auto others = data.limitations.extract(verification::CoverageGap::other_namespaces)) {
    for (const MigrationSource& entry : sources)
      others.mapped().erase(resolve_nacos_namespace(entry.source));
    for (const std::string& id : others.mapped()) {
      if (skipped.contains(id)) {
        data.limitations[verification::CoverageGap::other_namespaces].insert(id);
      } else {
        data.findings.push_back({.subject = id, .kind = verification::Finding::Kind::namespace_not_migrated});
      }
    }
  }
  return finish_verification(std::move(data));
}

}  // namespace cc::cli
