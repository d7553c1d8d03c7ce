#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <map>
#include <set>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/decode_text.h"
#include "base/text/table.h"
#include "base/zip.h"
#include "cli/access/declarations.h"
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
#include "cli/releases/transfer/markdown_preview.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "contract/changes/changes.h"
#include "contract/configs/configs.h"
#include "importers/source.h"

namespace cc::cli {
namespace {

constexpr int kApplyDifferencesStatus = 4;

struct ApplyOptions : ImportOptions {
  std::string since, after, access_directory;
  bool markdown = false, exit_code = false;
  std::vector<std::string> held_back;  // The applications of this run that --after has left out.
};

// Returns true for the applications that a run leaves as they are, whatever their files say.
using LeftOutApplications = std::function<bool(const std::string& application)>;

// `name` is relative to `scope`.
std::string application_of_file(const AddressFilter& scope, std::string_view name) {
  return scope.application.empty() ? std::string(name.substr(0, name.find('/'))) : scope.application;
}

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
    Result<std::string> text = decode_text(entry.content, encodings[entry.name]);
    // The server finds the same problem, and refuses only that application of a pipeline.
    if (!text && encodings[entry.name].empty() && !options.as_drafts &&
        (options.keep_going || !make_ci_pipeline_header(options.source_path, false).empty()))
      continue;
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
// deleted. Returns the addresses of the published configs that the import will delete.
Result<std::vector<std::string>> mark_pruned_configs(Session& session, const ImportOptions& options,
                                                     const AddressFilter& scope, const LeftOutApplications& is_left_out,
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
    if (is_left_out(application_of_file(scope, name))) return false;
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
    if (const auto preview = preview_import(session, options, scope.environment, scope.application, removals)) {
      for (const std::string& kept : preview->not_deleted)
        std::erase(deleted, kept);
    }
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
  return deleted;
}

Result<> confirm_pruning(Session& session, const ImportOptions& options, const std::vector<std::string>& deleted) {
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

// Tells the session and `options` which commits the files come from.
void identify_commits(Session& session, ImportOptions& options) {
  const ReleaseProvenance provenance = detect_release_source(options.source_path);
  session.pipeline_header = format_ci_pipeline_header({.provenance = provenance, .force = options.force});
  contract::CommitHistory history = read_commit_history(options.source_path, provenance.commit, options.target_scope);
  history.keeps_comment = !options.message.empty();
  if (!history.commits.empty()) options.history = std::make_shared<const contract::CommitHistory>(std::move(history));
  if (options.message.empty()) options.message = describe_commit(options.source_path, provenance.commit);
}

std::set<std::string> find_differing_applications(const contract::ImportResponse& preview) {
  std::set<std::string> applications;
  for (const contract::ImportedConfig& config : preview.published) {
    if (!config.unchanged) applications.emplace(split_config_address(config.address).application);
  }
  for (const std::string& address : preview.deleted)
    applications.emplace(split_config_address(address).application);
  return applications;
}

// For --since. Returns nullopt if all applications count.
std::optional<std::set<std::string>> find_changed_applications(Session& session, const ApplyOptions& options,
                                                               const AddressFilter& scope) {
  const auto files = list_files_changed_since(options.source_path, options.since);
  if (!files) {
    session.add_notice(tr("Git cannot compare {} with {}, so all applications count", options.source_path,
                          escape_for_terminal(options.since)));
    return std::nullopt;
  }
  std::set<std::string> applications;
  for (const std::string& file : *files) {
    if (file == kExportManifestFileName) return std::nullopt;
    applications.insert(application_of_file(scope, file));
  }
  return applications;
}

// For --after. Returns the applications whose files in that directory are not what is published.
Result<std::set<std::string>> find_unfinished_applications(Session& session, const ApplyOptions& options) {
  ImportOptions earlier;
  earlier.source_path = options.after;
  earlier.keep_going = true;
  earlier.read_options = options.read_options;
  earlier.exclude_patterns = options.exclude_patterns;
  earlier.encodings = options.encodings;
  earlier.format_overrides = options.format_overrides;
  std::error_code error;
  if (!std::filesystem::is_directory(options.after, error))
    return usage_error(tr("--after {}: there is no such directory", options.after));
  TRY(earlier.target_scope, default_target(earlier));
  TRY(const AddressFilter scope, parse_import_scope(earlier.target_scope));
  TRY(ConfigTree tree, read_tree(earlier, make_import_target(session, scope)));
  if (options.prune) TRYV(mark_pruned_configs(session, earlier, scope, [](const std::string&) { return false; }, tree));
  if (!scope.cluster.empty()) tree = prefix_tree(scope.cluster, std::move(tree));
  TRY(const ImportResult preview,
      preview_import(session, earlier, scope.environment, scope.application, std::move(tree)));
  std::set<std::string> unfinished = find_differing_applications(preview);
  for (const contract::ImportConflict& refused : preview.refused_applications)
    unfinished.insert(refused.address.substr(refused.address.find('/') + 1));
  return unfinished;
}

// An access key is for one environment, so the earlier one may need another. A session takes its token from the
// process's variables, and the command line has one thread.
Result<std::set<std::string>> find_unfinished_with_own_token(Session& session, const ApplyOptions& options) {
  const std::string token = getenv_or_empty("CONFIG_CENTER_AFTER_TOKEN"),
                    usual = getenv_or_empty("CONFIG_CENTER_TOKEN");
  if (token.empty()) return find_unfinished_applications(session, options);
  Session earlier;
  earlier.server_option = session.server_option;
  earlier.tls_file_options = session.tls_file_options;
  earlier.pipeline_header = session.pipeline_header;
  ::setenv("CONFIG_CENTER_TOKEN", token.c_str(), 1);
  auto unfinished = find_unfinished_applications(earlier, options);
  ::setenv("CONFIG_CENTER_TOKEN", usual.c_str(), 1);
  return unfinished;
}

// Takes the applications that --since and --after leave out from the tree, and marks what --prune deletes.
Result<> select_applications(Session& session, ApplyOptions& options, const AddressFilter& scope, ConfigTree& tree) {
  auto& changed = options.wait.applications;
  if (!options.since.empty()) changed = find_changed_applications(session, options, scope);
  std::set<std::string> unfinished;
  if (!options.after.empty()) {
    TRY(unfinished, find_unfinished_with_own_token(session, options));
  }
  for (const std::string& application : unfinished) {
    fmt::print(stderr, "{}\n",
               tr("{} is left as it is, because its files in {} are not published", application, options.after));
    if (!changed || changed->contains(application)) options.held_back.push_back(application);
  }
  // A real run applies all applications, so that it makes up for a job that was canceled.
  const LeftOutApplications is_left_out = [&, is_preview = session.dry_run](const std::string& application) {
    return unfinished.contains(application) || (is_preview && changed && !changed->contains(application));
  };
  std::erase_if(tree.entries,
                [&](const ZipEntry& entry) { return is_left_out(application_of_file(scope, entry.name)); });
  if (!options.prune) return {};
  TRY(const auto deleted, mark_pruned_configs(session, options, scope, is_left_out, tree));
  return confirm_pruning(session, options, deleted);
}

// For --access.
Result<> read_planned_access(const Session& session, ApplyOptions& options) {
  if (!session.dry_run)
    return usage_error(
        tr("--access is only for previews. To apply the access files, run: config-center access apply {}",
           options.access_directory));
  TRY(const access_files::Declarations declarations, access_files::read_declarations(options.access_directory));
  contract::PlannedAccess access;
  for (const auto& [name, application] : declarations.applications)
    access.applications.push_back({.name = name, .parsers = application.parsers});
  for (const auto& [pattern, content] : declarations.schemas)
    access.schemas.push_back({.pattern = pattern, .content = content});
  options.access = std::make_shared<const contract::PlannedAccess>(std::move(access));
  return {};
}

Result<> print_markdown(Session& session, const std::string& text) {
  return session.print(boost::json::object{{"markdown", text}}, text);
}

// Sends the tree, prints the result, and returns the exit status. Sets `is_printed` before it prints that.
Result<int> send_and_report(Session& session, const ApplyOptions& options, const AddressFilter& scope, ConfigTree tree,
                            bool is_dry_run, bool& is_printed) {
  const ConfigTree shown = options.markdown ? tree : ConfigTree{};
  ImportOutcome outcome{.result = {}};
  if (!tree.entries.empty() ||
      std::ranges::any_of(tree.manifest.configs, [](const auto& config) { return config.second.removed; })) {
    TRY(outcome, send_import(session, options, scope, std::move(tree)));
  } else {
    outcome.result.json = contract::to_json<contract::ImportResponse>(outcome.result);
  }
  if (!session.dry_run) {
    // The configs are published, whether or not this safeguard works.
    (void)remember_applied_files(session, outcome.result);
    if (const auto recorded = record_imported_revisions(options.source_path, options.target_scope, outcome.result);
        !recorded)
      session.add_notice(
          tr("{}: export again before you import this directory again", localize_error(recorded.error())));
  }
  const bool has_drifted = options.exit_code && !find_differing_applications(outcome.result).empty();
  const Result<> complete = check_nothing_refused(outcome.result, options, is_dry_run);
  Result<> printed;
  if (options.markdown) {
    TRY(const std::string text, format_markdown_preview(session, options.target_scope, shown, outcome.result));
    printed = print_markdown(session, text);
  } else {
    printed = finish_import(session, options, std::move(outcome), is_dry_run);
  }
  is_printed = true;
  // A manual change is both a difference and a reason to refuse the files.
  if (has_drifted && !complete) {
    session.add_notice(escape_lines_for_terminal(localize_error(complete.error())));
    return kApplyDifferencesStatus;
  }
  TRYV(printed);
  TRYV(complete);
  if (!session.dry_run && !options.held_back.empty()) {
    return fail(Code::conflict, tr("not applied: {}. Run this again when their files in {} are published",
                                   format_list(options.held_back), options.after));
  }
  return has_drifted ? kApplyDifferencesStatus : 0;
}

Result<int> apply_tree(Session& session, ApplyOptions& options, bool& is_printed) {
  TRYV(validate_apply_options(options));
  if (options.target_scope.empty()) {
    TRY(options.target_scope, default_target(options));
  }
  session.dry_run = session.dry_run || options.markdown || options.exit_code;
  options.keep_going = options.markdown || !options.since.empty();
  if (!options.access_directory.empty()) TRYV(read_planned_access(session, options));
  const bool is_dry_run = session.dry_run;
  if (is_dry_run && !options.as_drafts && !options.markdown) options.show_diff = true;
  TRY(const AddressFilter scope, begin_import(session, options));
  identify_commits(session, options);
  TRYV(refresh_base_revisions(session, options.source_path));
  TRY(ConfigTree tree, read_tree(options, make_import_target(session, scope)));
  report_tree_summary(tree);
  if (tree.entries.empty()) return fail(Code::not_found, tr("there is nothing to import in {}", options.source_path));
  if (options.as_drafts || options.review.is_set()) TRYV(check_no_new_nacos_encryption_keys(session, options, tree));
  TRYV(check_tree_undoes_nothing(session, options, tree));
  if (options.as_drafts) {
    TRYV(import_as_drafts(session, options, tree, {}));
    return 0;
  }
  TRYV(select_applications(session, options, scope, tree));
  return send_and_report(session, options, scope, std::move(tree), is_dry_run, is_printed);
}

// A comment on a pull request must also say why there is no preview.
Result<int> run_apply(Session& session, ApplyOptions options) {
  bool is_printed = false;
  Result<int> status = apply_tree(session, options, is_printed);
  if (!status && options.markdown && !is_printed)
    TRYV(print_markdown(session, format_markdown_failure(options.source_path, status.error())));
  return status;
}

void add_pipeline_options(CLI::App& command, ApplyOptions& options) {
  command.add_flag("--markdown", options.markdown, "Preview as Markdown, for a comment on a pull request")
      ->excludes("--draft", "--diff");
  command.add_flag("--exit-code", options.exit_code, "Preview, and exit with status 4 if there are differences")
      ->excludes("--draft");
  command.add_option("--since", options.since, "Report only on the applications changed since this commit")
      ->excludes("--draft")
      ->type_name("COMMIT");
  command
      .add_option("--after", options.after, "Leave out applications whose files in this directory are not published")
      ->excludes("--draft")
      ->type_name("DIR");
  command
      .add_option("--access", options.access_directory,
                  "Preview with the schemas and applications that these access files declare")
      ->excludes("--draft")
      ->type_name("DIR");
  command
      .add_flag("--wait", options.wait.includes_review, "Wait until the changes are published, also for their reviews")
      ->excludes("--no-wait", "--draft", "--by-application", "--in-parts");
  add_wait_timeout_option(command, options.wait)->excludes("--no-wait");
}

}  // namespace

void add_apply_command(CLI::App& root, Session& session) {
  auto options = std::make_shared<ApplyOptions>();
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
      ->type_name("'*.properties=GBK'");
  add_import_options(*command, session, *options);
  add_pipeline_options(*command, *options);
  command->footer(format_examples({
      "config-center apply ./prod --dry-run                     shows the differences",
      "config-center apply ./prod --prune --yes --wait          in a pipeline",
  }));
  set_handler(*command, session, [&session, options] { return run_apply(session, *options); });
}

}  // namespace cc::cli
