#include "server/service/writes/submit.h"

#include <utility>

#include "server/service/authorization.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/propose.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/writes/errors.h"
#include "server/service/writes/prepare_edit.h"

namespace cc::service {
namespace {

void add_to_warnings(const PreparedEdit& edit, bool is_compared, WarningCollector& warnings) {
  const ConfigAddress& address = edit.proposed->address;
  if (is_compared && edit.proposed->removes_config()) warnings.add_deletion(address);
  if (edit.has_warnings && (is_compared || !edit.check_result.warnings.empty()))
    warnings.add_content(address, {edit.format, edit.content, edit.is_secret, edit.check_result.warnings});
  // The draft of a secret can be published by someone who may not see it.
  if (is_compared && !edit.has_warnings && edit.is_secret && !edit.problem && !edit.origin &&
      !edit.proposed->removes_config())
    warnings.add_content(address, {edit.format, edit.content, true});
}

// Gets either `proposed`, or `prepared` for the first attempt.
Task<Result<Submission>> submit_edits(ServiceContext& services, const RequestContext& ctx,
                                      std::vector<ProposedEdit> proposed, std::vector<PreparedEdit> prepared,
                                      Destination& destination) {
  const Destination::Options& options = destination.options;
  std::vector<const ProposedEdit*> edits;
  edits.reserve(proposed.size() + prepared.size());
  for (const ProposedEdit& edit : proposed)
    edits.push_back(&edit);
  for (const PreparedEdit& edit : prepared)
    edits.push_back(edit.proposed);
  for (const ProposedEdit* const edit : edits)
    CO_TRYV(authorize_edit(services, ctx, *edit, options));
  for (ProposedEdit& edit : proposed) {
    // The revision that a rollback expects is the node's own, and not one that an instance has seen.
    if (edit.rolled_back_from == 0 && !edit.is<RestoredRelease>())
      CO_TRYV(resolve_expected_revision(services, ctx, edit.address, edit.expected_revision));
  }
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  WarningCollector warnings;
  do {
    if (prepared.empty()) {
      CO_TRY(std::vector<Result<PreparedEdit>> results, co_await prepare_edits(services, ctx, edits, options.edits));
      prepared.reserve(results.size());
      for (Result<PreparedEdit>& result : results) {
        if (!result && result.error().is<errors::EditConflict>()) {
          CO_TRY(log::Outcome earlier, co_await replay_or_fail(services, ctx, options, std::move(result).error()));
          co_return Submission{.outcome = std::move(earlier)};
        }
        if (!result) co_return fail(std::move(result).error());
        prepared.push_back(*std::move(result));
      }
    }
    for (const PreparedEdit& edit : prepared)
      add_to_warnings(edit, options.wants_warnings, warnings);
    CO_TRY(log::Command command,
           co_await destination.make_command(services, ctx, std::exchange(prepared, {}), warnings));
    if (options.wants_warnings) co_await warnings.compare_with_published(services, ctx);
    if (!options.edits.saves_drafts && std::ranges::none_of(edits, &ProposedEdit::rolled_back_from))
      CO_TRYV(warnings.check_merges(ctx));
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  CO_TRYV(outcome);
  co_return Submission{.outcome = *std::move(outcome), .warnings = warnings.take_warnings()};
}

}  // namespace

Result<> authorize_edit(ServiceContext& services, const RequestContext& ctx, const ProposedEdit& edit,
                        const Destination::Options& options) {
  if (edit.is<FromChange>()) return {};
  const bool removes = edit.is<Removal>();
  const Permission permission = options.is_proposal ? Permission::edit_draft
                                : removes           ? Permission::remove
                                                    : Permission::publish;
  const bool is_deletion = removes && options.action == AuditAction::config_publish;
  TRYV(authorize(services, ctx, permission, is_deletion ? AuditAction::config_delete : options.action, edit.address));
  return authorize_secret_flag_change(services, ctx, edit.address, edit.secret);
}

Task<Result<Submission>> submit(ServiceContext& services, const RequestContext& ctx, std::vector<ProposedEdit> edits,
                                Destination& destination) {
  return submit_edits(services, ctx, std::move(edits), {}, destination);
}

Task<Result<Submission>> submit(ServiceContext& services, const RequestContext& ctx, std::vector<PreparedEdit> edits,
                                Destination& destination) {
  return submit_edits(services, ctx, {}, std::move(edits), destination);
}

Task<Result<log::Outcome>> replay_or_fail(ServiceContext& services, RequestContext ctx,
                                          const Destination::Options& options, Error conflict) {
  if (ctx.idempotency_key.empty() || ctx.dry_run) co_return fail(std::move(conflict));
  // The state has the outcome for a command of the same type. For a new request, this one fails the dry run.
  log::Command command;
  if (options.is_proposal) {
    command.mutable_put_change();
  } else {
    command.mutable_publish_configs()->add_configs();
  }
  ctx.emergency_reason.clear();
  ctx.ci_pipeline_run.reset();
  ctx.dry_run = true;
  if (!co_await propose(services, ctx, command)) co_return fail(std::move(conflict));
  ctx.dry_run = false;
  co_return co_await propose(services, ctx, std::move(command));
}

}  // namespace cc::service
