// Environments, applications and clusters. Visible to callers who may read anything in them; changes need the
// permission to manage them. Absent fields of a change stay as they are.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/scopes/applications.h"
#include "contract/scopes/environments.h"
#include "model/types.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

using contract::ClusterRef;
using contract::PutApplicationRequest;

// Checks the approvals, freeze times and steps, and looks up the offsets of time zones.
Result<> validate_and_resolve_rules(ServiceContext& services, EnvironmentUpdate& change);

// Sorted by `order`, then by name.
Task<Result<Page<Environment>>> list_environments(ServiceContext& services, const RequestContext& ctx,
                                                  PageRequest page);
// For the applications that the caller may read.
Task<Result<std::vector<state::TeamRulesInfo>>> list_team_rules(ServiceContext& services, const RequestContext& ctx);
Task<Result<Environment>> read_environment(ServiceContext& services, const RequestContext& ctx, std::string name);
Task<Result<PutResult<Environment>>> put_environment(ServiceContext& services, const RequestContext& ctx,
                                                     EnvironmentUpdate change);
struct CopyEnvironmentResult : contract::CopyEnvironmentResponse {
  bool replayed = false;
};
// Creates the environment with the published configs of another one, in one commit. Refused unless the caller may see
// all of them, also the secret ones.
Task<Result<CopyEnvironmentResult>> copy_environment(ServiceContext& services, const RequestContext& ctx,
                                                     contract::CopyEnvironmentRequest request);
Task<Result<CommitResult>> delete_environment(ServiceContext& services, const RequestContext& ctx,
                                              std::string name);  // conflict if it is not empty

// A page may be shorter than its limit, because items that the caller may not see are removed from it.
Task<Result<Page<Application>>> list_applications(ServiceContext& services, const RequestContext& ctx,
                                                  PageRequest page);
Task<Result<Application>> read_application(ServiceContext& services, const RequestContext& ctx, std::string name);
Task<Result<PutResult<Application>>> put_application(ServiceContext& services, const RequestContext& ctx,
                                                     PutApplicationRequest request);
struct DeleteApplicationResult : contract::DeleteApplicationResponse {
  bool replayed = false;
};
// The rules of the environments apply to its configs. With RequestContext::dry_run, the result is the preview.
Task<Result<DeleteApplicationResult>> delete_application(ServiceContext& services, const RequestContext& ctx,
                                                         contract::DeleteApplicationRequest request);

// Empty environment or application: any.
Task<Result<Page<Cluster>>> list_clusters(ServiceContext& services, const RequestContext& ctx, std::string environment,
                                          std::string application, PageRequest page);
Task<Result<PutResult<Cluster>>> put_cluster(ServiceContext& services, const RequestContext& ctx, ClusterRef cluster,
                                             std::optional<std::string> description);
Task<Result<CommitResult>> delete_cluster(ServiceContext& services, const RequestContext& ctx, ClusterRef cluster);

}  // namespace cc::service
