#include "server/service/writes/submit.h"

#include <utility>

#include "server/service/authorization.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/propose.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/writes/errors.h"

namespace cc::service {
namespace {

// A repeated request may conflict with what others have done since its first attempt, whose outcome the state still
// has. To get it, the command must be of the same type. For any other request, this one fails the dry run.
Task<Result<log::Outcome>> replay_or_fail(ServiceContext& services, RequestContext ctx, bool is_review,
                                          Error conflict) {
  if (ctx.idempotency_key.empty() || ctx.dry_run) co_return fail(std::move(conflict));
  log::Command command;
  if (is_review) {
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

}  // namespace

Result<> authorize_edits(ServiceContext& services, const RequestContext& ctx, const std::vector<ProposedEdit>& edits,
                         const Destination::Options& options) {
  for (const ProposedEdit& edit : edits) {
    if (edit.is<FromChange>()) continue;
    const bool removes = edit.is<Removal>();
    const Permission permission = options.is_review ? Permission::edit_draft
                                  : removes         ? Permission::remove
                                                    : Permission::publish;
    const bool is_deletion = removes && options.action == AuditAction::config_publish;
    TRYV(authorize(services, ctx, permission, is_deletion ? AuditAction::config_delete : options.action, edit.address));
    TRYV(authorize_secret_flag_change(services, ctx, edit.address, edit.secret));
  }
  return {};
}

Task<Result<Submission>> submit(ServiceContext& services, const RequestContext& ctx, std::vector<ProposedEdit> edits,
                                Destination& destination) {
  CO_TRYV(authorize_edits(services, ctx, edits, destination.options));
  for (ProposedEdit& edit : edits)
    CO_TRYV(resolve_expected_revision(services, ctx, edit.address, edit.expected_revision));
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  WarningCollector warnings;
  do {
    std::vector<PreparedEdit> prepared;
    prepared.reserve(edits.size());
    for (const ProposedEdit& edit : edits) {
      Result<PreparedEdit> next = co_await prepare_edit(services, ctx, edit, destination.options.edits, warnings);
      if (!next && next.error().is<errors::EditConflict>()) {
        CO_TRY(log::Outcome earlier,
               co_await replay_or_fail(services, ctx, destination.options.is_review, std::move(next).error()));
        co_return Submission{.outcome = std::move(earlier)};
      }
      CO_TRY(prepared.emplace_back(), std::move(next));
    }
    CO_TRY(log::Command command, co_await destination.make_command(services, ctx, std::move(prepared), warnings));
    if (destination.options.wants_warnings) co_await warnings.compare_with_published(services, ctx);
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  CO_TRYV(outcome);
  co_return Submission{.outcome = *std::move(outcome), .warnings = warnings.take_warnings()};
}

}  // namespace cc::service
