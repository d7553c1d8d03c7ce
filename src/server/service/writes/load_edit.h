// The part of preparing an edit that needs the I/O thread. Internal to this directory.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "server/service/checks/content_policy.h"
#include "server/service/context.h"
#include "server/service/writes/prepared_edit.h"

namespace cc::service {

// An edit with all that a worker needs to merge and check it.
struct LoadedEdit {
  PreparedEdit edit{};                 // Its content is that of the source. A release has not been read yet.
  view::PackedReleasePtr published{};  // May be a tombstone or null.
  ContentPolicy policy{};
  ReleasePtr replaced_gray{};                    // The content of EditOptions::gray_name, if it has encrypted values.
  std::optional<ReleaseNumber> outdated_base{};  // Set if the edit must be merged.
  // Those of other clusters that have encrypted values. Their keys must be encrypted here too.
  std::vector<ReleasePtr> encrypted_variants{};
  bool predates_published = false;  // It is a stored edit or a draft, and was written before the published release.
  bool has_content = false;         // Not for a removal, or a draft that the state will report as missing.
  bool is_written_by_caller = true;
  bool allows_plaintext = false;  // In place of an encrypted value.
  std::string hidden_author{};    // The author of a draft that the caller may not see.
};

// These two check the permission to read the source, but not that to write. `edit` must outlive the result.

// REQUIRES: The source is no draft.
Result<LoadedEdit> load_edit(ServiceContext& services, const RequestContext& ctx, const ProposedEdit& edit,
                             const EditOptions& options);
// For a draft, which takes a query.
Task<Result<LoadedEdit>> load_draft_edit(ServiceContext& services, const RequestContext& ctx, const ProposedEdit& edit,
                                         const EditOptions& options);

}  // namespace cc::service
