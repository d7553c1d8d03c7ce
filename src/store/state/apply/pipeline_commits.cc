#include "store/state/apply/pipeline_commits.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "model/pipeline_commit.h"
#include "store/state/apply/apply_context.h"
#include "store/state/apply/errors.h"
#include "store/state/queries/queries_impl.h"
#include "store/state/tables/record_table.h"

namespace cc::state {
namespace {

PipelineCommit read_pipeline_commit(RowCursor& row) {
  return {.pipeline = row.get_string(0),
          .scope = row.get_string(1),
          .reach = row.get_string(2),
          .hash = row.get_string(3),
          .time = row.get_timestamp(4),
          .predecessors = LineListCodec::parse(row.get_string_view(5))};
}

std::optional<PipelineCommit> find_pipeline_commit(ApplyContext& context, const std::string& scope,
                                                   const std::string& reach) {
  RowCursor rows = context.db.query(
      "SELECT pipeline, scope, reach, hash, time, predecessors FROM pipeline_commit "
      "WHERE pipeline = ? AND scope = ? AND reach = ?",
      context.command.pipeline(), scope, reach);
  if (!rows.next()) return std::nullopt;
  return read_pipeline_commit(rows);
}

// A shallow clone knows few ancestors, so the earlier runs supply the others.
void inherit_predecessors(PipelineCommit& commit, PipelineCommit previous) {
  std::set<std::string> known(commit.predecessors.begin(), commit.predecessors.end());
  previous.predecessors.insert(previous.predecessors.begin(), previous.hash);
  for (std::string& hash : previous.predecessors) {
    if (commit.predecessors.size() < kMaxKnownCommits && known.insert(hash).second)
      commit.predecessors.push_back(std::move(hash));
  }
}

}  // namespace

Result<> apply(ApplyContext& context, const log::RecordPipelineCommit& op) {
  context.set_audit_action(AuditAction::config_import, op.scope());
  PipelineCommit commit{.hash = op.hash(),
                        .time = from_unix_ms(op.time_ms()),
                        .predecessors = {op.predecessors().begin(), op.predecessors().end()}};
  if (std::optional<PipelineCommit> stored = find_pipeline_commit(context, op.scope(), op.reach())) {
    if (stored->hash == commit.hash) return {};
    if (!commit.is_older_than(*stored)) {
      inherit_predecessors(commit, *std::move(stored));
    } else if (!op.force()) {
      return fail(errors::PipelineCommitIsOlder{.commit = commit.hash, .newer = stored->hash});
    }
  }
  context.db.execute("REPLACE INTO pipeline_commit VALUES (?, ?, ?, ?, ?, ?, ?, ?)", context.command.pipeline(),
                     op.scope(), op.reach(), op.hash(), op.time_ms(), context.quota_owner(), context.command.time_ms(),
                     LineListCodec::write(commit.predecessors));
  // Callers choose the names of their pipelines, so each owner keeps only the latest ones.
  context.db.execute(
      "DELETE FROM pipeline_commit WHERE owner = ?1 AND recorded < "
      "(SELECT recorded FROM pipeline_commit WHERE owner = ?1 ORDER BY recorded DESC LIMIT 1 OFFSET 10000)",
      context.quota_owner());
  return {};
}

Result<> check_commit_condition(ApplyContext& context) {
  if (!context.command.has_commit_condition()) return {};
  const log::Command::CommitCondition& condition = context.command.commit_condition();
  const std::optional<PipelineCommit> stored = find_pipeline_commit(context, condition.scope(), condition.reach());
  if (!stored || stored->hash == condition.hash()) return {};
  context.set_audit_action(AuditAction::config_import, condition.scope());
  return fail(errors::PipelineCommitIsOlder{.commit = condition.hash(), .newer = stored->hash});
}

Result<std::vector<PipelineCommit>> Queries::list_pipeline_commits(const std::string& repository,
                                                                   const std::string& scope) const {
  return query([&](Database& db) -> Result<std::vector<PipelineCommit>> {
    std::vector<PipelineCommit> commits;
    // The directory of a pipeline follows its repository after a slash, and '0' is the character after that.
    RowCursor rows = db.query(
        "SELECT pipeline, scope, reach, hash, time, predecessors FROM pipeline_commit "
        "WHERE pipeline >= ?1 AND pipeline < ?1 || '0' AND (instr(scope, ?2) = 1 OR instr(?2, scope) = 1)",
        repository, scope);
    while (rows.next()) {
      const std::string pipeline = rows.get_string(0);
      if (pipeline == repository || pipeline.starts_with(repository + "//"))
        commits.push_back(read_pipeline_commit(rows));
    }
    return commits;
  });
}

}  // namespace cc::state
