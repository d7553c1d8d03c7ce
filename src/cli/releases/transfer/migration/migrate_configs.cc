#include "cli/releases/transfer/migration/migrate_configs.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/table.h"
#include "cli/address.h"
#include "cli/i18n.h"
#include "cli/releases/transfer/gray_importer.h"
#include "cli/releases/transfer/import_request.h"
#include "cli/terminal.h"
#include "contract/configs/drafts.h"
#include "contract/scopes/applications.h"
#include "net/http/errors.h"

namespace cc::cli {
namespace {

// Per revision.
constexpr std::size_t kMaxBatchReleases = 2000, kMaxBatchBytes = 4u << 20;

bool fits_one_revision(std::span<const importers::SourceConfig> configs) {
  std::size_t releases = 0, bytes = 0;
  for (const importers::SourceConfig& config : configs) {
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
        options_(context.options),
        source_addresses_(environment.source_addresses) {
    options_.migration_source = environment.source.source_id;
    options_.is_migration = true;
  }

  Result<> run() {
    TRYV(migrate_clusters());
    TRY(const auto drafts, context_.session.list_all(contract::kListDrafts, {{environment_.name}}));
    for (const Draft& draft : drafts)
      drafts_.emplace(draft.address, draft);
    TRYV(migrate_batches());
    TRYV(prune());
    counts_.gray_releases = grays_.change_count();
    return {};
  }

 private:
  // Also the empty ones, which pipelines expect.
  Result<> migrate_clusters() {
    TRY(const auto clusters,
        context_.session.list_all(contract::kListConfigClusters, {.environment = environment_.name}));
    std::set<std::pair<std::string, std::string>> existing;
    for (const ConfigCluster& cluster : clusters)
      existing.emplace(cluster.application, cluster.name);
    for (const importers::ApolloApplication& application : environment_.source.apollo_applications) {
      for (const auto& [name, description] : application.cluster_descriptions) {
        if (name == importers::kDefaultConfigCluster || !context_.applications.contains(application.id)) continue;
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
    const std::span<const importers::SourceConfig> configs = environment_.source.configs;
    ProgressBar progress(tr("{}: configs", environment_.name), configs.size());
    for (std::size_t first = 0; first < configs.size(); first += kMaxConfigsPerBatch) {
      const auto part = configs.subspan(first, std::min(kMaxConfigsPerBatch, configs.size() - first));
      TRYV(migrate_batch({part.begin(), part.end()}));
      progress.advance(part.size());
    }
    return {};
  }

  Result<> migrate_batch(std::vector<importers::SourceConfig> batch) {
    std::erase_if(batch, [&](const importers::SourceConfig& config) {
      return !context_.applications.contains(config.application) ||
             missing_clusters_.contains({config.application, config.cluster});
    });
    TRYV(environment_.source.fetch_configs(batch, [&](const importers::SourceConfig& config) {
      const auto existing = environment_.target_md5_by_address.find(format_target_address(config));
      return existing == environment_.target_md5_by_address.end() || existing->second != md5_hex(config.content);
    }));
    const auto unreleased = std::ranges::partition(batch, &importers::SourceConfig::is_released);
    const std::span released(batch.begin(), unreleased.begin());
    for (importers::SourceConfig& config : released) {
      // Clients without a credential get no secret config, and only they can decrypt this one.
      if (!config.encrypted_data_key.empty() && context_.allows_anonymous_read(environment_, config.application))
        config.is_secret = false;
      std::vector<MessageArg> reason;
      importers::fall_back_to_text_if_invalid(config, reason);
      if (!reason.empty())
        context_.report.notes[tr("treated as text because they are invalid in their format")].insert(
            format_target_address(config));
    }
    for (const importers::SourceConfig& config : unreleased)
      source_addresses_.erase(format_target_address(config));
    TRYV(publish(released));
    for (const importers::SourceConfig& config : batch)
      TRYV(migrate_unpublished(config));
    return context_.import_state.flush();
  }

  // Bisects a batch that is too large or is rejected, until the offending config is isolated.
  Result<> publish(std::span<importers::SourceConfig> configs) {
    if (configs.empty()) return {};
    if (configs.size() == 1 || fits_one_revision(configs)) {
      ConfigTree tree;
      for (const importers::SourceConfig& config : configs)
        add_to_tree(config, tree);
      Result<> sent = send(std::move(tree));
      if (sent || (sent.error().code != Code::invalid_argument && !is_too_large_error(sent.error()))) return sent;
      if (configs.size() == 1) return retry_with_shorter_history(configs.front(), sent.error());
    }
    TRYV(publish(configs.first(configs.size() / 2)));
    return publish(configs.subspan(configs.size() / 2));
  }

  Result<> retry_with_shorter_history(importers::SourceConfig& config, const Error& error) {
    // The limit of a proxy can be raised, and a history cannot be added later.
    if (config.history.empty() || !is_too_large_error(error) || error.is<errors::ProxyRefusesSize>()) {
      context_.report.problems[localize_error(error)].insert(format_target_address(config));
      return {};
    }
    config.history.erase(config.history.begin(), config.history.end() - (std::ssize(config.history) / 2));
    report_truncated_history(format_target_address(config));
    return publish({&config, 1});
  }

  void report_truncated_history(const std::string& scope) {
    context_.report.notes[tr("some earlier releases are not migrated, such as those that are too large")].insert(scope);
  }

  Result<> send(ConfigTree tree) {
    TRY(const ImportResult outcome, import_tree(context_.session, options_, environment_.name, "", std::move(tree)));
    MigrationReport& report = context_.report;
    for (const contract::ImportedConfig& config : outcome.published) {
      ++(config.unchanged ? counts_.unchanged : counts_.published);
      synced_addresses_.insert(config.address);
      if (!config.unchanged && !config.plaintext_secrets.empty())
        report.notes[tr("these have passwords in clear text; to list them: config-center secret find")].insert(
            config.address);
    }
    counts_.deleted += outcome.deleted.size();
    counts_.historical_releases += outcome.imported_history_count;
    if (outcome.skipped_history_count > 0) report_truncated_history(environment_.name);
    for (const std::string& address : outcome.retained_configs.value_or(std::vector<std::string>()))
      report.record_local_modification(address);
    for (const contract::ImportConflict& conflict : outcome.conflicts) {
      report
          .problems[tr("these have changed on both sides, or have a different origin here. Make them match, "
                       "add them to `exclude`, or overwrite all changes with --force")]
          .insert(conflict.address);
    }
    for (const std::string& source : outcome.other_sources)
      report.notes[tr("this environment also has configs from {}: clients get the configs from all sources", source)]
          .insert(environment_.name);
    return {};
  }

  // A draft or a gray release is based on the old server's content. Beside another content, it can only end.
  Result<> migrate_unpublished(const importers::SourceConfig& config) {
    const ConfigAddress address = environment_.target_address(config);
    const std::string address_text = address.to_string();
    for (const Error& error : config.unsupported_features)
      context_.report.problems[localize_error(error)].insert(address_text);
    const bool is_equal = config.is_released ? synced_addresses_.contains(address_text)
                                             : !environment_.target_md5_by_address.contains(address_text);
    if (config.gray_releases && (is_equal || config.gray_releases->empty()))
      TRYV(context_.record_step_result(address_text, grays_.sync(address, *config.gray_releases, config.is_secret)));
    return is_equal || !config.draft_content ? migrate_draft(address, config) : Result<>();
  }

  Result<> migrate_draft(const ConfigAddress& address, const importers::SourceConfig& config) {
    const auto found = drafts_.find(address.to_string());
    const Draft existing = found == drafts_.end() ? Draft() : found->second;
    const contract::Precondition unchanged = contract::make_precondition(existing.revision);
    TRYV(context_.reconcile_property(
        "draft/" + address.to_string(), config.draft_content ? md5_hex(*config.draft_content) : "", existing.md5,
        [&]() -> Result<> {
          if (!config.draft_content)
            return context_.make_send_callback(contract::kDiscardDraft,
                                               {.address = address, .force = true, .if_match = unchanged.if_match})();
          TRYV(context_.session.call(contract::kSaveDraft, {.address = address,
                                                            .content = *config.draft_content,
                                                            .allow_empty = true,
                                                            .force = true,
                                                            .precondition = unchanged}));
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
          is_same_migration_source(config.source, environment_.source.source_id))
        obsolete.push_back(address);
    }
    if (obsolete.empty()) return {};
    if (!options_.prune) {
      context_.report
          .problems[tr(
              "these were deleted on the old server, or have a different address now; to delete them here: --prune")]
          .insert(obsolete.begin(), obsolete.end());
      return {};
    }
    for (const std::string& address : obsolete)
      fmt::print(stderr, "{}", tr("to be deleted: {}\n", escape_for_terminal(address)));
    TRYV(context_.session.confirm(tr_plural(obsolete.size(), "delete {} config that is not in {}",
                                            "delete {} configs that are not in {}", obsolete.size(),
                                            escape_for_terminal(environment_.source.source_id))));
    ConfigTree tree;
    for (const std::string& address_text : obsolete) {
      TRY(const ConfigAddress address, parse_config_address(address_text));
      TRYV(grays_.sync(address, {}, false));
      tree.manifest.configs[address_text.substr(environment_.name.size() + 1)].removed = true;
      if (tree.manifest.configs.size() == kMaxConfigsPerBatch || address_text == obsolete.back())
        TRYV(send(std::exchange(tree, {})));
    }
    return {};
  }

  std::string format_target_address(const importers::SourceConfig& config) const {
    return environment_.target_address(config).to_string();
  }

  MigrationContext& context_;
  const EnvironmentMigration& environment_;
  MigrationReport::Counts& counts_;
  GrayReleaseImporter grays_;
  ImportOptions options_;
  std::set<std::string> source_addresses_;
  std::set<std::string> synced_addresses_;                          // the addresses that have the old server's content
  std::set<std::pair<std::string, std::string>> missing_clusters_;  // with their applications
  std::map<std::string, Draft> drafts_;
};

}  // namespace

Result<> migrate_configs(MigrationContext& context, const EnvironmentMigration& environment) {
  TRY(GrayReleaseImporter grays,
      GrayReleaseImporter::create(context.session, context.import_state, environment.name, context.options.force));
  return ConfigMigrator(context, environment, std::move(grays)).run();
}

}  // namespace cc::cli
