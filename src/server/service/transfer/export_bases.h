// The revisions of an export are the bases of its files, so importing it again undoes nothing that was published since.
#pragma once

#include <map>
#include <vector>

#include "base/result.h"
#include "server/identity/caller.h"
#include "server/service/transfer/import_file.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Gives each outdated file the exported release as its base, so that it is merged. A file gets none if the caller has
// published its config since: the file may then take that edit back, which a merge would ignore. Blocks.
Result<> find_export_bases(const state::Queries& queries, const identity::Caller& caller,
                           std::vector<ImportFile>& files);

// Fails with conflict if a prepared file is outdated and was not merged, or if all that differs from the published
// configs is what others have changed: whoever imports such an export wants to go back to it. `unmerged` has the errors
// of the merges that have failed.
Result<> check_export_conflicts(const identity::Caller& caller, const std::vector<ImportFile>& files,
                                const std::map<const ImportFile*, Error>& unmerged);

}  // namespace cc::service
