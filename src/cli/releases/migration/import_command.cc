#include "cli/releases/migration/import_command.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/table.h"
#include "cli/i18n.h"
#include "cli/releases/migration/verify_command.h"
#include "cli/releases/transfer/import_drafts.h"
#include "cli/releases/transfer/import_flow.h"
#include "cli/releases/transfer/import_target.h"
#include "importers/migration/collisions.h"
#include "importers/migration/gray_importer.h"
#include "importers/migration/plan.h"
#include "model/migration.h"

namespace cc::cli {
namespace {

// An import is one revision, which has no room for a long history.
void drop_long_history(ConfigTree& tree) {
  constexpr std::size_t kMaxBytes = 8u << 20;
  std::size_t count = 0, bytes = 0;
  for (const auto& [name, config] : tree.manifest.configs) {
    count += config.earlier_releases.size();
    for (const ThirdPartyRelease& release : config.earlier_releases)
      bytes += release.content.size();
  }
  if (count <= kMaxReleasesPerImport && bytes <= kMaxBytes) return;
  for (auto& [name, config] : tree.manifest.configs)
    config.earlier_releases.clear();
  fmt::print(stderr, "{}\n",
             tr("the history is too long for one revision. It is left out, and cannot be added later; to keep "
                "it, use `migrate plan` instead"));
}

// Fails if any config has no valid address. The error lists all of them, with advice.
Result<ConfigTree> build_tree(const importers::ThirdPartySource& source, OriginalNamesByPath& source_names) {
  ConfigTree tree;
  std::string problems;
  std::size_t count = 0;
  for (const importers::SourceConfig& config : source.imported.configs) {
    if (const auto problem = find_address_problem(config, source.options.target.environment, source_names)) {
      ++count;
      problems += "\n" + escape_for_terminal(tr("{}: {}", config.source_name, localize_message(*problem)));
      continue;
    }
    source_names.emplace(config.path(), config.source_name);
    add_to_tree(config, tree.entries, tree.manifest);
  }
  drop_long_history(tree);
  if (count == 0) return tree;
  return fail(Code::invalid_argument,
              tr_plural(count,
                        "nothing was imported: {} of {} configs has no valid address. Rename it in the source, or "
                        "exclude it with --exclude",
                        "nothing was imported: {} of {} configs have no valid address. Rename them in the source, or "
                        "exclude them with --exclude",
                        count, source.imported.configs.size()) +
                  problems);
}

bool has_gray_releases(const importers::SourceConfig& config) {
  return config.gray_releases && !config.gray_releases->empty();
}

}  // namespace

Result<> import_environment(Session& session, const SourceFlags& flags, ImportOptions options, const std::string& name,
                            bool verifies) {
  const bool publishes = !options.as_drafts && !options.review.is_set(), is_dry_run = session.dry_run;
  if (verifies) TRYV(validate_verification_flags(flags, options.source_path));
  TRY(const AddressFilter scope, begin_import(session, options));
  const bool has_credential = !flags.user.empty() || !flags.token_file.empty();
  if (has_credential && !options.force) TRYV(importers::check_not_open(connect_importers(session), scope.environment));
  TRY(const auto source, read_third_party_source(flags, options, make_import_target(session, scope), publishes));
  const std::string migration = name.empty() ? default_migration_name(source.kind, source.options.url) : name;
  options.migration_source = make_migration_source(flags.product, source.imported.source_environment, migration);
  options.target_scope = scope.environment;
  OriginalNamesByPath sources;
  TRY(ConfigTree tree, build_tree(source, sources));
  TRYV(apply_format_overrides(options, tree));
  if (tree.entries.empty()) return fail(Code::not_found, tr("there is nothing to import in {}", options.source_path));
  if (!publishes) {
    if (std::ranges::any_of(source.imported.configs, has_gray_releases))
      session.add_notice(tr("gray releases are not imported with --draft or --change-request"));
    TRYV(check_no_new_nacos_encryption_keys(session, options, tree));
  }
  if (options.as_drafts) return import_as_drafts(session, options, tree, sources);

  std::optional<ImportOutcome> imported;
  const auto import = [&]() -> Result<contract::ImportResponse> {
    TRY(imported, send_import(session, options, {.environment = scope.environment}, std::move(tree)));
    return imported->result;
  };
  const std::vector<importers::SourceConfig> none;
  const Result<> grays = import_with_gray_releases(connect_importers(session), migration, scope.environment,
                                                   publishes ? source.imported.configs : none, options.force, import);
  if (!imported) return grays;
  ImportOutcome outcome = *std::move(imported);
  if (!verifies || !grays) {
    TRYV(finish_import(session, options, std::move(outcome), is_dry_run, sources));
    return grays;
  }
  // The import stays, whatever the verification finds.
  Result<VerificationReport> verification = verify_import(session, flags, source);
  if (verification) outcome.result.json.as_object()["verification"] = verification->json;
  TRYV(
      finish_import(session, options, std::move(outcome), is_dry_run, sources, verification ? verification->text : ""));
  if (!verification) return fail(std::move(verification).error().with_context(tr("imported, but not verified")));
  if (verification->passed) return {};
  return fail(Code::conflict, tr("imported, but applications may be affected by the migration: see the differences"));
}

}  // namespace cc::cli
