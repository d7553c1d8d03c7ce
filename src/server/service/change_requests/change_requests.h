// Change requests: several configs of one environment that are reviewed, approved and published together. A change
// request has its own copy of the contents, so exactly the reviewed contents are published.
//
// A caller sees the configs for which it has `read_draft`, and only the number of the others. It approves those that it
// may publish (store/state/change_requests/approvals.h), and can then also send the request back. Opening and changing
// requires `edit_draft` for all configs, and publishing `publish`. store/state/apply/change_rules.h has the number of
// approvals and the freeze times.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/change_requests/change_requests.h"
#include "model/audit_action.h"
#include "model/change_request.h"
#include "server/service/configs/configs.h"
#include "server/service/configs/expected_revision.h"
#include "server/service/context.h"
#include "server/service/gray/gray.h"
#include "store/state/queries/queries.h"

namespace cc::service {

using contract::ChangeRequestItem;

struct ChangeRequestUpdate {
  std::uint64_t number = 0;  // 0: a new change request
  std::optional<std::string> title{}, description{};
  std::vector<ChangeRequestItem> configs{};             // replace all contents; none: unchanged
  std::optional<ExpectedRevision> expected{};           // expected state of the contents
  std::optional<std::vector<std::string>> reviewers{};  // replace the named reviewers
};

struct ChangeRequestResult {
  std::uint64_t number = 0;
  bool replayed = false;  // the result of an earlier request with this ID
  bool created = false;
};

// Leaves the part of the request that the caller may read. not_found, as for a number that does not exist, if there is
// none. The refusal is audited.
Result<> require_visible(ServiceContext& services, const RequestContext& ctx, AuditAction action,
                         ChangeRequest& request);
// For what concerns all configs: permission_denied, with an audit record, if require_visible() has removed one.
Result<> require_all_visible(ServiceContext& services, const RequestContext& ctx, AuditAction action,
                             const ChangeRequest& request);

// Contents are checked with the rules for publishing. conflict if a config has changed since its draft was created.
// Each change requests a new review; new contents remove the approvals. With RequestContext::dry_run it only checks the
// change, and returns no number. In place of a new request, one with equal contents is updated if it was sent back, or
// if the caller is an access key and has opened it: each run of a pipeline may have another title.
Task<Result<ChangeRequestResult>> put_change_request(ServiceContext& services, const RequestContext& ctx,
                                                     ChangeRequestUpdate change);

// `seen_revision`: the revision of the reviewed contents; required for an approval.
Task<Result<ChangeRequestResult>> review_change_request(ServiceContext& services, const RequestContext& ctx,
                                                        contract::ReviewRequest review,
                                                        std::optional<Revision> seen_revision);

Task<Result<Page<contract::ChangeRequestResponse>>> list_change_requests(ServiceContext& services,
                                                                         const RequestContext& ctx,
                                                                         contract::ChangeRequestQuery query);
Task<Result<contract::ChangeRequestResponse>> read_change_request(ServiceContext& services, const RequestContext& ctx,
                                                                  std::uint64_t number);
Task<Result<contract::ChangeRequestWithContent>> read_change_request_with_content(ServiceContext& services,
                                                                                  const RequestContext& ctx,
                                                                                  std::uint64_t number);

// Publishes all contents in one commit, or none, with all checks of a normal publish.
struct PublishChangeRequestOptions {
  std::uint64_t number = 0;
  std::string comment{};               // comment for the history; "": the title
  std::optional<Revision> revision{};  // revision of the contents that the user has seen
};
Task<Result<PublishResult>> publish_change_request(ServiceContext& services, const RequestContext& ctx,
                                                   PublishChangeRequestOptions options);
// Starts or updates a gray release of this name for each config, with the contents of the change request. The change
// request stays open; publishing it ends them. `gray` has no address, content or expected revision.
Task<Result<ChangeRequestResult>> start_gray_change_request(ServiceContext& services, const RequestContext& ctx,
                                                            PublishChangeRequestOptions options, GrayChange gray);

// Sets the time at which the leader publishes it for the caller, whose permissions are checked again at that time;
// nullopt: cancels this.
Task<Result<ChangeRequestResult>> schedule_change_request(ServiceContext& services, const RequestContext& ctx,
                                                          std::uint64_t number, std::optional<Timestamp> publish_at,
                                                          std::optional<Revision> revision);
// Publishes a due change request. If that fails, the change request stays open and contains the reason. unavailable,
// timeout: the caller must retry.
Task<Result<>> publish_due_change_request(ServiceContext& services, state::DueChangeRequest due);

}  // namespace cc::service
