#include "importers/migration/migrate_configs.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "contract/configs/drafts.h"
#include "contract/scopes/applications.h"
#include "importers/migration/errors.h"
#include "importers/migration/gray_importer.h"
#include "net/http/errors.h"

namespace cc::importers {
namespace {

// Per revision.
constexpr std::size_t kMaxBatchReleases = 2000, kMaxBatchBytes = 4u << 20;

bool fits_one_revision(std::span<const SourceConfig> configs) {
  std::size_t releases = 0, bytes = 0;
  for (const SourceConfig& config : configs) {
    releases += config.history.size();
    bytes += config.content.size();
    for (const ThirdPartyRelease& release : config.history)
      bytes += release.content.size();
  }
  return releases <= kMaxBatchReleases && bytes <= kMaxBatchBytes;
}

class ConfigMigrator {
 public:
  ConfigMigrator(MigrationContext& context, const EnvironmentMigration& environment, GrayReleaseImporter grays)
      : context_(context),
        environment_(environment),
        counts_(context.report.counts_by_environment[environment.name]),
        grays_(std::move(grays)),
        source_addresses_(environment.source_addresses) {}

  Result<> run() {
    TRYV(migrate_clusters());
    if (!is_new()) {
      TRY(const auto drafts, context_.target.list_all(contract::kListDrafts, {{environment_.name}}));
      for (const Draft& draft : drafts)
        drafts_.emplace(draft.address, draft);
    }
    TRYV(migrate_batches());
    TRYV(prune());
    counts_.gray_releases = grays_.change_count();
    return {};
  }

 private:
  bool is_new() const { return !context_.inventory.environments.contains(environment_.name); }

  bool has_same_content(const SourceConfig& config) const {
    const auto existing = environment_.target_md5_by_address.find(format_target_address(config));
    return existing != environment_.target_md5_by_address.end() && existing->second == md5_hex(config.content);
  }

  // requires: the config exists here
  bool has_newer_release(const SourceConfig& config) const {
    return config.release.time > environment_.target_time_by_address.at(format_target_address(config));
  }

  // Also the empty ones, which pipelines expect.
  Result<> migrate_clusters() {
    std::set<std::pair<std::string, std::string>> existing;
    if (!is_new()) {
      TRY(const auto clusters,
          context_.target.list_all(contract::kListConfigClusters, {.environment = environment_.name}));
      for (const ConfigCluster& cluster : clusters)
        existing.emplace(cluster.application, cluster.name);
    }
    for (const ApolloApplication& application : environment_.source.apollo_applications) {
      for (const auto& [name, description] : application.cluster_descriptions) {
        if (name == kDefaultConfigCluster || !context_.applications.contains(application.id)) continue;
        TRY(const bool exists,
            context_.ensure_exists(
                fmt::format("cluster/{}/{}/{}", environment_.name, application.id, name),
                existing.contains({application.id, name}),
                context_.make_send_callback(contract::kPutConfigCluster,
                                            {{environment_.name, application.id, name}, description})));
        if (!exists) missing_clusters_.emplace(application.id, name);
      }
    }
    return {};
  }

  Result<> migrate_batches() {
    const std::span<const SourceConfig> configs = environment_.source.configs;
    const auto advance = context_.target.show_progress(
        errors::MigrationProgressConfigs{.environment = environment_.name}, configs.size());
    for (std::size_t first = 0; first < configs.size(); first += kMaxConfigsPerBatch) {
      const auto part = configs.subspan(first, std::min(kMaxConfigsPerBatch, configs.size() - first));
      TRYV(migrate_batch({part.begin(), part.end()}));
      advance(part.size());
    }
    return {};
  }

  Result<> migrate_batch(std::vector<SourceConfig> batch) {
    std::erase_if(batch, [&](const SourceConfig& config) {
      return !context_.applications.contains(config.application) ||
             missing_clusters_.contains({config.application, config.cluster}) ||
             (config.application == context_.plan.shared_application &&
              context_.withheld_shared_configs.contains(config.name));
    });
    TRYV(environment_.source.fetch_configs(batch, [&](const SourceConfig& config) {
      if (!has_same_content(config)) return !context_.target.is_dry_run;
      // After a rollback, Apollo serves the old release with its old time, and keeps the newer items as unreleased.
      return config.draft_content.has_value() || has_newer_release(config);
    }));
    const auto unreleased = std::ranges::partition(batch, &SourceConfig::is_released);
    const std::span released(batch.begin(), unreleased.begin());
    for (SourceConfig& config : released) {
      if (has_same_content(config) && !has_newer_release(config)) config.history.clear();
      // Clients without a credential get no secret config, and only they can decrypt this one.
      if (!config.encrypted_data_key.empty() && context_.allows_anonymous_read(environment_, config.application))
        config.is_secret = false;
      std::vector<MessageArg> reason;
      fall_back_to_text_if_invalid(config, reason);
      if (!reason.empty()) context_.report.notes.add(errors::MigrationTreatedAsText{}, format_target_address(config));
    }
    for (const SourceConfig& config : unreleased)
      source_addresses_.erase(format_target_address(config));
    TRYV(publish(released));
    for (const SourceConfig& config : batch)
      TRYV(migrate_unpublished(config));
    return context_.marks.flush();
  }

  // Bisects a batch that is too large or is rejected, until the offending config is isolated.
  Result<> publish(std::span<SourceConfig> configs) {
    if (configs.empty()) return {};
    if (configs.size() == 1 || fits_one_revision(configs)) {
      std::vector<ZipEntry> files;
      ExportManifest manifest;
      for (const SourceConfig& config : configs)
        add_to_tree(config, files, manifest);
      Result<> sent = send(std::move(files), manifest);
      if (sent) return sent;
      const bool meets_gray = sent.error().reason == "gray_release_conflict";
      if (!meets_gray && sent.error().code != Code::invalid_argument && !api_client::is_too_large_error(sent.error()))
        return sent;
      if (configs.size() == 1) return retry_with_shorter_history(configs.front(), sent.error());
    }
    TRYV(publish(configs.first(configs.size() / 2)));
    return publish(configs.subspan(configs.size() / 2));
  }

  Result<> retry_with_shorter_history(SourceConfig& config, const Error& error) {
    // The limit of a proxy can be raised, and a history cannot be added later.
    if (config.history.empty() || !api_client::is_too_large_error(error) || error.is<errors::ProxyRefusesSize>()) {
      context_.report.problems.add(error, format_target_address(config));
      return {};
    }
    config.history.erase(config.history.begin(), config.history.end() - (std::ssize(config.history) / 2));
    report_truncated_history(format_target_address(config));
    return publish({&config, 1});
  }

  void report_truncated_history(const std::string& scope) {
    context_.report.notes.add(errors::MigrationHistoryTruncated{}, scope);
  }

  Result<contract::ImportResponse> import(const std::string& environment, std::vector<ZipEntry> files,
                                          const ExportManifest& manifest) const {
    files.push_back({std::string(kExportManifestFileName), serialize_manifest(manifest)});
    TRY(std::string zip, write_zip(files));
    const Target& target = context_.target;
    http::ClientRequest request =
        api_client::make_request(contract::kImportEnvironment, {{.environment = environment,
                                                                 .zip = std::move(zip),
                                                                 .comment = context_.options.comment,
                                                                 .force = context_.options.force,
                                                                 .migration = true,
                                                                 .source = environment_.source_id,
                                                                 .skip_conflicts = true},
                                                                target.is_dry_run});
    request.headers.emplace_back("Content-Type", "application/zip");
    request.long_poll_timeout = std::chrono::minutes(5);
    TRY(const http::ClientResponse response, target.send(std::move(request)));
    TRY(auto outcome, api_client::parse_response(contract::kImportEnvironment, response));
    if (outcome.rejection) return fail(*std::move(outcome.rejection));
    if (!target.is_dry_run && !outcome.changes.empty()) TRYV(target.wait_for_changes(outcome));
    return outcome;
  }

  // An environment that does not exist yet has no rules and no conflicts. Only the server's limit for the size of a
  // config can reject one, and any environment shows that.
  Result<contract::ImportResponse> simulate_import(std::vector<ZipEntry> files, const ExportManifest& manifest) const {
    contract::ImportResponse outcome{};
    for (const ZipEntry& file : files)
      outcome.published.push_back({.address = environment_.name + '/' + file.name});
    std::erase_if(files, [](const ZipEntry& file) { return file.content.size() <= SizeLimits{}.max_content_bytes; });
    if (files.empty() || context_.inventory.environments.empty()) return outcome;
    ExportManifest large;
    for (const ZipEntry& file : files)
      large.configs[file.name].secret = manifest.find(file.name) != nullptr && manifest.find(file.name)->secret;
    TRYV(import(context_.inventory.environments.begin()->first, std::move(files), large));
    return outcome;
  }

  Result<> send(std::vector<ZipEntry> files, const ExportManifest& manifest) {
    TRY(const contract::ImportResponse outcome, context_.target.is_dry_run&& is_new()
                                                    ? simulate_import(std::move(files), manifest)
                                                    : import(environment_.name, std::move(files), manifest));
    MigrationReport& report = context_.report;
    for (const contract::ImportConflict& refused : outcome.refused_applications)
      report.problems.add(refused.error, refused.address);
    for (const contract::ImportedConfig& config : outcome.published) {
      ++(config.unchanged ? counts_.unchanged : counts_.published);
      synced_addresses_.insert(config.address);
      if (!config.unchanged)
        TRYV(grays_.record_followed_release(ConfigAddress::from_parts(split_config_address(config.address))));
      if (!config.unchanged && !config.plaintext_secrets.empty())
        report.notes.add(errors::MigrationPlaintextPasswords{}, config.address);
    }
    counts_.deleted += outcome.deleted.size();
    counts_.historical_releases += outcome.imported_history_count;
    if (outcome.skipped_history_count > 0) report_truncated_history(environment_.name);
    for (const std::string& address : outcome.retained_configs.value_or(std::vector<std::string>()))
      context_.record_local_modification(address);
    for (const contract::ImportConflict& conflict : outcome.conflicts) {
      report.problems.add(errors::MigrationConflicts{}, conflict.address);
    }
    for (const std::string& source : outcome.other_sources)
      report.notes.add(errors::MigrationOtherSource{.source = source}, environment_.name);
    return {};
  }

  // A draft or a gray release is based on the old server's content. Beside another content, it can only end.
  Result<> migrate_unpublished(const SourceConfig& config) {
    const ConfigAddress address = environment_.target_address(config);
    const std::string address_text = address.to_string();
    for (const Error& error : config.unsupported_features)
      context_.report.problems.add(error, address_text);
    const bool is_equal = config.is_released ? synced_addresses_.contains(address_text)
                                             : !environment_.target_md5_by_address.contains(address_text);
    if (config.gray_releases && (is_equal || config.gray_releases->empty()))
      TRYV(context_.record_step_result(address_text, grays_.sync(address, *config.gray_releases, config.is_secret)));
    return is_equal || !config.draft_content ? migrate_draft(address, config) : Result<>();
  }

  Result<> migrate_draft(const ConfigAddress& address, const SourceConfig& config) {
    const auto found = drafts_.find(address.to_string());
    const Draft existing = found == drafts_.end() ? Draft() : found->second;
    const contract::Precondition unchanged = contract::make_precondition(existing.revision);
    TRYV(context_.reconcile_property(
        "draft/" + address.to_string(), config.draft_content ? md5_hex(*config.draft_content) : "", existing.md5,
        [&]() -> Result<> {
          if (!config.draft_content)
            return context_.make_send_callback(contract::kDiscardDraft,
                                               {.address = address, .force = true, .if_match = unchanged.if_match})();
          TRYV(context_.make_send_callback(contract::kSaveDraft, {.address = address,
                                                                  .content = *config.draft_content,
                                                                  .allow_empty = true,
                                                                  .force = true,
                                                                  .precondition = unchanged})());
          ++counts_.drafts;
          return {};
        }));
    return {};
  }

  // Only with --prune, because a wrong address of the old server looks the same.
  Result<> prune() {
    std::vector<std::string> obsolete;
    for (const auto& [address, config] : environment_.migrated_by_address) {
      if (!config.deleted && !config.modified_locally && !source_addresses_.contains(address) &&
          is_same_migration_source(config.source, environment_.source_id))
        obsolete.push_back(address);
    }
    if (obsolete.empty()) return {};
    if (!context_.options.prune) {
      for (const std::string& address : obsolete)
        context_.report.problems.add(errors::MigrationObsolete{}, address);
      return {};
    }
    for (const std::string& address : obsolete)
      context_.target.print(errors::MigrationToBeDeleted{.address = address});
    TRYV(context_.target.confirm(
        errors::MigrationDeleteConfigs{.count = obsolete.size(), .source = environment_.source_id}));
    ExportManifest manifest;
    for (const std::string& address_text : obsolete) {
      TRY(const ConfigAddress address, ConfigAddress::parse(address_text));
      TRYV(grays_.sync(address, {}, false));
      manifest.configs[address_text.substr(environment_.name.size() + 1)].removed = true;
      if (manifest.configs.size() == kMaxConfigsPerBatch || address_text == obsolete.back())
        TRYV(send({}, std::exchange(manifest, {})));
    }
    return {};
  }

  std::string format_target_address(const SourceConfig& config) const {
    return environment_.target_address(config).to_string();
  }

  MigrationContext& context_;
  const EnvironmentMigration& environment_;
  MigrationReport::Counts& counts_;
  GrayReleaseImporter grays_;
  std::set<std::string> source_addresses_;
  std::set<std::string> synced_addresses_;                          // the addresses that have the old server's content
  std::set<std::pair<std::string, std::string>> missing_clusters_;  // with their applications
  std::map<std::string, Draft> drafts_;
};

}  // namespace

Result<> migrate_configs(MigrationContext& context, const EnvironmentMigration& environment) {
  GrayReleaseImporter grays(context.target, context.marks, context.options.force);
  if (context.inventory.environments.contains(environment.name)) TRYV(grays.load(environment.name));
  return ConfigMigrator(context, environment, std::move(grays)).run();
}

}  // namespace cc::importers
