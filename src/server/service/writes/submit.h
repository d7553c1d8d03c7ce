// The one path from edits to the log.
#pragma once

#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/audit_action.h"
#include "server/service/checks/warning_collector.h"
#include "server/service/context.h"
#include "server/service/writes/prepared_edit.h"
#include "server/service/writes/proposed_edit.h"
#include "store/proto/command.pb.h"

namespace cc::service {

// Where edits go: to a publish, a review, a gray release or drafts.
class Destination {
 public:
  struct Options {
    EditOptions edits{};
    AuditAction action = AuditAction::config_publish;  // For denials. A removal in a publish is a config_delete.
    bool is_proposal = false;                          // The edits need only the permission to edit drafts.
    bool wants_warnings = true;                        // About what the edits change, which needs a comparison.
  };

  explicit Destination(const Options& submit_options) : options(submit_options) {}
  virtual ~Destination() = default;
  Destination(const Destination&) = delete;
  Destination& operator=(const Destination&) = delete;

  // Called once for each attempt, with the edits in their order.
  virtual Task<Result<log::Command>> make_command(ServiceContext& services, const RequestContext& ctx,
                                                  std::vector<PreparedEdit> edits, WarningCollector& warnings) = 0;

  const Options options;
};

struct Submission {
  log::Outcome outcome{};
  WarningsByAddress warnings{};
};

// Authorizes the edits, merges each with what was published since its base, validates and encrypts them, and proposes
// the destination's command. Repeats this if the state has changed meanwhile. Nothing is changed if it fails with
// conflict.
//
// The caller authorizes edits from a change, because its approvers may stand in for its publisher.
Task<Result<Submission>> submit(ServiceContext& services, const RequestContext& ctx, std::vector<ProposedEdit> edits,
                                Destination& destination);

// Like the above, for a caller that has needed the results of prepare_edits() to choose the destination. The edits
// must have been prepared with its options, and are prepared again only if the state has changed.
Task<Result<Submission>> submit(ServiceContext& services, const RequestContext& ctx, std::vector<PreparedEdit> edits,
                                Destination& destination);

// The first step of submit(), for a caller that must look at other things before it submits.
Result<> authorize_edit(ServiceContext& services, const RequestContext& ctx, const ProposedEdit& edit,
                        const Destination::Options& options);

// A repeated request may conflict with its own first attempt, or with what others have done since. Returns the outcome
// of that attempt, and fails with `conflict` for any other request.
Task<Result<log::Outcome>> replay_or_fail(ServiceContext& services, RequestContext ctx,
                                          const Destination::Options& options, Error conflict);

}  // namespace cc::service
