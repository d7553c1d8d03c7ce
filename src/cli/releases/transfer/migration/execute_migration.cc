#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/file.h"
#include "base/text/table.h"
#include "cli/i18n.h"
#include "cli/releases/transfer/import_target.h"
#include "cli/releases/transfer/migration/mapping_migrator.h"
#include "cli/releases/transfer/migration/migrate_access.h"
#include "cli/releases/transfer/migration/migrate_configs.h"
#include "cli/releases/transfer/migration/migration.h"
#include "cli/releases/transfer/migration/migration_context.h"
#include "cli/releases/transfer/verify_import.h"
#include "cli/terminal.h"
#include "contract/configs/configs.h"
#include "contract/configs/migration.h"
#include "contract/scopes/environments.h"
#include "importers/nacos_client.h"

namespace cc::cli {
namespace {

Result<> validate_migration_options(const Session& session, const ImportOptions& options) {
  if (options.as_drafts || options.show_diff || options.review.is_set() || options.split_by_application ||
      options.allow_split || session.no_wait || !options.format_overrides.empty() ||
      !options.read_options.include_glob.empty()) {
    return usage_error(
        tr("a plan cannot be used with --draft, --diff, --change-request, --by-application, --in-parts, "
           "--no-wait, --format or --include"));
  }
  return {};
}

// Checked up front, so that the migration does not fail halfway.
Result<> check_target_rules(MigrationContext& context) {
  if (!context.session.emergency_reason.empty()) return {};
  TRY(const auto targets, context.session.list_all(contract::kListEnvironments));
  for (const contract::EnvironmentResponse& target : targets) {
    for (const auto& [name, planned] : context.plan.environments) {
      if (planned.target != target.name || (target.approvals == 0 && !target.frozen_until)) continue;
      return fail(Code::conflict,
                  tr("{} needs approvals or is frozen, and a migration does not ask for reviews; nothing "
                     "was changed. Have the plan reviewed, and add --emergency REASON",
                     target.name));
    }
  }
  return {};
}

void select_configs(MigrationContext& context, EnvironmentMigration& environment) {
  std::map<std::string, std::string> sources;
  std::erase_if(environment.source.configs, [&](const importers::SourceConfig& config) {
    environment.source_addresses.insert(environment.target_address(config).to_string());
    if (is_excluded(context.plan, config)) return true;
    const bool has_shared_name = context.plan.kind == importers::SourceKind::apollo &&
                                 config.source_name.starts_with(context.plan.shared_application + "+");
    const std::string problem =
        has_shared_name ? tr("all applications would read these configs here: add them to `exclude`")
        : context.plan.applications.contains(config.application)
            ? describe_import_problem(config, environment.name, sources)
            : tr("the plan does not include the application {}: add it to `applications`, or its configs to `exclude`",
                 config.application);
    sources.emplace(config.path(), config.source_name);
    if (!problem.empty()) context.report.problems[problem].insert(config.source_name);
    return !problem.empty();
  });
}

Result<> load_target_environment(Session& session, EnvironmentMigration& environment) {
  TRY(const auto configs, session.list_all(contract::kListConfigs, {{environment.name}}));
  for (const contract::ConfigInfo& config : configs)
    environment.target_md5_by_address.emplace(config.address, config.md5);
  TRY(const auto imported, session.list_all(contract::kListMigratedConfigs, {environment.name}));
  for (const MigratedConfig& config : imported)
    environment.migrated_by_address.emplace(config.address, config);
  return {};
}

// Reads both sides, and then changes this one.
class Migrator {
 public:
  Migrator(MigrationContext& context, const importers::SourceOptions& credentials, NameMappings mappings)
      : context_(context), credentials_(credentials), mappings_(context, std::move(mappings)) {}

  Result<> prepare() {
    const importers::MigrationPlan& plan = context_.plan;
    TRYV(check_target_rules(context_));
    TRY(existing_, list_names(context_.session, contract::kListEnvironments));
    for (const auto& [name, planned] : plan.environments) {
      if (planned.target.empty()) continue;
      const WaitIndicator waiting(tr("reading {}", escape_for_terminal(name)));
      EnvironmentMigration environment{.name = planned.target, .description = planned.description};
      TRY(environment.source,
          importers::fetch_source_environment(plan, name, credentials_, mappings_.planned_mappings()));
      select_configs(context_, environment);
      if (existing_.contains(planned.target)) TRYV(load_target_environment(context_.session, environment));
      TRYV(mappings_.check_conflicts(environment));
      environments_.emplace(planned.target, std::move(environment));
    }
    if (plan.kind != importers::SourceKind::nacos || plan.users.empty()) return {};
    TRY(importers::NacosClient server, importers::NacosClient::connect(credentials_));
    TRY(importers::NacosAccounts accounts, server.fetch_accounts());
    password_hashes_ = std::move(accounts.password_hashes);
    return {};
  }

  Result<> print_addresses() const {
    TextTable table(translate_table_headers({"SOURCE", "CONFIG"}));
    boost::json::array configs;
    for (const auto& [name, environment] : environments_) {
      for (const importers::SourceConfig& config : environment.source.configs) {
        table.add_row({config.source_name, environment.target_address(config).to_string()});
        configs.push_back(
            {{"source", config.source_name}, {"address", environment.target_address(config).to_string()}});
      }
    }
    boost::json::object json = context_.report.to_json();
    json["configs"] = std::move(configs);
    return context_.session.print(
        json, [&] { return table.render() + context_.report.to_text() + tr("nothing was changed") + "\n"; });
  }

  // Restrict access to an application before importing its configs.
  Result<> execute() {
    for (const auto& [name, environment] : environments_) {
      const EnvironmentUpdate created{.name = environment.name, .description = environment.description};
      TRY(const bool exists,
          context_.ensure_exists("environment/" + environment.name, existing_.contains(environment.name),
                                 context_.make_send_callback(contract::kPutEnvironment, created)));
      if (!exists) {
        return fail(Code::not_found, tr("the environment {} is missing here: remove it from `to` in the plan, "
                                        "or restore everything that was deleted with --force",
                                        escape_for_terminal(environment.name)));
      }
    }
    TRYV(migrate_ownership(context_, password_hashes_, environments_));
    TRYV(mappings_.apply());
    for (const auto& [name, environment] : environments_) {
      TRYV(migrate_client_access(context_, environment));
      TRYV(migrate_configs(context_, environment));
    }
    return {};
  }

 private:
  MigrationContext& context_;
  const importers::SourceOptions& credentials_;
  MappingMigrator mappings_;
  std::set<std::string> existing_;  // the environments here
  EnvironmentMigrations environments_;
  std::map<std::string, std::string> password_hashes_;
};

Result<VerificationReport> verify_plan(const MigrationContext& context, const importers::SourceOptions& credentials) {
  std::vector<MigrationSource> sources;
  std::vector<std::string> left_behind;
  for (const auto& [name, planned] : context.plan.environments) {
    if (planned.target.empty()) {
      left_behind.push_back(context.plan.kind == importers::SourceKind::nacos ? planned.nacos_namespace : name);
      continue;
    }
    MigrationSource& source = sources.emplace_back();
    source.flags = context.options.source_flags;
    if (!planned.admin_service_url.empty()) source.flags.verify_server_url = planned.config_service_url;
    source.source = {.kind = context.plan.kind,
                     .options = importers::make_source_options(context.plan, name, credentials),
                     .exclude_patterns = context.plan.exclude};
  }
  return verify_migration(context.session, sources, left_behind);
}

// A failed verification does not undo the migration.
Result<int> finish_migration(const MigrationContext& context, const importers::SourceOptions& credentials) {
  Result<VerificationReport> verification = verify_plan(context, credentials);
  boost::json::object json = context.report.to_json();
  if (verification) json["verification"] = verification->json;
  TRYV(
      context.session.print(json, [&] { return context.report.to_text() + (verification ? verification->text : ""); }));
  if (!verification) return fail(std::move(verification).error().with_context(tr("the migration is not verified")));
  if (!context.report.problems.empty())
    return fail(Code::conflict, tr("the migration is not complete: review what was not moved, then run it again"));
  return verification->passed ? 0 : 1;
}

}  // namespace

Result<int> execute_migration(Session& session, ImportOptions options) {
  TRY(const std::string text, read_file(options.source_path));
  auto parsed = importers::parse_plan(text, options.source_path);
  if (!parsed) return usage_error(std::move(parsed).error());
  TRYV(validate_migration_options(session, options));
  importers::MigrationPlan& plan = *parsed;
  plan.exclude.insert(plan.exclude.end(), options.source_flags.exclude_patterns.begin(),
                      options.source_flags.exclude_patterns.end());
  options.source_flags.product = plan.product_name();
  options.source_flags.shared_application = plan.shared_application;
  if (options.source_flags.user.empty()) options.source_flags.user = plan.user;
  importers::SourceOptions credentials{.url = plan.server_url, .target = make_import_target(session, {})};
  TRYV(load_source_credentials(options.source_flags, credentials));

  MigrationContext context{.session = session, .options = options, .plan = plan};
  if (options.verify_only) return finish_migration(context, credentials);
  TRYV(context.import_state.load());
  TRY(NameMappings mappings, credentials.target.load_mappings());
  Migrator migrator(context, credentials, std::move(mappings));
  TRYV(migrator.prepare());
  if (session.dry_run) {
    TRYV(migrator.print_addresses());
    return context.report.problems.empty() ? 0 : 1;
  }
  Result<> changed = migrator.execute();
  Result<> stored = context.import_state.flush();
  if (changed && stored) return finish_migration(context, credentials);
  fmt::print(stderr, "{}", context.report.to_text());
  return fail(std::move(changed ? stored : changed)
                  .error()
                  .with_advice(tr("\nThe migration stopped. Run it again to continue")));
}

}  // namespace cc::cli
