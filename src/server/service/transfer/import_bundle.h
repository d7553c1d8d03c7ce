// Unpacks the zip of an import.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/commit_history.h"
#include "contract/configs/import_export.h"
#include "contract/configs/planned_access.h"
#include "documents/import/export_manifest.h"
#include "server/service/context.h"
#include "server/service/transfer/import_file.h"

namespace cc::service {

struct ImportBundle {
  std::vector<ImportFile> files{};  // They have only their names, addresses and texts.
  ExportManifest manifest{};
  contract::CommitHistory history{};  // Its hashes are abbreviated. It has no commits if the zip names none.
  contract::PlannedAccess access{};   // Empty unless it is a dry run.
  std::vector<std::pair<std::string, Error>> invalid_files{};  // By their names. They are not in `files`.
  std::vector<std::string> ignored_files{};                    // As in ImportResult.
};

// Also converts the export of another product. Adds the files to the fingerprints of `ctx`, because a retry may pack
// them again, with other times and in another order.
Task<Result<ImportBundle>> unpack_bundle(ServiceContext& services, RequestContext& ctx,
                                         const contract::ImportParams& params);

}  // namespace cc::service
