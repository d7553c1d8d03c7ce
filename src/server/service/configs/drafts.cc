#include "server/service/configs/drafts.h"

#include <utility>

#include "base/text/text.h"
#include "documents/formats/format.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/errors.h"
#include "server/service/history/history_source.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/writes/merge_edit.h"
#include "server/service/writes/submit.h"

namespace cc::service {
namespace {

class DraftDestination final : public Destination {
 public:
  explicit DraftDestination(const ReplacedDraft& replaced)
      : Destination({.edits = {.saves_drafts = true}, .action = AuditAction::draft_save, .is_proposal = true}),
        replaced_(replaced) {}

  // make_command() sets these two.
  std::string md5;
  std::optional<Error> problem;

  Task<Result<log::Command>> make_command(ServiceContext& services, const RequestContext&,
                                          std::vector<PreparedEdit> edits, WarningCollector&) override {
    md5 = edits.front().check_result.md5;
    problem = edits.front().problem;
    log::Command command;
    log::SaveDraft& payload = *command.mutable_save_draft();
    to_proto(services, std::move(edits.front()), payload);
    payload.set_require_own_draft(!replaced_.force);
    if (replaced_.expected_draft) to_proto(*replaced_.expected_draft, *payload.mutable_expected());
    co_return command;
  }

 private:
  const ReplacedDraft replaced_;
};

// Gives `content` a format. Like a release, a draft is not replaced with a blank content by accident.
Task<Result<>> compare_with_draft(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                                  NewContent& content) {
  const bool may_clear = !content.allow_empty && is_blank_text(content.text);
  if (content.format && !may_clear) co_return Result<>{};
  auto draft = co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::get_draft, address);
  if (!draft) co_return draft.error().code == Code::not_found ? Result<>() : fail(std::move(draft).error());
  if (!content.format) content.format = draft->format;
  // submit() refuses to clear the release, with the better message.
  if (!may_clear || !check_content_not_cleared(services, address, content.text)) co_return Result<>{};
  draft = reveal_draft(services.keyring.get(), ctx, *std::move(draft), is_secret(services, address));
  if (!draft || is_blank_text(draft->content)) co_return Result<>{};
  co_return fail(errors::EmptyContentReplacesDraft{.key = address.to_string()});
}

}  // namespace

Task<Result<Draft>> read_draft(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address) {
  CO_TRYV(authorize(services, ctx, Permission::read_draft, AuditAction::draft_read, address));
  co_return co_await query_state(
      services, ctx, WorkKind::sql_query,
      [&, keyring = services.keyring, is_config_secret = is_secret(services, address)](const state::Queries& queries) {
        const Deadline none;
        return HistorySource(*ctx.caller, queries, nullptr, keyring.get(), none)
            .load_draft(ctx, address, is_config_secret);
      });
}

Task<Result<DraftWriteResult>> save_draft(ServiceContext& services, const RequestContext& ctx, ProposedEdit edit,
                                          ReplacedDraft replaced) {
  const std::string address = edit.address.to_string();
  DraftDestination destination(replaced);
  CO_TRYV(authorize_edit(services, ctx, edit, destination.options));
  CO_TRYV(co_await compare_with_draft(services, ctx, edit.address, std::get<NewContent>(edit.source)));
  if (!edit.base_release) edit.base_release = current_base(*find_release_or_tombstone(services, edit.address));
  std::vector<ProposedEdit> edits;
  edits.push_back(std::move(edit));
  CO_TRY(Submission done, co_await submit(services, ctx, std::move(edits), destination));
  const log::Outcome& outcome = done.outcome;
  co_return DraftWriteResult{.address = address,
                             .md5 = std::move(destination.md5),
                             .revision = outcome.revision(),
                             .base_release = outcome.published_size() == 1 ? outcome.published(0).release_number() : 0,
                             .replayed = outcome.is_duplicate(),
                             .validation_error = std::move(destination.problem),
                             .warnings = std::move(done.warnings[address])};
}

Task<Result<DraftWriteResult>> discard_draft(ServiceContext& services, const RequestContext& ctx,
                                             const ConfigAddress& address,
                                             std::optional<ExpectedRevision> expected_revision, bool force) {
  CO_TRYV(authorize(services, ctx, Permission::edit_draft, AuditAction::draft_discard, address));
  log::Command command;
  log::DiscardDraft& payload = *command.mutable_discard_draft();
  to_proto(address, *payload.mutable_address());
  payload.set_require_own_draft(!force);
  if (expected_revision) to_proto(*expected_revision, *payload.mutable_expected());
  CO_TRY(const log::Outcome outcome, co_await propose(services, ctx, std::move(command)));
  co_return DraftWriteResult{
      .address = address.to_string(), .md5 = {}, .revision = outcome.revision(), .replayed = outcome.is_duplicate()};
}

Task<Result<Page<Draft>>> list_drafts(ServiceContext& services, const RequestContext& ctx, state::ConfigFilter filter,
                                      PageRequest page) {
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read_draft, AuditAction::draft_list, filter.environment,
                                 filter.application));
  filter.decrypt_content = [keyring = services.keyring](std::string_view address, ReleaseNumber,
                                                        std::string_view content) {
    return decrypt_without_access_check(keyring.get(), address, content);  // for sizes and checksums
  };
  CO_TRY(auto found, co_await query_state(services, ctx, WorkKind::sql_query, [&](const state::Queries& queries) {
           return queries.list_drafts(filter, page, make_visibility_filter(ctx, Permission::read_draft));
         }));
  for (Draft& draft : found.items) {
    const ConfigAddress address = ConfigAddress::from_parts(split_config_address(draft.address));
    const bool secret = draft.secret || is_secret(services, address),
               is_author = ctx.caller->matches_actor(draft.author);
    if (secret && is_author) mark_response_private(ctx);
    if (!can_decrypt(services.keyring.get(), draft.address) ||
        (secret && !is_author && !authorize_metadata_reveal(ctx, address)))
      mask_draft(draft);
  }
  co_return found;
}

}  // namespace cc::service
