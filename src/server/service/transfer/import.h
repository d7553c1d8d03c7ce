// Imports a whole environment or application from a zip.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/import_export.h"
#include "server/service/configs/configs.h"
#include "server/service/context.h"

namespace cc::service {

using contract::ImportParams;

struct ImportResult : PublishResult {
  std::vector<std::string> deleted_addresses;  // configs that the manifest marks as removed
  std::vector<std::string> ignored_files;      // operating system files, such as .DS_Store
  // Configs that a migration skipped because they have only changed locally.
  std::vector<std::string> skipped_addresses;
  bool was_checked_for_conflicts = false;  // whether the revisions of the export were compared
  // In a dry run, why the caller's permissions or the environment's rules would reject the import. A user who may only
  // edit drafts, or needs approvals, can open changes instead.
  std::optional<Error> dry_run_rejection{};
  std::map<std::string, std::vector<contract::PlaintextSecret>> plaintext_secrets{};  // by config address
  // The exported releases of the files that were merged with what others have published since, by config address.
  std::map<std::string, ReleaseNumber> merged_bases{};
  // See contract::ImportResponse for the remaining fields.
  std::vector<contract::ImportConflict> conflicts{};
  std::vector<contract::ImportConflict> refused_applications{};
  std::vector<std::string> not_deleted{};
  std::set<std::string> other_migration_sources{};
  std::uint64_t imported_history_count = 0, omitted_history_count = 0;
  std::vector<contract::ImportRules> rules{};
};

// Imports all files, and the removals in kExportManifestFileName, as one change for each application. An application
// that a rule or a conflict refuses is left as it is, and fails the import only if nothing else is done. One that needs
// approvals gets an open change if the caller is a pipeline, as all do with ImportParams::title. The others are
// committed atomically, unless they are many (import_batches.h). A pipeline removes only the configs that it owns
// (Queries::get_owning_pipeline()).
//
// A pipeline's run for an older commit changes nothing (commit_order.h). It may open changes without the permission to
// publish. An invalid file refuses only its application, if it has one (isolates_invalid_files()).
//
// A dry run only reports what would change, and needs only the permission to read (import_preview.h). A file's format
// comes from the manifest, the published config or its name, in that order. It is secret if the manifest or the
// published config says so. Unchanged configs, and secret ones whose file is just kSecretMask, are left alone.
//
// If the zip was exported from the same scope and cluster, its revisions are the bases of its files (export_bases.h).
// An error message names the first invalid file. The details
// {"count","errors":[{"name","message",…}]} hold the number of errors and the first hundred.
//
// A migration is refused as a whole. It is compared with each config's last migration, by any user. It skips configs
// that have only changed locally. It fails with conflict if one has changed on both sides, came from another source, or
// differs and was never migrated. It deletes only configs that came from its own source.
Task<Result<ImportResult>> import_configs(ServiceContext& services, const RequestContext& ctx, ImportParams params);

}  // namespace cc::service
