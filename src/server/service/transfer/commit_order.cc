#include "server/service/transfer/commit_order.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "base/crypto/crypto.h"
#include "model/pipeline_commit.h"
#include "server/service/cluster/read_consistency.h"
#include "server/service/configs/pipeline_check.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/transfer/transfer_scope.h"
#include "store/proto/command.pb.h"
#include "store/state/apply/errors.h"

namespace cc::service {
namespace {

// Returns PipelineCommit::reach, which stays the same when an access key is replaced by an equal one.
std::string compute_commit_reach(const identity::Caller& caller, const contract::ImportParams& params) {
  if (caller.has_permission(Permission::edit_draft, params.environment, params.application)) return "";
  std::set<std::string> scopes;
  for (const Grant& grant : caller.grants) {
    if (role_allows(grant.role, Permission::edit_draft)) scopes.insert(grant.scope.to_string());
  }
  std::string text;
  for (const std::string& scope : scopes)
    text += scope + '\n';
  return md5_hex(text);
}

PipelineCommit make_pipeline_commit(const RequestContext& ctx, const contract::ImportParams& params,
                                    const contract::CommitHistory& history, Timestamp now) {
  // A commit from the future would otherwise hold up all that follow it in a shallow clone.
  const std::int64_t seconds =
      std::clamp<std::int64_t>(history.time_seconds, 0, now.time_since_epoch() / std::chrono::seconds(1));
  PipelineCommit commit{.pipeline = pipeline_name(ctx),
                        .scope = import_export_address_prefix(params.environment, params.application),
                        .reach = compute_commit_reach(*ctx.caller, params),
                        .hash = history.commits.front().hash,
                        .time = Timestamp(std::chrono::seconds(seconds))};
  std::set<std::string> known{"", commit.hash};
  for (const contract::GitCommit& each : history.commits) {
    for (const std::string& parent : each.parents) {
      if (commit.predecessors.size() < kMaxKnownCommits && known.insert(parent).second)
        commit.predecessors.push_back(parent);
    }
  }
  return commit;
}

Task<Result<>> record_pipeline_commit(ServiceContext& services, RequestContext ctx, const PipelineCommit& commit) {
  ctx.idempotency_key.clear();
  ctx.emergency_reason.clear();
  log::Command command;
  log::RecordPipelineCommit& payload = *command.mutable_record_pipeline_commit();
  payload.set_scope(commit.scope);
  payload.set_reach(commit.reach);
  payload.set_hash(commit.hash);
  payload.set_time_ms(commit.time.time_since_epoch().count());
  payload.mutable_predecessors()->Assign(commit.predecessors.begin(), commit.predecessors.end());
  payload.set_force(ctx.ci_pipeline_run->force);
  CO_TRY(const log::Outcome outcome, co_await propose(services, ctx, std::move(command)));
  co_return co_await await_consistency(services, ctx.session, ctx.deadline, {.min_revision = outcome.revision()});
}

}  // namespace

Task<Result<CommitOrder>> begin_commit(ServiceContext& services, RequestContext& ctx,
                                       const contract::ImportParams& params, const contract::CommitHistory& history) {
  CommitOrder order;
  if (pipeline_name(ctx).empty() || history.commits.empty() || history.commits.front().hash.empty()) co_return order;
  const PipelineCommit commit = make_pipeline_commit(ctx, params, history, services.clock.wall_time());
  const std::string repository = commit.pipeline.substr(0, commit.pipeline.find("//"));
  CO_TRY(const std::vector<PipelineCommit> applied,
         co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::list_pipeline_commits, repository,
                              commit.scope));
  for (const PipelineCommit& other : applied) {
    if (!other.reach.empty() && other.reach != commit.reach) continue;
    const bool is_own = other.pipeline == commit.pipeline && other.scope == commit.scope;
    if (is_own) order.previous_commit = other.hash;
    // The commit of a pull request is never applied itself, so its time says nothing.
    if (ctx.ci_pipeline_run->force || !commit.is_older_than(other) || (ctx.dry_run && !other.follows(commit))) continue;
    Error refusal = errors::PipelineCommitIsOlder{.commit = commit.hash, .newer = other.hash};
    if (is_own) {
      order.refusal = std::move(refusal);
    } else {
      order.newer_pipelines.emplace(other.pipeline, std::move(refusal));
    }
  }
  if (ctx.dry_run || order.refusal) co_return order;
  if (Result<> recorded = co_await record_pipeline_commit(services, ctx, commit); !recorded) {
    if (!recorded.error().is<errors::PipelineCommitIsOlder>()) co_return fail(std::move(recorded).error());
    order.refusal = std::move(recorded).error();
  }
  ctx.ci_pipeline_run->commit_condition = {.scope = commit.scope, .reach = commit.reach, .hash = commit.hash};
  co_return order;
}

Result<> find_outdated_applications(const state::Queries& queries, const CommitOrder& order, ImportPlan& plan) {
  if (!order.refusal && order.newer_pipelines.empty()) return {};
  for (const ImportFile& file : plan.files) {
    const ConfigAddress& address = file.edit.address;
    if (order.refusal) plan.outdated_applications.emplace(address.application, *order.refusal);
    if (plan.outdated_applications.contains(address.application)) continue;
    // The directory may have been moved since this commit.
    TRY(const std::string owner, queries.get_owning_pipeline(address.to_string()));
    if (const auto newer = order.newer_pipelines.find(owner); newer != order.newer_pipelines.end())
      plan.outdated_applications.emplace(address.application, newer->second);
  }
  return {};
}

}  // namespace cc::service
