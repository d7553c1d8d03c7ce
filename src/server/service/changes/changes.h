// Opens, reviews, publishes and stops changes. The state enforces the policy, overlaps and transitions. These functions
// check permissions and contents. Reading is in change_queries.h.
//
// Opening and updating require `edit_draft` for all edits, and publishing requires `publish`. A user approves the edits
// that they may publish (store/state/changes/approvals.h). Whoever may publish one edit can pause or stop the change.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/changes/changes.h"
#include "documents/lint/problem.h"
#include "model/changes/change.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/expected_revision.h"
#include "server/service/context.h"

namespace cc::service {

struct ChangeResult {
  ChangeNumber number = 0;  // 0 for a new change in a dry run
  bool created = false;
  bool replayed = false;  // the result of an earlier request with the same idempotency key
  std::vector<lint::Problem> warnings{};
  std::vector<ChangeNumber> superseded{};
};

// Absent members keep their value.
struct ChangeUpdate {
  ChangeNumber number = 0;  // 0 opens a new change.
  std::optional<std::string> title{}, description{};
  std::vector<ProposedEdit> edits{};           // If there are any, they replace all edits.
  std::optional<ExpectedRevision> expected{};  // Applies to Change::revision.
  std::optional<std::vector<std::string>> reviewers{};
  std::vector<ChangeNumber> supersedes{};  // For a rollback, the gray releases that it also stops.
  ChangeNumber copied_from = 0;  // The authors of this change become authors too, and so cannot approve the copy.
  std::string gray_release{};    // As in contract::OpenChangeRequest.
  // These two are as in log::PutChange, and need command version 4.
  bool skip_unchanged = false;
  std::vector<std::string> commit_authors{};
};

std::vector<ProposedEdit> to_proposed_edits(std::vector<contract::EditRequest> requests);

// Opens a change for review, or updates an open one. Contents are checked as for publishing. In place of a new change,
// one with equal edits is updated if it was sent back, or if the caller is an access key and has opened it, because
// each run of a pipeline may have another title. So is an equal rollback that the caller has already requested.
Task<Result<ChangeResult>> put_change(ServiceContext& services, const RequestContext& ctx, ChangeUpdate update);
// Like put_change(), but can copy the edits of another change. With `targeting`, it starts a gray release instead.
Task<Result<ChangeResult>> open_change(ServiceContext& services, const RequestContext& ctx,
                                       contract::OpenChangeRequest request);
// Starts a gray release of `edits`, in place of those of the request, which must have a targeting. An edit without a
// base is a whole content if the gray release is Nacos' beta: model/changes/gray_release.h.
Task<Result<ChangeResult>> start_gray_release(ServiceContext& services, const RequestContext& ctx,
                                              const contract::OpenChangeRequest& request,
                                              std::vector<ProposedEdit> edits);

// In these two, `seen_revision` is the Change::revision that the user has seen. An approval requires it.
Task<Result<ChangeResult>> review_change(ServiceContext& services, const RequestContext& ctx,
                                         contract::ReviewChangeRequest review, std::optional<Revision> seen_revision);
// Publishes now, at a time or to an audience, with all checks of a direct publish. Outdated edits are merged.
Task<Result<ChangeResult>> publish_change(ServiceContext& services, const RequestContext& ctx,
                                          contract::PublishChangeRequest request,
                                          std::optional<Revision> seen_revision);

// Pauses the steps of a change in progress, or cancels the pending publish of an open one.
Task<Result<ChangeResult>> pause_change(ServiceContext& services, const RequestContext& ctx,
                                        contract::StopChangeRequest request);
Task<Result<ChangeResult>> resume_change(ServiceContext& services, const RequestContext& ctx,
                                         contract::StopChangeRequest request);
Task<Result<ChangeResult>> stop_change(ServiceContext& services, const RequestContext& ctx,
                                       contract::StopChangeRequest request);

// Publishes a pending change with the permissions of its publisher. Proposes nothing while the change is not due or
// must wait, so the leader can call it every second. If the change cannot be published, it stays open, is no longer
// pending, and has the reason. Fails only if the caller should try again.
Task<Result<>> publish_due_change(ServiceContext& services, ChangeNumber number);

// Before the leader takes a step or publishes after the last, runs the checks of a manual one with the current
// permissions of Change::publisher. Returns the fields of the command that follow from them: the schema revision and
// the gray updates. Fails with permission_denied only if those permissions are gone.
Task<Result<log::Command>> check_change_step(ServiceContext& services, ChangeNumber number);

}  // namespace cc::service
