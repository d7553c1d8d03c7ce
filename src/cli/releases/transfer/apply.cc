#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/text/decode_text.h"
#include "base/text/table.h"
#include "base/zip.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/git_source.h"
#include "cli/configs/unseen_changes.h"
#include "cli/i18n.h"
#include "cli/releases/transfer/base_revisions.h"
#include "cli/releases/transfer/config_tree.h"
#include "cli/releases/transfer/directory_manifest.h"
#include "cli/releases/transfer/import_drafts.h"
#include "cli/releases/transfer/import_flow.h"
#include "cli/releases/transfer/import_target.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "contract/changes/changes.h"
#include "contract/configs/configs.h"
#include "importers/source.h"

namespace cc::cli {
namespace {

bool is_zip(const std::string& from) {
  return from == "-" || from.ends_with(".zip");
}

Result<> decode_files(const ImportOptions& options, ConfigTree& tree) {
  std::map<std::string_view, std::string_view> encodings;  // By the name of the file.
  for (const std::string_view spec : options.encodings) {
    const std::size_t equals = spec.rfind('=');
    const std::vector<std::string> pattern{std::string(spec.substr(0, equals))};
    bool matches = false;
    for (const ZipEntry& entry : tree.entries) {
      if (equals != std::string_view::npos && !importers::matches_any_pattern(entry.name, pattern)) continue;
      encodings[entry.name] = spec.substr(equals + 1);  // npos + 1 is 0.
      matches = true;
    }
    if (!matches) return usage_error(tr("--encoding {}: no file matches", spec));
  }
  for (ZipEntry& entry : tree.entries) {
    Result<std::string> text = decode_text(std::move(entry.content), encodings[entry.name]);
    if (!text) return fail(std::move(text).error().with_context(entry.name));
    entry.content = *std::move(text);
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
    return importers::matches_any_pattern(entry.name, options.exclude_patterns);
  });
  TRYV(decode_files(options, tree));
  TRYV(apply_format_overrides(options, tree));
  return tree;
}

void report_tree_summary(const ConfigTree& tree) {
  if (!tree.source_product.empty()) fmt::print(stderr, "{}", tr("detected an export from {}\n", tree.source_product));
  for (const std::string& line : tree.skip_messages)
    fmt::print(stderr, "{}\n", tr("left out, {}", line));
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
    if (files.contains(name) || is_unread(tree, name) || importers::matches_any_pattern(name, options.exclude_patterns))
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
  return session.confirm(tr_plural(count, "Really delete {} config that is not in {}?",
                                   "Really delete {} configs that are not in {}?", count, options.source_path));
}

// The target without --to: the scope that a directory was exported from, or else its name.
Result<std::string> default_target(const ImportOptions& options) {
  std::error_code error;
  if (!std::filesystem::is_directory(options.source_path, error))
    return usage_error(tr("--to is required, unless {} is a directory of configs", options.source_path));
  TRY(const ExportManifest manifest, read_directory_manifest(options.source_path));
  if (!manifest.origin.scope.empty()) return manifest.origin.scope;
  return std::filesystem::weakly_canonical(std::filesystem::absolute(options.source_path)).filename().string();
}

Result<> validate_apply_options(const ImportOptions& options) {
  std::error_code error;
  if (options.source_path.contains("://") ||
      (!is_zip(options.source_path) && std::filesystem::is_regular_file(options.source_path, error))) {
    return usage_error(
        tr("{} is neither a directory nor a zip file. For one file, use: config-center publish. For "
           "another product or a plan, use: config-center migrate",
           options.source_path));
  }
  if (options.prune &&
      (options.as_drafts || options.split_by_application || !options.read_options.include_glob.empty()))
    return usage_error(tr("--prune cannot be used with --draft, --include or --by-application"));
  return {};
}

// The node checks the files of an export, and those of a pipeline.
Result<> check_tree_undoes_nothing(Session& session, const ImportOptions& options, const ConfigTree& tree) {
  if (options.force || !tree.manifest.origin.cluster_id.empty()) return {};
  std::map<std::string, std::string_view> contents;
  for (const ZipEntry& entry : tree.entries) {
    if (!is_masked_file(tree, entry))
      contents.emplace(fmt::format("{}/{}", options.target_scope, entry.name), entry.content);
  }
  return check_files_undo_nothing(session, options.target_scope, contents);
}

Result<> apply_tree(Session& session, ImportOptions options) {
  TRYV(validate_apply_options(options));
  if (options.target_scope.empty()) {
    TRY(options.target_scope, default_target(options));
  }
  const bool is_dry_run = session.dry_run;
  if (is_dry_run && !options.as_drafts) options.show_diff = true;
  TRY(const AddressFilter scope, begin_import(session, options));
  const ReleaseProvenance provenance = detect_release_source(options.source_path);
  session.pipeline_header = format_ci_pipeline_header({.provenance = provenance, .force = options.force});
  if (options.message.empty()) options.message = describe_commit(options.source_path, provenance.commit);
  TRYV(refresh_base_revisions(session, options.source_path));
  TRY(ConfigTree tree, read_tree(options, make_import_target(session, scope)));
  report_tree_summary(tree);
  if (tree.entries.empty()) return fail(Code::not_found, tr("there is nothing to import in {}", options.source_path));
  if (options.as_drafts || options.review.is_set()) TRYV(check_no_new_nacos_encryption_keys(session, options, tree));
  TRYV(check_tree_undoes_nothing(session, options, tree));
  if (options.as_drafts) return import_as_drafts(session, options, tree, {});

  if (options.prune) TRYV(mark_pruned_configs(session, options, scope, tree));
  TRY(ImportOutcome outcome, send_import(session, options, scope, std::move(tree)));
  if (!session.dry_run) {
    // The configs are published, whether or not this safeguard works.
    (void)remember_applied_files(session, outcome.result);
    if (const auto recorded = record_imported_revisions(options.source_path, options.target_scope, outcome.result);
        !recorded)
      session.add_notice(
          tr("{}: export again before you import this directory again", localize_error(recorded.error())));
  }
  return finish_import(session, options, std::move(outcome), is_dry_run);
}

}  // namespace

void add_apply_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<ImportOptions>();
  CLI::App* command =
      add_command(root, "apply", "Publish a directory or zip file; makes one change for each application");
  command->add_option("source", options->source_path, "Directory, .zip file, or - for a zip on standard input")
      ->required()
      ->type_name("DIR|ZIP");
  command->add_option("--to", options->target_scope, "ENV[/APP[/CLUSTER]]; default: its origin, or the directory name")
      ->type_name("PREFIX");
  command->add_flag("--prune", options->prune, "Delete configs that it lacks; a pipeline deletes only its own");
  command->add_flag("--hidden", options->read_options.include_hidden,
                    "Include hidden files; exported ones are always included");
  command->add_option("--encoding", options->encodings, "Encoding of files without a byte order mark; may be repeated")
      ->type_name("'*.properties=ISO-8859-1'");
  add_import_options(*command, session, *options);
  command->footer(format_examples({
      "config-center apply ./prod --dry-run                     shows the differences",
      "config-center apply ./prod --prune --yes                 in a pipeline",
      "config-center apply ./prod --prune --change-request \"Release 2.1\"",
      "config-center apply ./configs --to dev                   layout: application/cluster/name",
      "config-center apply shop.zip --to dev/shop               layout: cluster/name",
  }));
  set_handler(*command, session, [&session, options] { return apply_tree(session, *options); });
}

}  // namespace cc::cli
