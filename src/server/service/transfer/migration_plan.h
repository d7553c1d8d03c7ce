// Compares the files of a migration with its earlier runs, to decide what this run publishes. The functions block.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/deadline.h"
#include "base/result.h"
#include "documents/import/export_manifest.h"
#include "server/identity/user_directory.h"
#include "server/service/context.h"
#include "server/service/transfer/import.h"
#include "server/service/transfer/import_file.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Removes the files whose configs have changed only here, and names them in `result`. Returns conflict if another
// file would overwrite a change, unless such files are skipped too. `earlier` is sorted by address.
Result<> skip_locally_changed(const encryption::Keyring* keyring, const RequestContext& ctx, const ImportParams& params,
                              const std::vector<state::ImportedRelease>& earlier, std::vector<ImportFile>& files,
                              ImportResult& result);

// Returns the other sources of the same product from which configs that the caller may see have come.
std::set<std::string> find_sibling_sources(const identity::Caller& caller, std::string_view source,
                                           const std::vector<state::ImportedRelease>& earlier);

// Fills in ImportFile::history, and counts the earlier releases as a dry run reports them. A file with the published
// content counts as changed if the source has made releases since. Requires ImportFile::prepared.
Result<> add_histories(const SizeLimits& limits, const state::Queries& queries, const identity::UserDirectory& users,
                       const encryption::Keyring* keyring, const RequestContext& ctx, const ImportParams& params,
                       const ExportManifest& manifest, std::vector<ImportFile>& files, ImportResult& result,
                       const Deadline& deadline);

}  // namespace cc::service
