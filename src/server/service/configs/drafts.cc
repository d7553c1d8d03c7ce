#include "server/service/configs/drafts.h"

#include <utility>

#include "base/crypto/crypto.h"
#include "base/text/text.h"
#include "documents/formats/format.h"
#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/errors.h"
#include "server/service/propose.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {

Task<Result<Draft>> read_draft(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address) {
  CO_TRYV(authorize(services, ctx, Permission::read_draft, AuditAction::draft_read, address));
  CO_TRY(Draft draft, co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::get_draft, address));
  co_return reveal_draft(services.keyring.get(), ctx, std::move(draft), is_secret(services, address));
}

Task<Result<DraftWriteResult>> save_draft(ServiceContext& services, const RequestContext& ctx,
                                          SaveDraftRequest request) {
  const ConfigAddress& address = request.address;
  CO_TRYV(authorize(services, ctx, Permission::edit_draft, AuditAction::draft_save, address));
  CO_TRYV(validate_content_size(services.limits, request.content, address.name));
  CO_TRYV(validate_new_address(services, address));
  if (is_secret(services, address)) CO_TRYV(check_not_masked(request.content, address.name));
  if (!request.allow_empty && is_blank_text(request.content)) {
    CO_TRYV(check_content_not_cleared(services, address, request.content));
    auto before = co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::get_draft, address);
    if (before) before = reveal_draft(services.keyring.get(), ctx, *std::move(before), is_secret(services, address));
    if (before && !is_blank_text(before->content))
      co_return fail(errors::EmptyContentReplacesDraft{.key = address.to_string()});
  }
  if (const auto offset = find_invalid_utf8(request.content); offset != std::string::npos) {
    co_return fail(errors::DraftNotUtf8{.name = address.name, .byte = offset});
  }
  const ReleasePtr published = services.view.find(address.to_string());
  const ReleaseNumber latest = published && !published->deleted ? published->number : 0;
  if (!request.format) {
    const auto draft = co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::get_draft, address);
    if (!draft && draft.error().code != Code::not_found) co_return fail(draft.error());
    request.format = draft ? draft->format : latest != 0 ? published->format : format_from_extension(address.name);
  }
  auto check_result =
      co_await check_content_async(services, ctx, make_content_policy(services, address, is_secret(services, address)),
                                   *request.format, request.content, address.name);
  if (!check_result && check_result.error().code != Code::invalid_argument) co_return fail(check_result.error());
  // Other users can read the draft: values that were decrypted for its author are encrypted again.
  if (published && published->revealed_copy &&
      authorize_secret_reveal(ctx, published->address_text, published->number)) {
    CO_TRY(request.content,
           co_await run_on_worker(
               services, ctx, WorkKind::parse, [&, keyring = services.keyring](const Deadline& deadline) {
                 const encryption::Document before{.format = published->format,
                                                   .content = reveal_content(ctx, *published)};
                 // Invalid content is treated as text.
                 const encryption::Document after{.format = check_result ? *request.format : ConfigFormat::text,
                                                  .content = request.content};
                 return encryption::reencrypt_revealed_values(*keyring, address, before, after,
                                                              encryption::PlaintextPolicy::allow, deadline);
               }));
  }
  WarningCollector warnings;
  if (check_result) {
    warnings.add_content(
        address, {*request.format, request.content, is_secret(services, address), std::move(check_result->warnings)});
    co_await warnings.compare_with_published(services, ctx);
  }
  const std::string md5 = md5_hex(request.content);
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  do {
    log::Command command;
    log::SaveDraft& payload = *command.mutable_save_draft();
    to_proto(address, *payload.mutable_address());
    payload.set_format(std::string(to_string(*request.format)));
    set_command_content(services.keyring.get(), address, request.content, md5, payload);
    payload.set_base_release(request.base_release.value_or(latest));
    payload.set_require_own_draft(!request.force);
    if (request.expected_revision) to_proto(*request.expected_revision, *payload.mutable_expected());
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  CO_TRYV(outcome);
  co_return DraftWriteResult{
      .address = address.to_string(),
      .md5 = md5,
      .revision = outcome->revision(),
      .base_release = outcome->published_size() == 1 ? outcome->published(0).release_number() : 0,
      .replayed = outcome->is_duplicate(),
      .validation_error = check_result ? std::nullopt : std::optional(check_result.error()),
      .warnings = std::move(warnings.take_warnings()[address.to_string()])};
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
