// What `apply` and `migrate import` have in common: their options, and the steps from a tree to the printed result.
#pragma once

#include <string>

#include "base/result.h"
#include "cli/address.h"
#include "cli/releases/transfer/import_options.h"
#include "cli/releases/transfer/import_request.h"
#include "cli/session.h"

namespace cc::cli {

// Adds all options but the source and --to.
void add_import_options(CLI::App& command, Session& session, ImportOptions& options);
// Parses --to, and checks it with the other options. Turns --diff into a dry run.
Result<AddressFilter> begin_import(Session& session, ImportOptions& options);

// Applies --format 'templates/*=text'.
Result<> apply_format_overrides(const ImportOptions& options, ConfigTree& tree);
// Returns the tree with its files in `directory`.
ConfigTree prefix_tree(const std::string& directory, ConfigTree tree);

struct ImportOutcome {
  ImportResult result;
  std::string diff{};  // with ImportOptions::show_diff
};
// Imports the tree into `scope`, and prints warnings.
Result<ImportOutcome> send_import(Session& session, const ImportOptions& options, const AddressFilter& scope,
                                  ConfigTree tree);
// Fails if the import was not complete. The reason for each application has been printed.
Result<> check_nothing_refused(const contract::ImportResponse& outcome, const ImportOptions& options, bool is_dry_run);
// Prints the result, followed by `verification`. Fails if the import was not complete. `is_dry_run` is --dry-run
// without --diff, which only shows differences.
Result<> finish_import(Session& session, const ImportOptions& options, ImportOutcome outcome, bool is_dry_run,
                       const OriginalNamesByPath& sources = {}, const std::string& verification = {});

}  // namespace cc::cli
