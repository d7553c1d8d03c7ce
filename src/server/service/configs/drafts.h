// Drafts: edited content that is not visible to clients. Invalid drafts can be saved, with a message about the problem,
// but not published.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "documents/lint/problem.h"
#include "model/types.h"
#include "server/service/configs/expected_revision.h"
#include "server/service/context.h"
#include "server/service/writes/proposed_edit.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// Which draft a request may replace. By default there must be none, or only the caller's own.
struct ReplacedDraft {
  std::optional<ExpectedRevision> expected_draft{};
  bool force = false;  // Also that of another user.
};

struct DraftWriteResult {
  std::string address, md5;
  Revision revision = 0;
  ReleaseNumber base_release = 0;  // see Draft::base_release
  bool replayed = false;
  std::optional<Error> validation_error;  // the reason why it cannot be published; absent for a discarded draft
  std::vector<lint::Problem> warnings{};  // about its content
};

// Masks a secret draft unless the caller wrote it or may reveal it.
Task<Result<Draft>> read_draft(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address);
// The format defaults to that of the draft, then of the config, then of the name. The base defaults to the latest
// release. REQUIRES: The source of `edit` is a NewContent.
Task<Result<DraftWriteResult>> save_draft(ServiceContext& services, const RequestContext& ctx, ProposedEdit edit,
                                          ReplacedDraft replaced = {});
Task<Result<DraftWriteResult>> discard_draft(ServiceContext& services, const RequestContext& ctx,
                                             const ConfigAddress& address,
                                             std::optional<ExpectedRevision> expected_revision, bool force);
// Lists the drafts that the caller may see, without content. Sizes and checksums of secret drafts may be masked.
Task<Result<Page<Draft>>> list_drafts(ServiceContext& services, const RequestContext& ctx, state::ConfigFilter filter,
                                      PageRequest page);

}  // namespace cc::service
