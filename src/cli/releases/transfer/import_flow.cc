#include "cli/releases/transfer/import_flow.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/table.h"
#include "cli/changes/change_option.h"
#include "cli/changes/change_wait.h"
#include "cli/configs/confirm_new_application.h"
#include "cli/configs/release_output.h"
#include "cli/configs/unseen_changes.h"
#include "cli/configs/warnings_output.h"
#include "cli/i18n.h"
#include "cli/releases/transfer/base_revisions.h"
#include "cli/releases/transfer/import_target.h"
#include "cli/terminal.h"
#include "documents/merge/merge_order.h"
#include "importers/source.h"

namespace cc::cli {
namespace {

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
    const auto base = config.base_release == 0 ? std::nullopt : std::optional(config.base_release);
    out += make_preview_diff(name, before, preview_merge(session, address, before, base, after->second),
                             was_secret || secrets.contains(name));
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
  for (const contract::ImportedConfig& config : outcome.published) {
    if (config.base_release == 0) continue;
    fmt::print(stderr, "{}",
               tr("{} keeps what others have published since the export; export again to get it\n", config.address));
  }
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

// Does so once for a directory: when it gets a config that is left out, and has no declaration.
void propose_declarations(Session& session, const contract::ImportResponse& outcome) {
  std::map<std::string, std::vector<std::string>> names_by_directory;
  std::set<std::string> directories;
  for (const contract::ImportedConfig& config : outcome.published) {
    const std::string_view name = split_config_address(config.address).name;
    const std::string directory = config.address.substr(0, config.address.size() - name.size());
    if (!can_flatten(parse_format(config.format).value_or(ConfigFormat::text))) continue;
    names_by_directory[directory].emplace_back(name);
    if (config.release_number <= 1 &&
        std::ranges::count(config.warnings, "edit-not-merged", &contract::LintWarning::code) != 0)
      directories.insert(directory);
  }
  for (const std::string& directory : directories) {
    const std::vector<std::string>& names = names_by_directory.at(directory);
    if (std::ranges::count(names, MergeDeclaration::kConfigName) != 0) continue;
    const MergeDeclaration proposal = propose_merge_declaration(names, split_config_address(directory).environment);
    session.add_notice(tr("the names decide which configs of {} are merged. To declare it, add {} with: {}", directory,
                          MergeDeclaration::kConfigName,
                          escape_for_terminal(format_merge_declaration_inline(proposal))));
  }
}

void report_import_warnings(Session& session, const contract::ImportResponse& outcome) {
  std::vector<contract::PublishResponse> configs;
  configs.reserve(outcome.published.size());
  for (const contract::ImportedConfig& config : outcome.published)
    configs.push_back({.address = config.address, .warnings = config.warnings, .overlays = config.overlays});
  report_warnings(session, configs);
  propose_declarations(session, outcome);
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

// To roll back the revision that the summary names would then undo only a part.
bool has_several_revisions(const contract::ImportResponse& outcome) {
  return std::ranges::any_of(outcome.published, [&](const contract::ImportedConfig& config) {
    return !config.unchanged && config.release_number != 0 && config.revision != outcome.revision;
  });
}

Result<> print_import_result(Session& session, ImportResult outcome, const ImportOptions& options,
                             const OriginalNamesByPath& sources, const std::string& diff,
                             const std::string& verification) {
  for (std::size_t index = 0; index < outcome.published.size(); ++index) {
    if (const std::string* const source = find_source_name(outcome.published[index], options.target_scope, sources))
      outcome.json.at("published").at(index).as_object()["source"] = *source;
  }
  if (options.show_diff) outcome.json.as_object()["diff"] = diff;
  report_import_warnings(session, outcome);
  const std::string unpublished = session.dry_run ? "" : format_changes_of_import(session, outcome);
  if (!session.dry_run && outcome.changes.empty() && !options.is_migration() && has_several_revisions(outcome))
    session.add_notice(
        tr("this took several revisions; to undo all of it, name a time before it: config-center "
           "rollback {} --to TIME",
           options.target_scope));
  return session.print(outcome.json, [&] {
    std::array<std::size_t, 2> counts{};  // changed, unchanged
    const bool foreign = options.is_migration();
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

// Without configs that are encrypted in the other product.
std::map<std::string, std::string> contents_by_address(const ImportOptions& options, const ConfigTree& tree) {
  std::map<std::string, std::string> out;
  for (const ZipEntry& entry : tree.entries) {
    const ManifestEntry* const manifest_entry = tree.manifest.find(entry.name);
    if (options.is_migration() && manifest_entry != nullptr && manifest_entry->secret) continue;
    out.emplace(fmt::format("{}/{}", options.target_scope, entry.name), entry.content);
  }
  return out;
}

}  // namespace

void add_import_options(CLI::App& command, Session& session, ImportOptions& options) {
  command
      .add_option("-m,--message", options.message,
                  "Title of the changes; default: the subjects and authors of their commits")
      ->type_name("TEXT");
  command.add_option("--include", options.read_options.include_glob, "Only files whose names match")
      ->type_name("'*.yml'");
  command.add_option("--exclude", options.exclude_patterns, "Exclude this name in the source; may be repeated")
      ->type_name("'*.tmp'");
  command.add_option("--format", options.format_overrides, "Format of files whose names match; may be repeated")
      ->type_name("'*.tmpl=text'");
  command.add_flag("--force", options.force, "Overwrite what was changed here, also with empty files");
  command.add_flag("--draft", options.as_drafts, "Save drafts instead of publishing");
  command.add_flag("--diff", options.show_diff, "Show the differences without publishing");
  command.add_flag("--by-application", options.split_by_application,
                   "If it is too large: one revision per application");
  command.add_flag("--in-parts", options.allow_split,
                   "If it is too large: several requests, each with its own revision");
  add_no_wait_flag(command, session);
  add_emergency_option(command, session);
  command.get_option("--emergency")->excludes("--draft");
  add_review_options(command, options.review)->excludes("--draft", "--diff", "--by-application", "--in-parts");
  add_yes_flag(command, session);
  add_dry_run_flag(command, session);
}

Result<AddressFilter> begin_import(Session& session, ImportOptions& options) {
  options.target_scope = strip_trailing_slashes(options.target_scope);
  session.dry_run = session.dry_run || options.show_diff;
  TRY(AddressFilter scope, parse_import_scope(options.target_scope));
  if (options.source_path.empty()) return usage_error(tr("specify the source: a directory, a .zip file, or -"));
  if (options.split_by_application && !scope.application.empty())
    return usage_error(tr("--by-application requires a whole environment"));
  if (session.dry_run) TRYV(session.call(contract::kReadEnvironment, {scope.environment}));
  if (!scope.application.empty())
    TRYV(confirm_new_application(session, {scope.environment, scope.application, scope.cluster, ""}));
  return scope;
}

Result<> apply_format_overrides(const ImportOptions& options, ConfigTree& tree) {
  for (const std::string& spec : options.format_overrides) {
    const std::size_t equals = spec.rfind('=');
    if (equals == std::string::npos)
      return usage_error(tr("--format {}: use 'PATTERN=FORMAT', such as '*.tmpl.yaml=text'", spec));
    TRY(const ConfigFormat format, or_usage_error(parse_format(std::string_view(spec).substr(equals + 1))));
    const std::vector<std::string> pattern{spec.substr(0, equals)};
    std::size_t matched = 0;
    for (const ZipEntry& entry : tree.entries) {
      if (!importers::matches_any_pattern(entry.name, pattern)) continue;
      tree.manifest.configs[entry.name].format = format;
      ++matched;
    }
    if (matched == 0) return usage_error(tr("--format {}: no file matches", spec));
  }
  return {};
}

ConfigTree prefix_tree(const std::string& directory, ConfigTree tree) {
  ConfigTree out{
      .entries = {}, .manifest = prefix_manifest_paths(directory, std::move(tree.manifest)), .skip_messages = {}};
  for (ZipEntry& entry : tree.entries)
    out.entries.push_back({fmt::format("{}/{}", directory, entry.name), std::move(entry.content)});
  return out;
}

Result<ImportOutcome> send_import(Session& session, const ImportOptions& options, const AddressFilter& scope,
                                  ConfigTree tree) {
  const auto contents = options.show_diff ? contents_by_address(options, tree) : std::map<std::string, std::string>();
  std::set<std::string> secrets;
  for (const auto& [name, config] : tree.manifest.configs) {
    if (config.secret) secrets.insert(fmt::format("{}/{}", options.target_scope, name));
  }
  if (!scope.cluster.empty()) tree = prefix_tree(scope.cluster, std::move(tree));
  ImportOutcome outcome;
  TRY(outcome.result, options.split_by_application
                          ? import_tree_by_application(session, options, scope.environment, std::move(tree))
                          : import_tree(session, options, scope.environment, scope.application, std::move(tree)));
  report_import_caveats(outcome.result);
  warn_about_plaintext_secrets(outcome.result, options.target_scope);
  if (options.show_diff) {
    TRY(outcome.diff, compute_import_diff(session, outcome.result, contents, secrets));
  }
  return outcome;
}

Result<> check_nothing_refused(const contract::ImportResponse& outcome, const ImportOptions& options, bool is_dry_run) {
  if (is_dry_run && outcome.rejection) return fail(*outcome.rejection);
  std::vector<std::string> scopes;
  scopes.reserve(outcome.refused_applications.size());
  for (const contract::ImportConflict& refused : outcome.refused_applications) {
    const auto& relevant = options.wait.applications;
    if (!relevant || relevant->contains(refused.address.substr(refused.address.find('/') + 1)))
      scopes.push_back(refused.address);
  }
  if (scopes.empty()) return {};
  return fail(Code::conflict, tr("refused: {}; the other applications are not affected", format_list(scopes)));
}

Result<> finish_import(Session& session, const ImportOptions& options, ImportOutcome outcome, bool is_dry_run,
                       const OriginalNamesByPath& sources, const std::string& verification) {
  Result<> complete = check_nothing_refused(outcome.result, options, is_dry_run);
  TRYV(print_import_result(session, std::move(outcome.result), options, sources, outcome.diff, verification));
  return complete;
}

}  // namespace cc::cli
