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
  std::vector<std::string> deleted_addresses;  // keys of configs that the listing marks as removed
  std::vector<std::string> ignored_files;      // ignored files of operating systems, such as .DS_Store
  std::vector<std::string> imported_as_text;   // keys of JSON files with comments, which are published as text
  std::vector<std::string>
      skipped_addresses;            // keys of configs that a migration has skipped, because they changed only here
  bool revisions_compared = false;  // whether the revisions of the export were compared
  // For a dry run: the reason why the import would be refused, by the caller's permissions or by the rules of the
  // environment. A user who may only edit drafts, or needs approvals, can open a change request with the result.
  std::optional<Error> rejection{};
  std::map<std::string, std::vector<contract::PlaintextSecret>> plaintext_secrets{};  // by the key of the config
  std::vector<contract::ImportConflict> conflicts{};  // these and the next: as in contract::ImportResult
  std::set<std::string> other_sources{};
  std::uint64_t imported_history_count = 0, omitted_history_count = 0;
};

// Imports everything in one commit or nothing, including the removals in kManifestFile. With RequestContext::dry_run it
// only reports what would change. Format: from kManifestFile, otherwise that of the published config, otherwise by the
// name. A config is secret if the listing or the published config marks it as secret. Unchanged configs, and secret
// configs whose file contains kSecretMask, are not changed.
//
// If the zip was exported from the same place, it is compared with the current state: conflict if a config that the
// import would change has changed since the export. Zips without revisions, or from another place or cluster, are not
// compared. The error message contains the name of the first invalid file; details
// {"count","errors":[{"name","message",…}]} contain the number of errors and the first hundred.
//
// A migration is compared with the last migration of each config, whoever has made it. It skips configs that have
// changed only here. It returns conflict if one has changed on both sides, came from another source, or differs and
// was never migrated. It deletes only what its source has brought.
Task<Result<ImportResult>> import_configs(ServiceContext& services, const RequestContext& ctx, ImportParams params);

}  // namespace cc::service
