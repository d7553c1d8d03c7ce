// Finds out whether the commit of a pipeline's import is older than one that was applied.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/async/task.h"
#include "base/result.h"
#include "contract/configs/commit_history.h"
#include "contract/configs/import_export.h"
#include "server/service/context.h"
#include "server/service/transfer/import_plan.h"

namespace cc::service {

struct CommitOrder {
  std::string previous_commit{};   // Of the pipeline's latest run in this scope, or empty.
  std::optional<Error> refusal{};  // Set if that is newer.
  // The other directories of the repository from which a newer commit was applied, by pipeline_name().
  std::map<std::string, Error> newer_pipelines{};
};

// Records the commit as the pipeline's latest, unless it is older or this is a dry run, and makes the later commands of
// `ctx` depend on that. Call it before reading the published configs, which then include all that older runs did. A
// forced run is never older. Does nothing for people, or without commits. The caller must have checked permissions.
Task<Result<CommitOrder>> begin_commit(ServiceContext& services, RequestContext& ctx,
                                       const contract::ImportParams& params, const contract::CommitHistory& history);

// Fills in ImportPlan::outdated_applications. Blocks.
Result<> find_outdated_applications(const state::Queries& queries, const CommitOrder& order, ImportPlan& plan);

}  // namespace cc::service
