// Environments, applications and clusters. Visible to callers who may read anything in them; changes need the
// permission to manage them. Absent fields of a change stay as they are.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/places/applications.h"
#include "contract/places/environments.h"
#include "model/types.h"
#include "server/service/commit_result.h"
#include "server/service/context.h"
#include "store/state/queries/queries.h"

namespace cc::service {

using contract::ApplicationChange;
using contract::ClusterName;

// Checks the approvals, freeze times and steps, and looks up the offsets of time zones.
Result<> prepare_change_rules(Context& context, EnvironmentChange& change);

// Sorted by `order`, then by name.
Task<Result<Page<Environment>>> list_environments(Context& context, const Call& call, PageRequest page);
// For the applications that the caller may read.
Task<Result<std::vector<state::RulesOfApplications>>> list_rules_of_teams(Context& context, const Call& call);
Task<Result<Environment>> read_environment(Context& context, const Call& call, std::string name);
Task<Result<PutResult<Environment>>> put_environment(Context& context, const Call& call, EnvironmentChange change);
struct EnvironmentCopy : contract::CopiedEnvironment {
  bool repeated = false;
};
// Creates the environment with the published configs of another one, in one commit. Refused unless the caller may see
// all of them, also the secret ones.
Task<Result<EnvironmentCopy>> copy_environment(Context& context, const Call& call, contract::EnvironmentToCopy wanted);
Task<Result<CommitResult>> delete_environment(Context& context, const Call& call,
                                              std::string name);  // conflict if it is not empty

// A page may be shorter than its limit, because items that the caller may not see are removed from it.
Task<Result<Page<Application>>> list_applications(Context& context, const Call& call, PageRequest page);
Task<Result<Application>> read_application(Context& context, const Call& call, std::string name);
Task<Result<PutResult<Application>>> put_application(Context& context, const Call& call, ApplicationChange change);
struct ApplicationDeletion : contract::DeletedApplication {
  bool repeated = false;
};
// The rules of the environments apply to its configs. With Call::dry_run, the result is the preview.
Task<Result<ApplicationDeletion>> delete_application(Context& context, const Call& call,
                                                     contract::ApplicationToDelete wanted);

// Empty environment or application: any.
Task<Result<Page<Cluster>>> list_clusters(Context& context, const Call& call, std::string environment,
                                          std::string application, PageRequest page);
Task<Result<PutResult<Cluster>>> put_cluster(Context& context, const Call& call, ClusterName cluster,
                                             std::optional<std::string> description);
Task<Result<CommitResult>> delete_cluster(Context& context, const Call& call, ClusterName cluster);

}  // namespace cc::service
