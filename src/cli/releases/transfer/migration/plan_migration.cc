#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/file.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/i18n.h"
#include "cli/releases/transfer/import_target.h"
#include "cli/releases/transfer/migration/migrate_access.h"
#include "cli/releases/transfer/migration/migration.h"
#include "cli/releases/transfer/migration/migration_context.h"
#include "cli/table_output.h"
#include "cli/terminal.h"
#include "contract/identity/teams.h"
#include "contract/identity/users.h"
#include "contract/scopes/applications.h"
#include "contract/scopes/environments.h"
#include "importers/migration/planner.h"

namespace cc::cli {
namespace {

using importers::MigrationPlan;

Result<> check_plan_options(const ImportOptions& options) {
  const ImportSourceFlags& source = options.source_flags;
  if ((source.product != "apollo" && source.product != "nacos") || !is_server_url(options.source_path))
    return usage_error(tr("--plan needs the URL of a running Apollo or Nacos"));
  const bool has_all_environments = source.product == "nacos" || !source.user.empty();
  if (has_all_environments && !(options.target_scope.empty() && source.environment.empty()))
    return usage_error(
        tr("the plan covers all environments: choose their targets in it, not with --to and --source-environment"));
  if (!has_all_environments && options.target_scope.empty() && source.environment.empty())
    return usage_error(
        tr("for the Apollo portal, add --user with a super administrator; for a config service, add --to ENVIRONMENT"));
  std::error_code error;
  if (!options.force && std::filesystem::exists(options.plan_file, error))
    return fail(Code::already_exists,
                tr("{} exists, and may have your edits: choose another name, or add --force", options.plan_file));
  return {};
}

struct EnvironmentSize {
  std::size_t configs = 0, drafts = 0, gray_releases = 0;
};

// Reads each config, so that the plan can name what cannot be migrated.
Result<EnvironmentSize> scan_environment(MigrationPlan& plan, const std::string& name,
                                         const importers::SourceOptions& credentials, const NameMappings& mappings) {
  TRY(importers::SourceEnvironment old, importers::fetch_source_environment(plan, name, credentials, mappings));
  std::erase_if(old.configs, [&](const importers::SourceConfig& config) { return is_excluded(plan, config); });
  EnvironmentSize size;
  std::map<std::string, std::string> sources;
  ProgressBar progress(tr("{}: configs", escape_for_terminal(name)), old.configs.size());
  for (std::size_t first = 0; first < old.configs.size(); first += kMaxConfigsPerBatch) {
    const auto part = std::span(old.configs).subspan(first, std::min(kMaxConfigsPerBatch, old.configs.size() - first));
    std::vector<importers::SourceConfig> batch(part.begin(), part.end());
    TRYV(old.fetch_configs(batch, [](const importers::SourceConfig&) { return false; }));
    for (const importers::SourceConfig& config : batch) {
      const auto add_skipped = [&](const std::string& reason) {
        plan.not_migrated.emplace_back(tr("{}: {}", name + " " + config.source_name, reason));
      };
      size.configs += config.is_released ? 1 : 0;
      size.drafts += config.draft_content ? 1 : 0;
      size.gray_releases += config.gray_releases ? config.gray_releases->size() : 0;
      for (const Error& error : config.unsupported_features)
        add_skipped(localize_error(error));
      if (const std::string problem = describe_import_problem(config, plan.environments.at(name).target, sources);
          !problem.empty())
        add_skipped(problem);
      if (config.is_secret && config.encrypted_data_key.empty() &&
          !old.auth_by_application[config.application].needs_credential)
        add_skipped(tr("reading it without a login. It becomes a secret config, so its clients need an access key"));
      if (config.content.size() > SizeLimits{}.max_content_bytes)
        add_skipped(tr("its size is {}; set server.max_content on the nodes to at least that",
                       format_byte_size(config.content.size())));
      sources.emplace(config.path(), config.source_name);
    }
    progress.advance(batch.size());
  }
  return size;
}

Result<> annotate_name_conflicts(Session& session, const ImportStateStore& marks, MigrationPlan& plan) {
  const auto annotate = [&](auto& planned, const std::string& kind, const std::set<std::string>& existing) {
    for (auto& [name, entry] : planned) {
      if (entry.use_existing || !existing.contains(name) || is_created_by_migration(marks, kind, name)) continue;
      const std::string reason = tr(
          "the name is taken here. If it is the same user or team, add `existing: true` in the plan; otherwise remove "
          "it there");
      entry.comments.emplace_back(reason);
      plan.not_migrated.emplace_back(tr("{}: {}", name, reason));
    }
  };
  TRY(const std::set<std::string> users, list_names(session, contract::kListUsers));
  annotate(plan.users, "user", users);
  TRY(const std::set<std::string> teams, list_names(session, contract::kListTeams));
  annotate(plan.teams, "team", teams);
  TRY(const std::set<std::string> applications, list_names(session, contract::kListApplications));
  for (auto& [name, application] : plan.applications) {
    if (applications.contains(name))
      application.comments.emplace_back(
          tr("It exists here. The migrated roles and access keys also apply to its other configs."));
  }
  return {};
}

std::string format_apply_command(const ImportOptions& options) {
  const ImportSourceFlags& source = options.source_flags;
  std::string command = "config-center apply " + options.plan_file;
  if (source.product == "nacos" && !source.password_source.file.empty())
    command += " --password-file " + source.password_source.file;
  if (!source.token_file.empty()) command += " --token-file " + source.token_file;
  if (!source.ca_file.empty()) command += " --source-ca-file " + source.ca_file;
  return command;
}

}  // namespace

Result<int> plan_migration(Session& session, const ImportOptions& options) {
  TRYV(check_plan_options(options));
  ImportStateStore marks(session, options.source_flags.product);
  TRYV(marks.load());
  TRY(const std::set<std::string> environments, list_names(session, contract::kListEnvironments));
  TRY(const importers::SourceOptions source,
      make_importer_options(options.source_flags, options.source_path,
                            make_import_target(session, {.environment = options.target_scope})));
  TRY(const NameMappings mappings, source.target.load_mappings());
  MigrationPlan plan;
  {
    const WaitIndicator waiting(tr("reading {}", escape_for_terminal(options.source_path)));
    TRY(plan, options.source_flags.product == "nacos"
                  ? importers::plan_nacos_migration(source, mappings, environments)
                  : importers::plan_apollo_migration(source, options.source_flags.verify_server_url));
  }
  plan.exclude.insert(plan.exclude.end(), options.source_flags.exclude_patterns.begin(),
                      options.source_flags.exclude_patterns.end());
  TRYV(annotate_name_conflicts(session, marks, plan));

  TextTable table(translate_table_headers({"SOURCE", "ENVIRONMENT", "CONFIGS", "DRAFTS", "GRAY RELEASES"}));
  boost::json::array items, left_behind;
  for (auto& [name, environment] : plan.environments) {
    if (environment.target.empty()) {
      table.add_row({name, tr("stays behind"), "", "", ""});
      continue;
    }
    TRY(const EnvironmentSize size,
        scan_environment(plan, name, source, importers::merge_planned_mappings(plan, mappings)));
    environment.comments.emplace_back(
        tr("configs: {}, drafts: {}, gray releases: {}", size.configs, size.drafts, size.gray_releases));
    table.add_row(make_row(
        name, environments.contains(environment.target) ? environment.target : tr("{} (new)", environment.target),
        size.configs, size.drafts, size.gray_releases));
    items.push_back({{"source", name}, {"to", environment.target}, {"configs", size.configs}});
  }
  for (const MessageArg& reason : plan.not_migrated)
    left_behind.emplace_back(localize_message(reason));
  TRYV(write_output_file(options.plan_file, importers::serialize_plan(plan, localize_message)));
  TRYV(session.print({{"plan", options.plan_file}, {"environments", items}, {"left_behind", left_behind}}, [&] {
    return table.render() +
           tr("applications: {}, teams: {}, users: {}; nothing was changed\n", plan.applications.size(),
              plan.teams.size(), plan.users.size()) +
           tr("Review and edit {}; what stays behind is listed at the end. Then run: {}\n", options.plan_file,
              format_apply_command(options));
  }));
  return 0;
}

}  // namespace cc::cli
