// Imports release history from other products, and tracks what has been migrated.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/async/deadline.h"
#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/import_export.h"
#include "contract/configs/migration.h"
#include "documents/import/export_manifest.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// Checks the source, and the number of earlier releases.
Result<> validate_migration(const contract::ImportParams& params, const ExportManifest& manifest);

struct HistoryImport {
  std::string_view source_name;
  const ConfigAddress& address;
  const ManifestEntry& manifest_entry;
  const Release* current_release;  // may be a tombstone or null
  bool is_secret;
  Timestamp current_source_time{};  // when the source made `current_release`; older releases are here already
};
// Fills in `origin` and `history` of `publish_item`. Authors and times determine what a point-in-time rollback does, so
// callers who do not administer the application can only set the comment. Returns the number of earlier releases that
// this cluster does not have yet, including any that are omitted. Blocks.
Result<std::uint64_t> add_imported_history(const SizeLimits& limits, const encryption::Keyring* keyring,
                                           const identity::Caller& caller, const HistoryImport& history,
                                           const Deadline& deadline, log::PublishConfigs::Item& publish_item);

Task<Result<Page<MigratedConfig>>> list_migrated_configs(ServiceContext& services, const RequestContext& ctx,
                                                         contract::ListMigratedConfigsRequest request);
// Import marks name users and applications, so both functions require `manage_users` everywhere.
Task<Result<Page<ImportCheckpoint>>> list_import_marks(ServiceContext& services, const RequestContext& ctx,
                                                       contract::ListImportMarksRequest request);
Task<Result<CommitResult>> put_import_marks(ServiceContext& services, const RequestContext& ctx,
                                            contract::PutImportMarksRequest request);

}  // namespace cc::service
