#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <set>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/system/zip.h"
#include "base/text/table.h"
#include "base/text/text.h"
#include "cli/address.h"
#include "cli/commands.h"
#include "cli/configs/confirm_new_application.h"
#include "cli/configs/git_source.h"
#include "cli/configs/release_output.h"
#include "cli/configs/warnings_output.h"
#include "cli/releases/open_change_request.h"
#include "cli/releases/rollout_wait.h"
#include "cli/releases/transfer/config_folder.h"
#include "cli/releases/transfer/folder_manifest.h"
#include "cli/releases/transfer/folder_revisions.h"
#include "cli/releases/transfer/import_drafts.h"
#include "cli/releases/transfer/import_grays.h"
#include "cli/releases/transfer/import_options.h"
#include "cli/releases/transfer/import_request.h"
#include "cli/releases/transfer/import_source.h"
#include "cli/releases/transfer/import_target.h"
#include "cli/releases/transfer/move/move.h"
#include "cli/releases/transfer/verify_import.h"
#include "cli/session.h"
#include "cli/terminal.h"
#include "cli/translated.h"

namespace cc::cli {
namespace {

bool is_zip(const std::string& from) {
  return from == "-" || from.ends_with(".zip");
}

// --format 'templates/*=text'
Result<> name_formats(const ImportOptions& options, Tree& tree) {
  for (const std::string& each : options.formats) {
    const std::size_t equals = each.rfind('=');
    if (equals == std::string::npos)
      return wrong_usage(translated("--format {}: use 'PATTERN=FORMAT', such as '*.tmpl.yaml=text'", each));
    auto format = parse_format(std::string_view(each).substr(equals + 1));
    if (!format) return wrong_usage(std::move(format).error());
    const std::vector<std::string> pattern{each.substr(0, equals)};
    std::size_t matched = 0;
    for (const ZipEntry& entry : tree.entries) {
      if (!matches_any_pattern(entry.name, pattern)) continue;
      tree.listing.configs[entry.name].format = *format;
      ++matched;
    }
    if (matched == 0) return wrong_usage(translated("--format {}: no file matches", each));
  }
  return {};
}

Result<Tree> read_tree(const ImportOptions& options, const ImportTarget& target) {
  Tree tree;
  if (is_zip(options.from)) {
    TRY(const std::string zip, read_file_or_input(options.from));
    TRY(tree, read_zip_tree(zip, options.selection, target));
  } else {
    TRY(tree, read_folder(options.from, options.selection, target));
  }
  std::erase_if(tree.entries,
                [&](const ZipEntry& each) { return matches_any_pattern(each.name, options.source.exclude); });
  TRYV(name_formats(options, tree));
  return tree;
}

Tree in_folder(const std::string& folder, Tree tree) {
  Tree out{.entries = {}, .listing = prefix_manifest(folder, std::move(tree.listing)), .left_out = {}};
  for (ZipEntry& each : tree.entries)
    out.entries.push_back({fmt::format("{}/{}", folder, each.name), std::move(each.content)});
  return out;
}

void tell_what_was_read(const Tree& tree) {
  if (!tree.exported_by.empty()) fmt::print(stderr, "{}", translated("detected an export from {}\n", tree.exported_by));
  for (const std::string& each : tree.left_out)
    fmt::print(stderr, "{}\n", translated("left out, {}", each));
}

std::string change_text(const contract::ImportedConfig& config, bool dry_run) {
  if (config.unchanged) return translated("unchanged");
  if (config.version == 1) return translated("new");
  if (dry_run) return translated("would change");
  return config.version == 0 ? translated("rolling out") : translated("changed");
}

// The differences between the files and the published configs, in the format of `diff`.
Result<std::string> differences(Session& session, const contract::Imported& outcome,
                                const std::map<std::string, std::string>& contents,
                                const std::set<std::string>& secrets) {
  std::string out;
  for (const contract::ImportedConfig& each : outcome.published) {
    if (each.unchanged) continue;
    const std::string& name = each.key;
    const auto after = contents.find(name);
    if (after == contents.end()) {
      out += hidden_diff(name);
      continue;
    }
    TRY(const ConfigKey key, parse_key(name));
    TRY(const auto before, published(session, key));
    TRY(const bool was_secret, before ? before->secret : is_secret(session, key));
    out += planned_diff(name, before, after->second, was_secret || secrets.contains(name));
  }
  return out;
}

// The name of the config in the other product; null if it has none.
const std::string* source_of(const contract::ImportedConfig& config, const std::string& where, const Sources& sources) {
  const auto source = sources.find(config.key.substr(where.size() + 1));
  return source != sources.end() ? &source->second : nullptr;
}

void tell_of_plain_secrets(const contract::Imported& outcome, const std::string& where) {
  constexpr std::size_t kMaxPlaces = 10;
  std::size_t count = 0;
  std::string places;
  for (const contract::ImportedConfig& config : outcome.published) {
    for (const contract::PlainSecret& each : config.plain_secrets) {
      if (++count <= kMaxPlaces) places += fmt::format("  {}:{} {}\n", config.key, each.line, visible(each.key));
    }
  }
  if (count == 0) return;
  fmt::print(stderr, "{}{}",
             translated_plural(count, "warning: {} password in clear text; to list all: config-center secret find {}\n",
                               "warning: {} passwords in clear text; to list all: config-center secret find {}\n",
                               count, where),
             places);
}

// Names the configs that were not imported as they are.
void tell_exceptions(const contract::Imported& outcome) {
  for (const std::string& key : outcome.as_text)
    fmt::print(stderr, "{}", translated("JSON with comments is treated as text: {}\n", visible(key)));
  if (!outcome.other_sources.empty()) {
    fmt::print(stderr, "{}\n",
               translated("this environment also has configs from {}: clients get the configs from all sources",
                          visible(list_text(outcome.other_sources))));
  }
  if (outcome.history_left_out > 0) {
    fmt::print(stderr, "{}\n",
               translated("earlier releases that cannot be imported: {}. They are too large, or you do not administer "
                          "their application",
                          outcome.history_left_out));
  }
  if (!outcome.kept) return;
  for (const std::string& key : *outcome.kept)
    fmt::print(stderr, "{}",
               translated("not imported because it was changed here since the last import: {}\n", visible(key)));
}

void warn_of_imported(Session& session, const contract::Imported& outcome) {
  std::vector<contract::Published> configs;
  configs.reserve(outcome.published.size());
  for (const contract::ImportedConfig& each : outcome.published)
    configs.push_back({.key = each.key, .warnings = each.warnings, .gray_releases = each.gray_releases});
  print_warnings(session, configs);
  if (session.dry_run && outcome.rollout)
    session.add_notice(translated("the environment requires steps: this change would be rolled out"));
}

Result<> print_outcome(Session& session, ImportOutcome outcome, const ImportOptions& options, const Sources& sources,
                       const std::string& diff, const std::string& verification = {}) {
  for (std::size_t index = 0; index < outcome.published.size(); ++index) {
    if (const std::string* const source = source_of(outcome.published[index], options.where, sources))
      outcome.json.at("published").at(index).as_object()["source"] = *source;
  }
  if (options.diff) outcome.json.as_object()["diff"] = diff;
  warn_of_imported(session, outcome);
  return session.print(outcome.json, [&] {
    std::array<std::size_t, 2> counts{};  // changed, unchanged
    const bool foreign = !options.source.kind.empty();
    Table table(foreign ? columns({"SOURCE", "CONFIG", "FORMAT", "CHANGE"}) : columns({"CHANGE", "RELEASE", "CONFIG"}));
    for (const contract::ImportedConfig& each : outcome.published) {
      ++counts.at(each.unchanged ? 1 : 0);
      if (foreign) {
        const std::string* const source = source_of(each, options.where, sources);
        table.add({source != nullptr ? *source : "", each.key, each.format, change_text(each, session.dry_run)});
      } else {
        table.add(cells(change_text(each, session.dry_run), cell_if_set(each.version), each.key));
      }
    }
    for (const std::string& key : outcome.deleted)
      table.add({session.dry_run ? translated("would be deleted") : translated("deleted"), "", key});
    const auto [changed, unchanged] = counts;
    if (!session.dry_run && is_rolling_out(outcome.rollout))
      return table.to_text() + rolling_out_text(*outcome.rollout);
    if (!session.dry_run) {
      // A row for each config would hide what the verification has found.
      return (verification.empty() ? table.to_text() : "") +
             translated_plural(changed, "published {} config from {}; {} unchanged; revision {}\n",
                               "published {} configs from {}; {} unchanged; revision {}\n", changed, options.from,
                               unchanged, outcome.revision) +
             verification;
    }
    const std::string would =
        !options.change_request.is_given()
            ? translated_plural(changed, "would publish {} config from {}; {} unchanged; nothing was changed\n",
                                "would publish {} configs from {}; {} unchanged; nothing was changed\n", changed,
                                options.from, unchanged)
            : translated_plural(
                  changed, "would open a change request for {} config from {}; {} unchanged; nothing was changed\n",
                  "would open a change request for {} configs from {}; {} unchanged; nothing was changed\n", changed,
                  options.from, unchanged);
    return printed_diff(diff) + table.to_text() + would;
  });
}

// The import stays, whatever the verification finds.
Result<> print_verified(Session& session, ImportOutcome outcome, const ImportOptions& options, const Sources& sources,
                        const ThirdPartySource& source) {
  Result<Verification> verification = verify_import(session, options.source, source);
  if (verification) outcome.json.as_object()["verification"] = verification->json;
  TRYV(print_outcome(session, std::move(outcome), options, sources, "", verification ? verification->text : ""));
  if (!verification)
    return fail(std::move(verification).error().with_context(translated("imported, but not verified")));
  if (verification->equal) return {};
  return fail(Code::conflict,
              translated("imported, but applications may be affected by the migration: see the differences"));
}

// Without configs that are encrypted in the other product.
std::map<std::string, std::string> contents_by_key(const ImportOptions& options, const Tree& tree) {
  std::map<std::string, std::string> out;
  for (const ZipEntry& each : tree.entries) {
    const ManifestEntry* const listed = tree.listing.find(each.name);
    if (!options.source.kind.empty() && listed != nullptr && listed->secret) continue;
    out.emplace(fmt::format("{}/{}", options.where, each.name), each.content);
  }
  return out;
}

// --- configs that are no longer in the folder ---

// Whether the folder contains the file, but it was not read.
bool is_unread(const Tree& tree, std::string_view name) {
  return std::ranges::any_of(tree.unread, [&](const std::string& unread) {
    return name.starts_with(unread) && (name.size() == unread.size() || name[unread.size()] == '/');
  });
}

// Adds deleted files with the revisions of their export. So a config that another user has created since then is not
// deleted.
Result<> find_removed(Session& session, const ImportOptions& options, const Where& where, Tree& tree) {
  std::set<std::string_view> files;
  for (const ZipEntry& each : tree.entries)
    files.insert(each.name);
  TRY(const auto there, session.list(contract::kListConfigs, {where}));
  std::size_t count = 0;
  for (const contract::Config& each : there) {
    const std::string name = each.key.substr(options.where.size() + 1);
    if (files.contains(name) || is_unread(tree, name) || matches_any_pattern(name, options.source.exclude)) continue;
    // Skips hidden files, except for exported ones.
    if (!options.selection.hidden && is_hidden(name) && tree.listing.find(name) == nullptr) continue;
    tree.listing.configs[name].removed = true;
    const std::string key = fmt::format("{}/{}", options.where, visible(name));
    fmt::print(stderr, "{}",
               session.dry_run ? translated("would be deleted: {}\n", key) : translated("to be deleted: {}\n", key));
    ++count;
  }
  if (count == 0) return {};
  return session.confirm(translated_plural(count, "delete {} config that is not in {}",
                                           "delete {} configs that are not in {}", count, options.from));
}

Result<> check_options(Session& session, const ImportOptions& options, const Where& where) {
  const bool foreign = !options.source.kind.empty();
  if (!foreign && is_server_url(options.from))
    return wrong_usage(translated("specify which product this server runs: --from apollo, consul, nacos or spring"));
  if (foreign && options.prune) return wrong_usage(translated("--prune cannot be used with --from"));
  if (options.from.empty()) return wrong_usage(translated("specify the source: a folder, a .zip file, or -"));
  if (options.by_application && !where.application.empty())
    return wrong_usage(translated("--by-application requires a whole environment"));
  if (options.prune && (options.drafts || options.by_application || !options.selection.include.empty()))
    return wrong_usage(translated("--prune cannot be used with --draft, --include or --by-application"));
  if (options.verify) TRYV(check_verifiable(options.source, options.from));
  if (session.dry_run) TRYV(session.call(contract::kReadEnvironment, {where.environment}));
  return {};
}

// The differences that a dry run has found, for a change request.
Result<Proposal> proposal_of(const ImportOptions& options, const contract::Imported& outcome,
                             const std::map<std::string, std::string>& contents, const std::set<std::string>& secrets) {
  Proposal proposal{
      .environment = options.where.substr(0, options.where.find('/')),
      .title = options.change_request.title,
      .description = options.message,
      .reviewers = options.change_request.reviewers,
      .compares = [place = options.where + "/"](const std::string& key) { return key.starts_with(place); }};
  for (const contract::ImportedConfig& each : outcome.published) {
    const std::string& key = each.key;
    const auto content = contents.find(key);
    if (each.unchanged || content == contents.end()) continue;
    contract::WantedConfig config{.key = {}, .content = content->second, .may_be_empty = options.force};
    TRY(config.key, parse_key(key));
    TRY(config.format, parse_format(each.format));
    if (secrets.contains(key)) config.secret = true;
    proposal.configs.push_back(std::move(config));
  }
  for (const std::string& key : outcome.deleted) {
    TRY(ConfigKey deleted, parse_key(key));
    proposal.configs.push_back({.key = std::move(deleted), .remove = true});
  }
  return proposal;
}

void tell_not_noted(Session& session, const Result<>& noted) {
  if (!noted)
    session.notice =
        translated("{}: export again before you import this folder again", translated_error(noted.error()));
}

// Opens or updates a change request instead of publishing.
Result<> propose_import(Session& session, const ImportOptions& options, const ProposedRequest& request,
                        const contract::Imported& outcome) {
  TRYV(put_request(session, request,
                   translated("{} already matches {}; no change request is needed\n", options.where, options.from)));
  if (options.source.kind.empty()) tell_not_noted(session, note_proposal(options.from, options.where, outcome));
  return {};
}

Result<> import_configs(Session& session, ImportOptions options) {
  const bool proposes = options.change_request.is_given(), only_checks = session.dry_run;
  session.dry_run = session.dry_run || options.diff || proposes;
  TRY(Where where, parse_import_where(options.where));
  TRYV(check_options(session, options, where));
  if (!where.application.empty())
    TRYV(confirm_new_application(session, {where.environment, where.application, where.cluster, ""}));
  Tree tree;
  Sources sources;
  ThirdPartySource source;
  if (options.source.kind.empty()) {
    session.pipeline = to_header({.source = source_of_files(options.from), .force = options.force});
    TRYV(renew_revisions(session, options.from));
    TRY(tree, read_tree(options, import_target_of(session, where)));
    tell_what_was_read(tree);
  } else {
    TRY(source, read_third_party(options.source, options.from, options.selection.include,
                                 import_target_of(session, where), !options.drafts && !proposes));
    TRY(ThirdPartyConfigs foreign, configs_to_import(source));
    tree = std::move(foreign.tree);
    sources = std::move(foreign.sources);
    options.migration_source = options.source.kind + (source.found.part.empty() ? "" : ":" + source.found.part);
    TRYV(name_formats(options, tree));
    where = {.environment = where.environment, .application = {}, .cluster = {}, .name_prefix = {}};
    options.where = where.environment;
  }
  if (tree.entries.empty()) return fail(Code::not_found, translated("there is nothing to import in {}", options.from));
  const auto has_grays = [](const importers::Config& each) { return each.grays && !each.grays->empty(); };
  if ((options.drafts || proposes) && std::ranges::any_of(source.found.configs, has_grays))
    session.add_notice(translated("gray releases are not imported with --draft or --change-request"));
  if (options.drafts || proposes) TRYV(check_no_new_data_keys(session, options, tree));
  if (options.drafts) return save_drafts(session, options, tree, sources);

  const auto contents =
      options.diff || proposes ? contents_by_key(options, tree) : std::map<std::string, std::string>();
  std::set<std::string> secrets;
  for (const auto& [name, config] : tree.listing.configs) {
    if (config.secret) secrets.insert(fmt::format("{}/{}", options.where, name));
  }
  if (options.prune) TRYV(find_removed(session, options, where, tree));
  if (!where.cluster.empty()) tree = in_folder(where.cluster, std::move(tree));
  TRY(ImportOutcome outcome, options.by_application
                                 ? send_by_application(session, options, where.environment, std::move(tree))
                                 : send_tree(session, options, where.environment, where.application, std::move(tree)));
  tell_exceptions(outcome);
  tell_of_plain_secrets(outcome, options.where);
  ProposedRequest request;
  if (proposes) {
    TRY(Proposal proposal, proposal_of(options, outcome, contents, secrets));
    TRY(request, plan_request(session, std::move(proposal)));
    if (!only_checks) return propose_import(session, options, request, outcome);
  }
  if (!session.dry_run && options.source.kind.empty())
    tell_not_noted(session, note_revisions(options.from, options.where, outcome));
  std::string diff;
  if (options.diff) {
    TRY(diff, differences(session, outcome, contents, secrets));
  }
  const Result<> with_grays = proposes ? Result<>()
                                       : import_grays(session, options.source.kind, where.environment,
                                                      source.found.configs, outcome, options.force);
  const Result<> refusal = proposes                         ? check_request(session, request)
                           : only_checks && outcome.refusal ? fail(*outcome.refusal)
                                                            : Result<>();
  if (options.verify && with_grays) return print_verified(session, std::move(outcome), options, sources, source);
  TRYV(print_outcome(session, std::move(outcome), options, sources, diff));
  return refusal ? with_grays : refusal;
}

Result<int> verify_earlier_import(Session& session, const ImportOptions& options) {
  TRY(const Where where, parse_import_where(options.where));
  const ImportTarget target = import_target_of(session, where);
  TRYV(check_verifiable(options.source, options.from));
  TRYV(session.call(contract::kReadEnvironment, {target.environment}));
  TRY(const ThirdPartySource source, read_third_party(options.source, options.from, options.selection.include, target));
  TRY(const Verification verification, verify_import(session, options.source, source));
  TRYV(session.print(verification.json, [&] { return verification.text; }));
  return verification.equal ? 0 : 1;
}

// The target without --to: the place that a folder was exported from, or else its name.
Result<std::string> default_target(const ImportOptions& options) {
  std::error_code unreadable;
  if (!options.source.kind.empty() || !std::filesystem::is_directory(options.from, unreadable))
    return wrong_usage(translated("--to is required, unless {} is a folder of configs", options.from));
  TRY(const ExportManifest listing, read_folder_listing(options.from));
  if (!listing.origin.place.empty()) return listing.origin.place;
  return std::filesystem::weakly_canonical(std::filesystem::absolute(options.from)).filename().string();
}

Result<int> apply_source(Session& session, ImportOptions options) {
  if (!options.plan.empty()) return plan_move(session, options);
  std::error_code unreadable;
  if (options.source.kind.empty() && options.where.empty() && !is_zip(options.from) &&
      std::filesystem::is_regular_file(options.from, unreadable))
    return carry_out_move(session, std::move(options));
  if (options.where.empty()) {
    TRY(options.where, default_target(options));
  }
  while (options.where.ends_with('/'))
    options.where.pop_back();
  if (options.only_verify) return verify_earlier_import(session, options);
  // The differences of a whole other product would hide the table of the new names.
  if (session.dry_run && options.source.kind.empty() && !options.drafts) options.diff = true;
  TRYV(import_configs(session, std::move(options)));
  return 0;
}

}  // namespace

void add_apply(CLI::App& root, Session& session) {
  auto options = std::make_shared<ImportOptions>();
  CLI::App* command = add_command(
      root, "apply",
      "Publish a folder or zip file, or import from another product; uses one revision unless steps are required");
  command
      ->add_option("source", options->from,
                   "Folder, .zip file, - for a zip on standard input, Nacos or Apollo export, or migration plan. With "
                   "--from, it can also be the URL of a running server")
      ->required()
      ->type_name("DIR|ZIP|URL|PLAN");
  command
      ->add_option("--to", options->where,
                   "environment[/application[/cluster]]; default: where it was exported from, or the folder name")
      ->type_name("WHERE");
  command->add_option("-m,--message", options->message, "Reason to record in the history, such as the commit")
      ->type_name("TEXT");
  command->add_option("--include", options->selection.include, "Only files whose names match")->type_name("'*.yml'");
  command->add_flag("--hidden", options->selection.hidden, "Include hidden files; exported ones are always included");
  command->add_option("--format", options->formats, "Format of files whose names match; may be repeated")
      ->type_name("'*.tmpl=text'");
  command->add_flag(
      "--force", options->force,
      "Overwrite rollbacks, manual changes and changes since the export, and let empty files replace content");
  command->add_flag("--prune", options->prune,
                    "Delete configs that are not in the folder or zip, or no longer on a plan's source server; asks "
                    "for confirmation");
  command->add_flag("--draft", options->drafts, "Save drafts instead of publishing");
  command->add_flag("--diff", options->diff,
                    "Show the differences without publishing; without --from, --dry-run shows them too");
  command->add_flag("--by-application", options->by_application,
                    "Split an import that is too large into one revision per application");
  command->add_flag("--in-parts", options->in_parts,
                    "Split an import that is too large into several requests, each with its own revision");
  add_source_options(*command, options->source);
  add_no_wait(*command, session);
  add_emergency(*command, session);
  command->get_option("--emergency")->excludes("--draft");
  add_change_request(*command, options->change_request)
      ->excludes("--draft", "--diff", "--by-application", "--in-parts");
  add_yes(*command, session);
  add_dry_run(*command, session);
  command
      ->add_flag("--verify", options->verify,
                 "After importing, check that applications read the same from both servers")
      ->needs("--from")
      ->excludes("--draft", "--diff", "--dry-run", "--change-request", "--no-wait");
  command->add_flag("--verify-only", options->only_verify, "Compare as --verify does, without importing")
      ->excludes("--verify", "--draft", "--diff", "--dry-run", "--change-request", "--prune");
  command
      ->add_option("--plan", options->plan,
                   "Write a migration plan for an entire Apollo or Nacos server; changes nothing")
      ->type_name("FILE")
      ->needs("--from")
      ->excludes("--verify", "--verify-only", "--draft", "--diff", "--dry-run", "--change-request", "--prune",
                 "--application", "--include", "--format");
  command->footer(examples({
      "config-center apply ./prod --dry-run                     shows the differences",
      "config-center apply ./prod --prune --yes -m \"$(git log -1 --format=%s)\"",
      "config-center apply ./prod --prune --change-request \"Release 2.1\"",
      "config-center apply ./configs --to dev                   layout: application/cluster/name",
      "config-center apply shop.zip --to dev/shop               layout: cluster/name",
      "config-center apply ./petclinic-config --to dev/petclinic/default --include '*.yml'",
      "config-center apply http://nacos:8848 --from nacos --user nacos --plan move.yaml",
      "config-center apply move.yaml                            migrates the entire server",
      "config-center apply http://apollo-config:8080 --to prod --from apollo --verify-only",
  }));
  on_run(*command, session, [&session, options] { return apply_source(session, *options); });
}

}  // namespace cc::cli
