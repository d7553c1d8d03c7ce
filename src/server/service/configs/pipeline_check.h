// Keeps pipelines and all other uses of access keys from undoing what people did:
// docs/decisions/0067-git-and-people.md.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/async/task.h"
#include "base/result.h"
#include "model/changes/change.h"
#include "server/service/context.h"

namespace cc::service {

// Returns ReleaseInfo::provenance_json for this request: the source in the job's token, or else the one that the
// request states. Returns "" for a user who names no commit, which counts as a manual change.
std::string release_source_json(const RequestContext& ctx);

// Returns log::Command::pipeline for a run with files by an access key or in CI: the repository, or else the name of
// the access key, so that it outlasts the key. Returns "" for people, also if their files are in Git.
std::string pipeline_name(const RequestContext& ctx);

// Makes the directory part of pipeline_name(), so that one repository can have several pipelines. Call it at most once.
void set_pipeline_directory(RequestContext& ctx, const std::string& directory);

// Returns true if the command is not forced, and publishes or deletes for a pipeline or an access key, in any protocol.
// Rollbacks and migrations are exempt.
bool needs_ci_pipeline_check(const ServiceContext& services, const RequestContext& ctx, const log::Command& command);

// Fails with conflict if the command (PublishConfigs, PutChange or DeleteConfig) would bring back a value that was
// rolled back, stopped or manually replaced (see interventions.h), or if a secret cannot be compared. A pipeline's
// publish must not overwrite a manually set value either. The error names keys but no values, and the result cannot
// confirm a guessed secret. Where the protocol has no force, an item with an expected revision passes, so set that only
// if the client has sent one.
//
// Stamps the command with the checked revision, so that the state rejects it if such an intervention happens before it
// is applied. The caller must have checked permissions.
//
// Returns a key for each config of a script's command in which nobody has recently intervened. Pass them to
// record_undisturbed_configs(), so that the script's next write needs no look at their history.
Task<Result<std::vector<std::string>>> check_ci_pipeline_conflicts(ServiceContext& services, const RequestContext& ctx,
                                                                   log::Command& command);
// `revision` is that of the command's outcome, or absent if it has failed.
void record_undisturbed_configs(ServiceContext& services, std::vector<std::string> keys,
                                std::optional<Revision> revision);

// Fails with conflict if an edit of the open change has a value of another change that was stopped after
// Change::revision. Call it before a rebase, which sets that revision. It reads the contents itself, so `change` needs
// only its edits. If an access key publishes edits of access keys that nobody has approved, they are also checked as by
// check_ci_pipeline_conflicts().
Task<Result<>> check_no_stopped_values(ServiceContext& services, const RequestContext& ctx, const Change& change);

}  // namespace cc::service
