#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <set>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "base/text/text.h"
#include "base/zip.h"
#include "cli/address.h"
#include "cli/changes/change_option.h"
#include "cli/changes/change_wait.h"
#include "cli/commands.h"
#include "cli/configs/confirm_new_application.h"
#include "cli/configs/git_source.h"
#include "cli/configs/release_output.h"
#include "cli/configs/warnings_output.h"
#include "cli/i18n.h"
#include "cli/releases/transfer/base_revisions.h"
#include "cli/releases/transfer/config_tree.h"
#include "cli/releases/transfer/directory_manifest.h"
#include "cli/releases/transfer/gray_importer.h"
#include "cli/releases/transfer/import_drafts.h"
#include "cli/releases/transfer/import_options.h"
#include "cli/releases/transfer/import_request.h"
#include "cli/releases/transfer/import_source.h"
#include "cli/releases/transfer/import_target.h"
#include "cli/releases/transfer/migration/migration.h"
#include "cli/releases/transfer/verify_import.h"
#include "cli/session.h"
#include "cli/terminal.h"

namespace cc::cli {
namespace {

bool is_zip(const std::string& from) {
  return from == "-" || from.ends_with(".zip");
}

// --format 'templates/*=text'
Result<> apply_format_overrides(const ImportOptions& options, ConfigTree& tree) {
  for (const std::string& spec : options.format_overrides) {
    const std::size_t equals = spec.rfind('=');
    if (equals == std::string::npos)
      return usage_error(tr("--format {}: use 'PATTERN=FORMAT', such as '*.tmpl.yaml=text'", spec));
    auto format = parse_format(std::string_view(spec).substr(equals + 1));
    if (!format) return usage_error(std::move(format).error());
    const std::vector<std::string> pattern{spec.substr(0, equals)};
    std::size_t matched = 0;
    for (const ZipEntry& entry : tree.entries) {
      if (!matches_any_pattern(entry.name, pattern)) continue;
      tree.manifest.configs[entry.name].format = *format;
      ++matched;
    }
    if (matched == 0) return usage_error(tr("--format {}: no file matches", spec));
  }
  return {};
}

Result<ConfigTree> read_tree(const ImportOptions& options, const ImportTarget& target) {
  ConfigTree tree;
  if (is_zip(options.source_path)) {
    TRY(const std::string zip, read_file_or_stdin(options.source_path));
    TRY(tree, read_zip_tree(zip, options.read_options, target));
  } else {
    TRY(tree, read_directory_tree(options.source_path, options.read_options, target));
  }
  std::erase_if(tree.entries, [&](const ZipEntry& entry) {
    return matches_any_pattern(entry.name, options.source_flags.exclude_patterns);
  });
  TRYV(apply_format_overrides(options, tree));
  return tree;
}

ConfigTree prefix_tree(const std::string& directory, ConfigTree tree) {
  ConfigTree out{
      .entries = {}, .manifest = prefix_manifest_paths(directory, std::move(tree.manifest)), .skip_messages = {}};
  for (ZipEntry& entry : tree.entries)
    out.entries.push_back({fmt::format("{}/{}", directory, entry.name), std::move(entry.content)});
  return out;
}

void report_tree_summary(const ConfigTree& tree) {
  if (!tree.source_product.empty()) fmt::print(stderr, "{}", tr("detected an export from {}\n", tree.source_product));
  for (const std::string& line : tree.skip_messages)
    fmt::print(stderr, "{}\n", tr("left out, {}", line));
}

std::string format_import_change(const contract::ImportedConfig& config, bool dry_run) {
  if (config.unchanged) return tr("unchanged");
  if (config.release_number == 1) return tr("new");
  if (dry_run) return tr("would change");
  return config.release_number == 0 ? tr("not published yet") : tr("changed");
}

// The differences between the files and the published configs, in the format of `diff`.
Result<std::string> compute_import_diff(Session& session, const contract::ImportResponse& outcome,
                                        const std::map<std::string, std::string>& contents,
                                        const std::set<std::string>& secrets) {
  std::string out;
  for (const contract::ImportedConfig& config : outcome.published) {
    if (config.unchanged) continue;
    const std::string& name = config.address;
    const auto after = contents.find(name);
    if (after == contents.end()) {
      out += secret_diff_placeholder(name);
      continue;
    }
    TRY(const ConfigAddress address, parse_config_address(name));
    TRY(const auto before, fetch_published_config(session, address));
    TRY(const bool was_secret, before ? before->is_secret : is_secret_config(session, address));
    out += make_preview_diff(name, before, after->second, was_secret || secrets.contains(name));
  }
  return out;
}

// The name of the config in the other product; null if it has none.
const std::string* find_source_name(const contract::ImportedConfig& config, const std::string& scope,
                                    const OriginalNamesByPath& sources) {
  const auto source = sources.find(config.address.substr(scope.size() + 1));
  return source != sources.end() ? &source->second : nullptr;
}

void warn_about_plaintext_secrets(const contract::ImportResponse& outcome, const std::string& scope) {
  constexpr std::size_t kMaxLocations = 10;
  std::size_t count = 0;
  std::string locations;
  for (const contract::ImportedConfig& config : outcome.published) {
    for (const contract::PlaintextSecret& secret : config.plaintext_secrets) {
      if (++count <= kMaxLocations)
        locations += fmt::format("  {}:{} {}\n", config.address, secret.line, escape_for_terminal(secret.key));
    }
  }
  if (count == 0) return;
  fmt::print(
      stderr, "{}{}",
      tr_plural(count, "warning: {} password in clear text; to list all: config-center secret find {}\n",
                "warning: {} passwords in clear text; to list all: config-center secret find {}\n", count, scope),
      locations);
}

// Names the configs that were not imported as they are.
void report_import_caveats(const contract::ImportResponse& outcome) {
  for (const std::string& address : outcome.imported_as_text)
    fmt::print(stderr, "{}", tr("JSON with comments is treated as text: {}\n", escape_for_terminal(address)));
  for (const std::string& address : outcome.not_deleted)
    fmt::print(stderr, "{}",
               tr("not deleted, because this pipeline has not published it: {}\n", escape_for_terminal(address)));
  if (!outcome.other_sources.empty()) {
    fmt::print(stderr, "{}\n",
               tr("this environment also has configs from {}: clients get the configs from all sources",
                  escape_for_terminal(format_list(outcome.other_sources))));
  }
  if (outcome.skipped_history_count > 0) {
    fmt::print(stderr, "{}\n",
               tr("earlier releases that cannot be imported: {}. They are too large, or you do not administer "
                  "their application",
                  outcome.skipped_history_count));
  }
  if (!outcome.retained_configs) return;
  for (const std::string& address : *outcome.retained_configs)
    fmt::print(
        stderr, "{}",
        tr("not imported because it was changed here since the last import: {}\n", escape_for_terminal(address)));
}

void report_import_warnings(Session& session, const contract::ImportResponse& outcome) {
  std::vector<contract::PublishResponse> configs;
  configs.reserve(outcome.published.size());
  for (const contract::ImportedConfig& config : outcome.published)
    configs.push_back({.address = config.address, .warnings = config.warnings, .overlays = config.overlays});
  report_warnings(session, configs);
  const auto has_steps = [](const contract::ChangeStatus& change) { return !is_under_review(change); };
  if (session.dry_run && std::ranges::any_of(outcome.changes, has_steps))
    session.add_notice(tr("the environment requires steps: this change would be rolled out"));
  if (!session.dry_run) return;  // Session::call() has named the changes that the run supersedes.
  for (const ChangeNumber number : outcome.superseded_changes)
    session.add_notice(tr("this would supersede change {}", number));
}

// Returns a line for each change that is not published. Adds a notice if a review cannot go on by itself.
std::string format_changes_of_import(Session& session, const contract::ImportResponse& outcome) {
  std::string out;
  for (const contract::ChangeStatus& status : outcome.changes) {
    std::optional<contract::ChangeResponse> change;
    if (is_under_review(status)) {
      if (auto read = session.call(contract::kReadChange, {.number = status.number})) change = *std::move(read);
    }
    out += change ? report_submitted_change(session, *change) : format_unpublished_changes({status});
  }
  return out;
}

Result<> print_import_result(Session& session, ImportResult outcome, const ImportOptions& options,
                             const OriginalNamesByPath& sources, const std::string& diff,
                             const std::string& verification = {}) {
  for (std::size_t index = 0; index < outcome.published.size(); ++index) {
    if (const std::string* const source = find_source_name(outcome.published[index], options.target_scope, sources))
      outcome.json.at("published").at(index).as_object()["source"] = *source;
  }
  if (options.show_diff) outcome.json.as_object()["diff"] = diff;
  report_import_warnings(session, outcome);
  const std::string unpublished = session.dry_run ? "" : format_changes_of_import(session, outcome);
  return session.print(outcome.json, [&] {
    std::array<std::size_t, 2> counts{};  // changed, unchanged
    const bool foreign = !options.source_flags.product.empty();
    TextTable table(foreign ? translate_table_headers({"SOURCE", "CONFIG", "FORMAT", "CHANGE"})
                            : translate_table_headers({"CHANGE", "RELEASE", "CONFIG"}));
    for (const contract::ImportedConfig& config : outcome.published) {
      ++counts.at(config.unchanged ? 1 : 0);
      if (foreign) {
        const std::string* const source = find_source_name(config, options.target_scope, sources);
        table.add_row({source != nullptr ? *source : "", config.address, config.format,
                       format_import_change(config, session.dry_run)});
      } else {
        table.add_row(make_row(format_import_change(config, session.dry_run), to_cell_if_nonzero(config.release_number),
                               config.address));
      }
    }
    for (const std::string& address : outcome.deleted)
      table.add_row({session.dry_run                    ? tr("would be deleted")
                     : is_unpublished(outcome, address) ? tr("to be deleted")
                                                        : tr("deleted"),
                     "", address});
    const auto [changed, unchanged] = counts;
    if (!unpublished.empty()) return table.render() + unpublished;
    if (options.review.is_set() && outcome.changes.empty() && outcome.refused_applications.empty() &&
        !outcome.rejection)
      return tr("{} already matches {}; no change is needed\n", options.target_scope, options.source_path);
    if (!session.dry_run) {
      // A row for each config would hide what the verification has found.
      return (verification.empty() ? table.render() : "") +
             tr_plural(changed, "published {} config from {}; {} unchanged; revision {}\n",
                       "published {} configs from {}; {} unchanged; revision {}\n", changed, options.source_path,
                       unchanged, outcome.revision) +
             verification;
    }
    const std::string summary =
        !options.review.is_set() && std::ranges::none_of(outcome.changes, is_under_review)
            ? tr_plural(changed, "would publish {} config from {}; {} unchanged; nothing was changed\n",
                        "would publish {} configs from {}; {} unchanged; nothing was changed\n", changed,
                        options.source_path, unchanged)
            : tr_plural(changed, "would ask for a review of {} config from {}; {} unchanged; nothing was changed\n",
                        "would ask for a review of {} configs from {}; {} unchanged; nothing was changed\n", changed,
                        options.source_path, unchanged);
    return render_diff_for_terminal(diff) + table.render() + summary;
  });
}

// The import stays, whatever the verification finds.
Result<> verify_and_print_import(Session& session, ImportResult outcome, const ImportOptions& options,
                                 const OriginalNamesByPath& sources, const ThirdPartySource& source) {
  Result<VerificationReport> verification = verify_import(session, options.source_flags, source);
  if (verification) outcome.json.as_object()["verification"] = verification->json;
  TRYV(print_import_result(session, std::move(outcome), options, sources, "", verification ? verification->text : ""));
  if (!verification) return fail(std::move(verification).error().with_context(tr("imported, but not verified")));
  if (verification->passed) return {};
  return fail(Code::conflict, tr("imported, but applications may be affected by the migration: see the differences"));
}

// Without configs that are encrypted in the other product.
std::map<std::string, std::string> contents_by_address(const ImportOptions& options, const ConfigTree& tree) {
  std::map<std::string, std::string> out;
  for (const ZipEntry& entry : tree.entries) {
    const ManifestEntry* const manifest_entry = tree.manifest.find(entry.name);
    if (!options.source_flags.product.empty() && manifest_entry != nullptr && manifest_entry->secret) continue;
    out.emplace(fmt::format("{}/{}", options.target_scope, entry.name), entry.content);
  }
  return out;
}

// --- configs that are no longer in the directory ---

// Whether the directory contains the file, but it was not read.
bool is_unread(const ConfigTree& tree, std::string_view name) {
  return std::ranges::any_of(tree.unread_paths, [&](const std::string& unread) {
    return name.starts_with(unread) && (name.size() == unread.size() || name[unread.size()] == '/');
  });
}

// Adds deleted files with the revisions of their export. So a config that another user has created since then is not
// deleted.
Result<> mark_pruned_configs(Session& session, const ImportOptions& options, const AddressFilter& scope,
                             ConfigTree& tree) {
  std::set<std::string_view> files;
  for (const ZipEntry& entry : tree.entries)
    files.insert(entry.name);
  TRY(const auto existing, session.list_all(contract::kListConfigs, {scope}));
  ConfigTree removals;
  removals.manifest.origin = tree.manifest.origin;
  const auto mark = [&](const std::string& address) {
    if (!address.starts_with(options.target_scope + "/")) return false;
    const std::string name = address.substr(options.target_scope.size() + 1);
    if (files.contains(name) || is_unread(tree, name) ||
        matches_any_pattern(name, options.source_flags.exclude_patterns))
      return false;
    // Skips hidden files, except for exported ones.
    if (!options.read_options.include_hidden && is_hidden_path(name) && tree.manifest.find(name) == nullptr)
      return false;
    tree.manifest.configs[name].removed = true;
    removals.manifest.configs[name] = tree.manifest.configs[name];
    return true;
  };
  std::vector<std::string> deleted;
  for (const contract::ConfigInfo& config : existing) {
    if (mark(config.address)) deleted.push_back(config.address);
  }
  if (!deleted.empty()) {
    if (!scope.cluster.empty()) removals = prefix_tree(scope.cluster, std::move(removals));
    for (const std::string& kept : find_kept_removals(session, options, scope.environment, scope.application, removals))
      std::erase(deleted, kept);
  }
  // A reverted commit may have added a file that is not published yet. The server ignores the changes of others.
  TRY(const auto active,
      session.list_all(contract::kListChanges,
                       {.environment = scope.environment, .application = scope.application, .state = "active"}));
  for (const contract::ChangeResponse& change : active) {
    for (const contract::EditResponse& edit : change.edits) {
      if (edit.create) mark(edit.address.to_string());
    }
  }
  for (const std::string& address : deleted) {
    fmt::print(stderr, "{}",
               session.dry_run ? tr("would be deleted: {}\n", escape_for_terminal(address))
                               : tr("to be deleted: {}\n", escape_for_terminal(address)));
  }
  const std::size_t count = deleted.size();
  if (count == 0 || options.review.is_set()) return {};
  return session.confirm(tr_plural(count, "delete {} config that is not in {}", "delete {} configs that are not in {}",
                                   count, options.source_path));
}

Result<> validate_import_options(Session& session, const ImportOptions& options, const AddressFilter& scope) {
  const bool foreign = !options.source_flags.product.empty();
  if (!foreign && is_server_url(options.source_path))
    return usage_error(tr("specify which product this server runs: --from apollo, consul, nacos or spring"));
  if (foreign && options.prune) return usage_error(tr("--prune cannot be used with --from"));
  if (options.source_path.empty()) return usage_error(tr("specify the source: a directory, a .zip file, or -"));
  if (options.split_by_application && !scope.application.empty())
    return usage_error(tr("--by-application requires a whole environment"));
  if (options.prune &&
      (options.as_drafts || options.split_by_application || !options.read_options.include_glob.empty()))
    return usage_error(tr("--prune cannot be used with --draft, --include or --by-application"));
  if (options.verify) TRYV(validate_verification_flags(options.source_flags, options.source_path));
  if (session.dry_run) TRYV(session.call(contract::kReadEnvironment, {scope.environment}));
  return {};
}

// Fails if the import was not complete. The reason for each application has been printed.
Result<> check_nothing_refused(const contract::ImportResponse& outcome, bool is_dry_run) {
  if (is_dry_run && outcome.rejection) return fail(*outcome.rejection);
  std::vector<std::string> scopes;
  for (const contract::ImportConflict& refused : outcome.refused_applications)
    scopes.push_back(refused.address);
  if (scopes.empty()) return {};
  return fail(Code::conflict, tr("refused: {}; the other applications are not affected", format_list(scopes)));
}

void warn_if_not_recorded(Session& session, const Result<>& recorded) {
  if (!recorded)
    session.notice_text =
        tr("{}: export again before you import this directory again", localize_error(recorded.error()));
}

Result<> import_configs(Session& session, ImportOptions options) {
  const bool proposes = options.review.is_set(), is_dry_run = session.dry_run;
  session.dry_run = session.dry_run || options.show_diff;
  TRY(AddressFilter scope, parse_import_scope(options.target_scope));
  TRYV(validate_import_options(session, options, scope));
  if (!scope.application.empty())
    TRYV(confirm_new_application(session, {scope.environment, scope.application, scope.cluster, ""}));
  ConfigTree tree;
  OriginalNamesByPath sources;
  ThirdPartySource source;
  if (options.source_flags.product.empty()) {
    const ReleaseProvenance provenance = detect_release_source(options.source_path);
    session.pipeline_header = format_ci_pipeline_header({.provenance = provenance, .force = options.force});
    if (options.message.empty()) options.message = read_commit_subject(options.source_path, provenance.commit);
    TRYV(refresh_base_revisions(session, options.source_path));
    TRY(tree, read_tree(options, make_import_target(session, scope)));
    report_tree_summary(tree);
  } else {
    TRY(source, read_third_party_source(options.source_flags, options.source_path, options.read_options.include_glob,
                                        make_import_target(session, scope), !options.as_drafts && !proposes));
    TRY(ImportTree foreign, build_import_tree(source));
    tree = std::move(foreign.tree);
    sources = std::move(foreign.source_names);
    options.migration_source =
        options.source_flags.product +
        (source.imported.source_environment.empty() ? "" : ":" + source.imported.source_environment);
    TRYV(apply_format_overrides(options, tree));
    scope = {.environment = scope.environment, .application = {}, .cluster = {}, .name_prefix = {}};
    options.target_scope = scope.environment;
  }
  if (tree.entries.empty()) return fail(Code::not_found, tr("there is nothing to import in {}", options.source_path));
  const auto has_grays = [](const importers::SourceConfig& config) {
    return config.gray_releases && !config.gray_releases->empty();
  };
  if ((options.as_drafts || proposes) && std::ranges::any_of(source.imported.configs, has_grays))
    session.add_notice(tr("gray releases are not imported with --draft or --change-request"));
  if (options.as_drafts || proposes) TRYV(check_no_new_nacos_encryption_keys(session, options, tree));
  if (options.as_drafts) return import_as_drafts(session, options, tree, sources);

  const auto contents = options.show_diff ? contents_by_address(options, tree) : std::map<std::string, std::string>();
  std::set<std::string> secrets;
  for (const auto& [name, config] : tree.manifest.configs) {
    if (config.secret) secrets.insert(fmt::format("{}/{}", options.target_scope, name));
  }
  if (options.prune) TRYV(mark_pruned_configs(session, options, scope, tree));
  if (!scope.cluster.empty()) tree = prefix_tree(scope.cluster, std::move(tree));
  TRY(ImportResult outcome, options.split_by_application
                                ? import_tree_by_application(session, options, scope.environment, std::move(tree))
                                : import_tree(session, options, scope.environment, scope.application, std::move(tree)));
  report_import_caveats(outcome);
  warn_about_plaintext_secrets(outcome, options.target_scope);
  if (!session.dry_run && options.source_flags.product.empty())
    warn_if_not_recorded(session, record_imported_revisions(options.source_path, options.target_scope, outcome));
  std::string diff;
  if (options.show_diff) {
    TRY(diff, compute_import_diff(session, outcome, contents, secrets));
  }
  const Result<> gray_result = proposes ? Result<>()
                                        : import_gray_releases(session, options.source_flags.product, scope.environment,
                                                               source.imported.configs, outcome, options.force);
  const Result<> validation = check_nothing_refused(outcome, is_dry_run);
  if (options.verify && gray_result) {
    const Result<> verified = verify_and_print_import(session, std::move(outcome), options, sources, source);
    return validation ? verified : validation;
  }
  TRYV(print_import_result(session, std::move(outcome), options, sources, diff));
  return validation ? gray_result : validation;
}

Result<int> verify_earlier_import(Session& session, const ImportOptions& options) {
  TRY(const AddressFilter scope, parse_import_scope(options.target_scope));
  const ImportTarget target = make_import_target(session, scope);
  TRYV(validate_verification_flags(options.source_flags, options.source_path));
  TRYV(session.call(contract::kReadEnvironment, {target.environment}));
  TRY(const ThirdPartySource source,
      read_third_party_source(options.source_flags, options.source_path, options.read_options.include_glob, target));
  TRY(const VerificationReport verification, verify_import(session, options.source_flags, source));
  TRYV(session.print(verification.json, [&] { return verification.text; }));
  return verification.passed ? 0 : 1;
}

// The target without --to: the scope that a directory was exported from, or else its name.
Result<std::string> default_target(const ImportOptions& options) {
  std::error_code error;
  if (!options.source_flags.product.empty() || !std::filesystem::is_directory(options.source_path, error))
    return usage_error(tr("--to is required, unless {} is a directory of configs", options.source_path));
  TRY(const ExportManifest manifest, read_directory_manifest(options.source_path));
  if (!manifest.origin.scope.empty()) return manifest.origin.scope;
  return std::filesystem::weakly_canonical(std::filesystem::absolute(options.source_path)).filename().string();
}

Result<int> run_apply(Session& session, ImportOptions options) {
  if (!options.plan_file.empty()) return plan_migration(session, options);
  std::error_code error;
  if (options.source_flags.product.empty() && options.target_scope.empty() && !is_zip(options.source_path) &&
      std::filesystem::is_regular_file(options.source_path, error))
    return execute_migration(session, std::move(options));
  if (options.target_scope.empty()) {
    TRY(options.target_scope, default_target(options));
  }
  while (options.target_scope.ends_with('/'))
    options.target_scope.pop_back();
  if (options.verify_only) return verify_earlier_import(session, options);
  // The differences of a whole other product would hide the table of the new names.
  if (session.dry_run && options.source_flags.product.empty() && !options.as_drafts) options.show_diff = true;
  TRYV(import_configs(session, std::move(options)));
  return 0;
}

}  // namespace

void add_apply_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<ImportOptions>();
  CLI::App* command = add_command(
      root, "apply",
      "Publish a directory or zip file, or import from another product; makes one change for each application");
  command
      ->add_option(
          "source", options->source_path,
          "Directory, .zip file, - for a zip on standard input, Nacos or Apollo export, or migration plan. With "
          "--from, it can also be the URL of a running server")
      ->required()
      ->type_name("DIR|ZIP|URL|PLAN");
  command
      ->add_option("--to", options->target_scope,
                   "environment[/application[/cluster]]; default: where it was exported from, or the directory name")
      ->type_name("PREFIX");
  command->add_option("-m,--message", options->message, "Title of the changes; default: the message of the commit")
      ->type_name("TEXT");
  command->add_option("--include", options->read_options.include_glob, "Only files whose names match")
      ->type_name("'*.yml'");
  command->add_flag("--hidden", options->read_options.include_hidden,
                    "Include hidden files; exported ones are always included");
  command->add_option("--format", options->format_overrides, "Format of files whose names match; may be repeated")
      ->type_name("'*.tmpl=text'");
  command->add_flag(
      "--force", options->force,
      "Overwrite rollbacks, manual changes and changes since the export, and let empty files replace content");
  command->add_flag("--prune", options->prune,
                    "Delete configs that are not in the directory or zip, or no longer on a plan's source server; asks "
                    "for confirmation. A pipeline deletes only what it has published");
  command->add_flag("--draft", options->as_drafts, "Save drafts instead of publishing");
  command->add_flag("--diff", options->show_diff,
                    "Show the differences without publishing; without --from, --dry-run shows them too");
  command->add_flag("--by-application", options->split_by_application,
                    "Split an import that is too large into one revision per application");
  command->add_flag("--in-parts", options->allow_split,
                    "Split an import that is too large into several requests, each with its own revision");
  add_import_source_flags(*command, options->source_flags);
  add_no_wait_flag(*command, session);
  add_emergency_option(*command, session);
  command->get_option("--emergency")->excludes("--draft");
  add_review_options(*command, options->review)->excludes("--draft", "--diff", "--by-application", "--in-parts");
  add_yes_flag(*command, session);
  add_dry_run_flag(*command, session);
  command
      ->add_flag("--verify", options->verify,
                 "After importing, check that applications read the same from both servers")
      ->needs("--from")
      ->excludes("--draft", "--diff", "--dry-run", "--change-request", "--no-wait");
  command->add_flag("--verify-only", options->verify_only, "Compare as --verify does, without importing")
      ->excludes("--verify", "--draft", "--diff", "--dry-run", "--change-request", "--prune");
  command
      ->add_option("--plan", options->plan_file,
                   "Write a migration plan for an entire Apollo or Nacos server; changes nothing")
      ->type_name("FILE")
      ->needs("--from")
      ->excludes("--verify", "--verify-only", "--draft", "--diff", "--dry-run", "--change-request", "--prune",
                 "--application", "--include", "--format");
  command->footer(format_examples({
      "config-center apply ./prod --dry-run                     shows the differences",
      "config-center apply ./prod --prune --yes                 in a pipeline",
      "config-center apply ./prod --prune --change-request \"Release 2.1\"",
      "config-center apply ./configs --to dev                   layout: application/cluster/name",
      "config-center apply shop.zip --to dev/shop               layout: cluster/name",
      "config-center apply ./petclinic-config --to dev/petclinic/default --include '*.yml'",
      "config-center apply http://nacos:8848 --from nacos --user nacos --plan plan.yaml",
      "config-center apply plan.yaml                            migrates the entire server",
      "config-center apply http://apollo-config:8080 --to prod --from apollo --verify-only",
  }));
  set_handler(*command, session, [&session, options] { return run_apply(session, *options); });
}

}  // namespace cc::cli
