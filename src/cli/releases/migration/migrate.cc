#include <algorithm>
#include <filesystem>
#include <iterator>
#include <memory>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/file.h"
#include "base/text/table.h"
#include "cli/commands.h"
#include "cli/i18n.h"
#include "cli/releases/migration/import_command.h"
#include "cli/releases/migration/source_options.h"
#include "cli/releases/migration/verify_command.h"
#include "cli/releases/transfer/import_flow.h"
#include "cli/releases/transfer/import_target.h"
#include "cli/session.h"
#include "cli/table_output.h"
#include "importers/migration/migration.h"

namespace cc::cli {
namespace {

using importers::MigrationPlan;
using importers::MigrationReport;

struct MigrateOptions {
  SourceFlags source;
  ImportOptions import;  // also has the argument, --to, --exclude, --force, --prune and --message of the other commands
  std::string name, plan_file = "plan.yaml";
  bool verifies = false, is_same_server = false;
};

Result<> validate_name_option(const std::string& name) {
  if (auto valid = importers::validate_migration_name(name); !name.empty() && !valid)
    return usage_error(std::move(valid).error());
  return {};
}

// --- plan ---

Result<> validate_plan_options(const MigrateOptions& options) {
  const SourceFlags& source = options.source;
  if (!is_server_url(options.import.source_path))
    return usage_error(
        tr("a plan needs the URL of a running Apollo or Nacos. For an export, use: config-center migrate import"));
  const bool has_all_environments = source.product == "nacos" || !source.user.empty();
  const bool names_environment = !options.import.target_scope.empty() || !source.environment.empty();
  if (has_all_environments && names_environment)
    return usage_error(
        tr("the plan covers all environments: choose their targets in it, not with --to and --source-environment"));
  if (!has_all_environments && !names_environment)
    return usage_error(
        tr("for the Apollo portal, add --user with a super administrator; for a config service, add --to ENVIRONMENT"));
  std::error_code error;
  if (!options.import.force && std::filesystem::exists(options.plan_file, error))
    return fail(Code::already_exists,
                tr("{} exists, and may have your edits: choose another name, or add --force", options.plan_file));
  return validate_name_option(options.name);
}

std::string format_run_command(const MigrateOptions& options) {
  const SourceFlags& source = options.source;
  std::string command = "config-center migrate run " + options.plan_file;
  if (!source.password_source.file.empty()) command += " --password-file " + source.password_source.file;
  if (!source.token_file.empty()) command += " --token-file " + source.token_file;
  if (!source.ca_file.empty()) command += " --source-ca-file " + source.ca_file;
  return command;
}

Result<> write_plan(Session& session, const MigrateOptions& options) {
  TRYV(validate_plan_options(options));
  TRY(importers::SourceOptions source,
      make_importer_options(options.source, options.import.source_path,
                            make_import_target(session, {.environment = options.import.target_scope})));
  TRY(const importers::ProposedPlan proposed,
      propose_plan(connect_importers(session), {.kind = options.source.kind(),
                                                .source = std::move(source),
                                                .config_service_url = options.source.read_url,
                                                .name = options.name,
                                                .exclude = options.import.exclude_patterns}));
  const MigrationPlan& plan = proposed.plan;
  TextTable table(translate_table_headers({"SOURCE", "ENVIRONMENT", "CONFIGS", "DRAFTS", "GRAY RELEASES"}));
  boost::json::array items, left_behind, collisions;
  for (const auto& [name, environment] : plan.environments) {
    if (environment.target.empty()) {
      table.add_row({name, tr("stays behind"), "", "", ""});
      continue;
    }
    const importers::ProposedPlan::Size& size = proposed.sizes.at(name);
    table.add_row(make_row(name, size.is_new ? tr("{} (new)", environment.target) : environment.target, size.configs,
                           size.drafts, size.gray_releases));
    items.push_back({{"source", name}, {"to", environment.target}, {"configs", size.configs}});
  }
  for (const MessageArg& reason : plan.not_migrated)
    left_behind.emplace_back(localize_message(reason));
  std::string warnings;
  for (const MessageArg& collision : plan.collisions) {
    collisions.emplace_back(localize_message(collision));
    warnings += escape_for_terminal(localize_message(collision)) + "\n";
  }
  TRYV(write_output_file(options.plan_file, serialize_plan(plan, localize_message)));
  const boost::json::object json{{"plan", options.plan_file},
                                 {"name", plan.name},
                                 {"environments", items},
                                 {"collisions", collisions},
                                 {"left_behind", left_behind}};
  return session.print(json, [&] {
    return table.render() + warnings +
           tr("applications: {}, teams: {}, users: {}; nothing was changed\n", plan.applications.size(),
              std::ranges::count(plan.teams | std::views::values, false, &importers::PlannedTeam::is_optional),
              plan.users.size()) +
           tr("Review and edit {}; what stays behind is listed at the end. Then run: {}\n", options.plan_file,
              format_run_command(options));
  });
}

// --- run ---

std::string format_remarks(const importers::Remarks& remarks, bool are_problems) {
  constexpr std::size_t kMaxReasons = 10;
  std::string out;
  std::size_t count = 0;
  for (const auto& [message, names] : remarks.by_english_text() | std::views::values) {
    if (count++ == kMaxReasons)
      return out + tr("and {} more; -o json lists all\n", remarks.by_english_text().size() - kMaxReasons);
    const std::string reason = localize_message(message);
    out += fmt::format("{}\n  {}\n", escape_for_terminal(are_problems ? tr("not moved: {}", reason) : reason),
                       format_name_sample(names));
  }
  return out;
}

boost::json::array remarks_to_json(const importers::Remarks& remarks) {
  boost::json::array out;
  for (const auto& [message, names] : remarks.by_english_text() | std::views::values)
    out.push_back({{"message", localize_message(message)}, {"names", boost::json::array(names.begin(), names.end())}});
  return out;
}

std::string format_report(const MigrationReport& report) {
  std::string reasons = format_remarks(report.problems, true) + format_remarks(report.notes, false);
  if (report.counts_by_environment.empty()) return reasons;
  TextTable table(translate_table_headers(
      {"ENVIRONMENT", "PUBLISHED", "UNCHANGED", "DELETED", "EARLIER RELEASES", "DRAFTS", "GRAY RELEASES"}));
  for (const auto& [name, counts] : report.counts_by_environment)
    table.add_row(make_row(name, counts.published, counts.unchanged, counts.deleted, counts.historical_releases,
                           counts.drafts, counts.gray_releases));
  return reasons + table.render() +
         tr("other changes, such as to users, teams and access keys: {}\n", report.non_config_change_count);
}

boost::json::object report_to_json(const MigrationReport& report) {
  boost::json::object environments;
  for (const auto& [name, counts] : report.counts_by_environment) {
    environments[name] = {{"published", counts.published}, {"unchanged", counts.unchanged},
                          {"deleted", counts.deleted},     {"earlier_releases", counts.historical_releases},
                          {"drafts", counts.drafts},       {"gray_releases", counts.gray_releases}};
  }
  return {{"problems", remarks_to_json(report.problems)},
          {"notes", remarks_to_json(report.notes)},
          {"environments", std::move(environments)},
          {"other_changes", report.non_config_change_count}};
}

Result<> print_dry_run(Session& session, const MigrationReport& report) {
  TextTable table(translate_table_headers({"SOURCE", "CONFIG"}));
  boost::json::array configs;
  for (const auto& [source_name, address] : report.configs) {
    table.add_row({source_name, address});
    configs.push_back({{"source", source_name}, {"address", address}});
  }
  boost::json::object json = report_to_json(report);
  json["configs"] = std::move(configs);
  return session.print(json, [&] {
    return table.render() + format_remarks(report.problems, true) + format_remarks(report.notes, false) +
           tr("nothing was changed") + "\n";
  });
}

struct LoadedPlan {
  MigrationPlan plan;
  importers::SourceOptions credentials;
};

// Completes the flags from the plan.
Result<LoadedPlan> load_plan(Session& session, MigrateOptions& options) {
  const std::string& file = options.import.source_path;
  std::error_code error;
  if (is_server_url(file) || file.ends_with(".zip") || std::filesystem::is_directory(file, error))
    return usage_error(
        tr("{} is not a plan. Write one with `migrate plan`, or import one environment with `migrate import`", file));
  TRY(const std::string text, read_file(file));
  auto parsed = importers::parse_plan(text, file);
  if (!parsed) return usage_error(std::move(parsed).error());
  LoadedPlan loaded{.plan = apply_new_names(*std::move(parsed)),
                    .credentials = {.target = make_import_target(session, {})}};
  MigrationPlan& plan = loaded.plan;
  std::ranges::copy(options.import.exclude_patterns, std::back_inserter(plan.exclude));
  SourceFlags& flags = options.source;
  flags.product = product_name(plan.kind);
  // Apollo's portal is optional here, so nobody is asked for its password.
  const bool has_password = flags.password_source.from_stdin || !flags.password_source.file.empty();
  if (flags.user.empty() && (plan.kind == importers::SourceKind::nacos || has_password)) flags.user = plan.user;
  loaded.credentials.url = plan.server_url;
  TRYV(load_source_credentials(flags, loaded.credentials));
  return loaded;
}

Result<int> run_migration(Session& session, MigrateOptions options) {
  TRY(const LoadedPlan loaded, load_plan(session, options));
  MigrationReport report;
  if (Result<> ran = run_plan(connect_importers(session), loaded.plan,
                              {.credentials = loaded.credentials,
                               .comment = options.import.message,
                               .force = options.import.force,
                               .prune = options.import.prune,
                               .is_same_server = options.is_same_server},
                              report);
      !ran) {
    fmt::print(stderr, "{}", format_report(report));
    return fail(std::move(ran).error());
  }
  if (session.dry_run) {
    TRYV(print_dry_run(session, report));
    return report.problems.empty() ? 0 : 1;
  }
  // A failed verification does not undo the migration.
  Result<VerificationReport> verification = verify_plan(session, options.source, loaded.plan, loaded.credentials);
  boost::json::object json = report_to_json(report);
  if (verification) json["verification"] = verification->json;
  TRYV(session.print(json, [&] { return format_report(report) + (verification ? verification->text : ""); }));
  if (!verification) return fail(std::move(verification).error().with_context(tr("the migration is not verified")));
  if (!report.problems.empty())
    return fail(Code::conflict, tr("the migration is not complete: review what was not moved, then run it again"));
  return verification->passed ? 0 : 1;
}

// --- verify ---

Result<VerificationReport> verify_source(Session& session, MigrateOptions& options) {
  const ImportOptions& import = options.import;
  if (options.source.product.empty()) {
    TRY(const LoadedPlan loaded, load_plan(session, options));
    return verify_plan(session, options.source, loaded.plan, loaded.credentials);
  }
  TRY(const AddressFilter scope, parse_import_scope(import.target_scope));
  TRYV(validate_verification_flags(options.source, import.source_path));
  TRYV(session.call(contract::kReadEnvironment, {scope.environment}));
  TRY(const auto source,
      read_third_party_source(options.source, import, make_import_target(session, scope), /*with_history=*/false));
  return verify_import(session, options.source, source);
}

Result<int> verify_migration(Session& session, MigrateOptions options) {
  TRY(const VerificationReport report, verify_source(session, options));
  TRYV(session.print(report.json, [&] { return report.text; }));
  return report.passed ? 0 : 1;
}

}  // namespace

void add_migrate_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<MigrateOptions>();
  ImportOptions& import = options->import;
  const std::vector<std::string> products{"apollo", "consul", "nacos", "spring"};
  CLI::App* group =
      add_command(root, "migrate", "Migrate from Apollo, Nacos, Consul or Spring Cloud Config")->require_subcommand(1);
  group->footer(format_examples({"config-center migrate plan http://nacos:8848 --from nacos --user nacos",
                                 "config-center migrate run plan.yaml",
                                 "config-center migrate import ./config-repo --from spring --to dev"}));
  const auto add_exclude_option = [&](CLI::App& command) {
    command.add_option("--exclude", import.exclude_patterns, "Exclude this name in the source; may be repeated")
        ->type_name("'*.tmp'");
  };
  const auto add_name_option = [&](CLI::App& command) {
    command.add_option("--name", options->name, "Name of the migration; default: from the address of the server")
        ->type_name("NAME");
  };

  CLI::App* command = add_command(*group, "plan", "Write a plan for a whole Apollo or Nacos; changes nothing");
  command->add_option("url", import.source_path, "Nacos, or Apollo's portal or config service")
      ->required()
      ->type_name("URL");
  add_product_options(*command, options->source, {"apollo", "nacos"})->required();
  command->add_option("--plan", options->plan_file, "File to write")->type_name("FILE")->capture_default_str();
  command->add_option("--to", import.target_scope, "For an Apollo config service: the target environment")
      ->type_name("ENV");
  add_name_option(*command);
  add_exclude_option(*command);
  command->add_flag("--force", import.force, "Overwrite the file");
  add_credential_options(*command, options->source);
  command->footer(
      format_examples({"config-center migrate plan http://apollo-portal:8070 --from apollo --user apollo",
                       "config-center migrate plan http://nacos:8848 --from nacos --user nacos --plan nacos.yaml"}));
  set_handler(*command, session, [&session, options] { return write_plan(session, *options); });

  command = add_command(*group, "run", "Migrate what a plan says, and verify it; can be repeated");
  command->add_option("plan", import.source_path, "File that `migrate plan` has written")
      ->required()
      ->type_name("PLAN");
  command->add_option("-m,--message", import.message, "Title of the changes")->type_name("TEXT");
  add_exclude_option(*command);
  command->add_flag("--prune", import.prune,
                    "Delete what the old server or the plan no longer has; asks for confirmation");
  command->add_flag("--force", import.force, "Overwrite what was changed here");
  command->add_flag("--same-server", options->is_same_server, "The old server has a new address since the last run");
  add_emergency_option(*command, session);
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  add_credential_options(*command, options->source);
  add_verification_options(*command, options->source);
  command->footer(
      format_examples({"config-center migrate run plan.yaml --dry-run", "config-center migrate run plan.yaml"}));
  set_handler(*command, session, [&session, options] { return run_migration(session, *options); });

  command = add_command(*group, "verify", "Check that applications read the same from both servers");
  command->add_option("source", import.source_path, "A plan or, with --from, the source of an import")
      ->required()
      ->type_name("PLAN|SOURCE");
  CLI::Option* const from = add_product_options(*command, options->source, products);
  from->needs(command->add_option("--to", import.target_scope, "Where it was imported: ENV[/APP[/CLUSTER]]")
                  ->type_name("PREFIX")
                  ->needs(from));
  add_selection_options(*command, options->source);
  command->add_option("--include", import.read_options.include_glob, "Only files whose names match")
      ->type_name("'*.yml'")
      ->needs(from);
  add_exclude_option(*command);
  add_credential_options(*command, options->source);
  add_verification_options(*command, options->source);
  command->footer(format_examples({"config-center migrate verify plan.yaml",
                                   "config-center migrate verify http://apollo-config:8080 --from apollo --to prod"}));
  set_handler(*command, session, [&session, options] { return verify_migration(session, *options); });

  command = add_command(*group, "import", "Import the configs of one environment, from an export or a running server");
  command->add_option("source", import.source_path, "Export, directory, or URL of a running server")
      ->required()
      ->type_name("SOURCE");
  add_product_options(*command, options->source, products)->required();
  command->add_option("--to", import.target_scope, "ENV[/APP[/CLUSTER]]")->type_name("PREFIX")->required();
  add_selection_options(*command, options->source);
  add_name_option(*command);
  add_import_options(*command, session, import);
  command
      ->add_flag("--verify", options->verifies,
                 "After importing, check that applications read the same from both servers")
      ->excludes("--draft", "--diff", "--dry-run", "--change-request", "--no-wait");
  add_credential_options(*command, options->source);
  add_verification_options(*command, options->source);
  command->footer(format_examples({"config-center migrate import consul.json --from consul --to dev --dry-run",
                                   "config-center migrate import ./config-repo --from spring --to dev --profile dev"}));
  set_handler(*command, session, [&session, options]() -> Result<> {
    TRYV(validate_name_option(options->name));
    return import_environment(session, options->source, options->import, options->name, options->verifies);
  });
}

}  // namespace cc::cli
