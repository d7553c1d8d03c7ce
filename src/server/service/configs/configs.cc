#include "server/service/configs/configs.h"

#include <utility>

#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/errors.h"
#include "server/service/propose.h"
#include "server/service/reads/readable_configs.h"
#include "server/service/run_on_worker.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {

state::VisibilityFilter make_visibility_filter(const RequestContext& ctx, Permission permission) {
  return [caller = ctx.caller, permission](const ConfigAddress& address) {
    return caller->has_permission(permission, address);
  };
}

Result<ReleasePtr> read_config(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                               Recipient recipient) {
  TRYV(authorize(services, ctx, Permission::read, AuditAction::config_read, address));
  ReleasePtr release = services.view.find(address.to_string(), ctx.instance);
  if (release && !release->deleted) services.read_counts->add(release->address.environment);
  return reveal_release(services, ctx, std::move(release), recipient);
}

Task<Result<QueryResult<ReleasePtr>>> read_release(ServiceContext& services, const RequestContext& ctx,
                                                   const ConfigAddress& address, ReleaseNumber release_number,
                                                   Recipient recipient) {
  CO_TRYV(authorize(services, ctx, Permission::read, AuditAction::release_read, address));
  ReleasePtr published = services.view.find(address.to_string());
  QueryResult<ReleasePtr> found;
  if (published && !published->deleted && published->number == release_number) {
    found.value = std::move(published);
  } else {
    CO_TRY(found, co_await query_history(services, ctx, WorkKind::sql_query, [&](const HistorySource& source) {
             return source.load_release(address, release_number);
           }));
  }
  CO_TRY(found.value, reveal_past_release(services, ctx, std::move(found.value), recipient));
  co_return found;
}

namespace {

log::Command make_publish_command(const ServiceContext& services, const RequestContext& ctx,
                                  const PublishRequest& request, ConfigFormat format,
                                  const ContentCheckResult& check_result) {
  const ConfigAddress& address = request.address;
  log::Command command;
  log::PublishConfigs& payload = *command.mutable_publish_configs();
  payload.set_comment(request.comment);
  payload.set_from_compat_protocol(request.via_compat_protocol);
  auto& item = *payload.add_configs();
  to_proto(address, *item.mutable_address());
  item.set_format(std::string(to_string(format)));
  if (is_secret(services, address)) mark_same_as_published(services.view.find(address.to_string()), check_result, item);
  const bool secret = request.secret.value_or(is_secret(services, address));
  set_command_warnings(secret, check_result.warnings, item);
  set_command_content(services.keyring.get(), address, secret, request.content, check_result, item);
  if (request.secret) item.set_secret(*request.secret);
  if (!request.declared_type.empty()) item.set_declared_type(request.declared_type);
  if (!request.encrypted_data_key.empty()) item.set_encrypted_data_key(request.encrypted_data_key);
  if (request.expected_revision) to_proto(*request.expected_revision, *item.mutable_expected());
  if (!request.force) enable_skip_unchanged(services, ctx, payload);
  return command;
}

}  // namespace

Task<Result<PublishResult>> publish_config(ServiceContext& services, const RequestContext& ctx,
                                           PublishRequest request) {
  const ConfigAddress& address = request.address;
  CO_TRYV(authorize(services, ctx, Permission::publish, AuditAction::config_publish, address));
  CO_TRYV(authorize_secret_flag_change(services, ctx, address, request.secret));
  CO_TRYV(validate_text_field(services.limits, request.comment, "comment"));
  CO_TRYV(validate_content_size(services.limits, request.content, address.name));
  CO_TRYV(validate_nacos_metadata(request.declared_type, request.encrypted_data_key));
  CO_TRYV(validate_new_address(services, address));
  CO_TRYV(resolve_expected_revision(services, ctx, address, request.expected_revision));
  if (!request.allow_empty) CO_TRYV(check_content_not_cleared(services, address, request.content));
  if (request.secret.value_or(is_secret(services, address))) CO_TRYV(check_not_masked(request.content, address.name));
  const ConfigFormat format = request.format ? *request.format : default_config_format(services, address);
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  WarningCollector warnings;
  do {
    const ContentPolicy policy =
        make_content_policy(services, address, request.secret.value_or(is_secret(services, address)));
    CO_TRY(ContentCheckResult check_result,
           co_await check_and_encrypt_content(services, ctx, policy, address.name, format, request.content,
                                              to_plaintext_policy(request.force)));
    log::Command command = make_publish_command(services, ctx, request, format, check_result);
    warnings.add_content(address, {format, request.content, policy.is_secret, std::move(check_result.warnings)});
    // The responses of other protocols have no place for warnings.
    if (!request.via_compat_protocol) co_await warnings.compare_with_published(services, ctx);
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  CO_TRYV(outcome);
  co_return to_publish_result(services, ctx, *std::move(outcome), warnings.take_warnings());
}

Task<Result<>> add_draft_to_command(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                                    std::string_view display_name, bool force, log::PublishConfigs::Item& out,
                                    WarningCollector& warnings) {
  // When a request is repeated, the draft is already gone. The log then returns the first outcome, so nothing unchecked
  // is published.
  auto draft = co_await query_state(services, ctx, WorkKind::sql_query, &state::Queries::get_draft, address);
  const bool makes_secret = draft && draft->secret;
  if (makes_secret && out.has_secret() && !out.secret())
    CO_TRYV(authorize(services, ctx, Permission::reveal, AuditAction::config_publish, address));
  const bool secret = out.has_secret() ? out.secret() : makes_secret || is_secret(services, address);
  ConfigFormat format = ConfigFormat::text;
  std::string draft_md5 = "no draft";
  ContentCheckResult check_result;
  if (draft) {
    format = draft->format;
    draft_md5 = draft->md5;
    const bool hidden = is_draft_hidden(services, ctx, address, *draft);
    CO_TRY(draft,
           decrypt_draft_for_validation(services.keyring.get(), ctx, *std::move(draft), is_secret(services, address)));
    if (secret) CO_TRYV(check_not_masked(draft->content, display_name));
    auto checked = co_await check_and_encrypt_content(services, ctx, make_content_policy(services, address, secret),
                                                      display_name, format, draft->content, to_plaintext_policy(force));
    end_secret_validation(ctx);
    if (!checked && hidden) {
      co_return fail(checked.error().code, errors::HiddenDraftInvalid{.name = display_name, .author = draft->author});
    }
    CO_TRY(check_result, std::move(checked));
    set_command_warnings(secret, check_result.warnings, out);
    if (!hidden) warnings.add_content(address, {format, draft->content, secret, check_result.warnings});
  } else if (draft.error().code != Code::not_found) {
    co_return fail(std::move(draft).error());
  }
  to_proto(address, *out.mutable_address());
  out.set_from_draft(true);
  out.set_require_current_base(!force);
  out.set_format(std::string(to_string(format)));
  if (check_result.schema_revision != 0) out.set_schema_revision(check_result.schema_revision);
  if (draft && services.keyring) {
    set_command_content(services.keyring.get(), address, secret, std::move(draft->content), std::move(check_result),
                        out);
    out.set_has_draft_content(true);
  }
  out.set_md5(std::move(draft_md5));
  co_return Result<>{};
}

Task<Result<PublishResult>> publish_draft(ServiceContext& services, const RequestContext& ctx,
                                          PublishDraftRequest request) {
  const ConfigAddress& address = request.address;
  CO_TRYV(authorize(services, ctx, Permission::publish, AuditAction::config_publish, address));
  CO_TRYV(authorize_secret_flag_change(services, ctx, address, request.secret));
  CO_TRYV(validate_text_field(services.limits, request.comment, "comment"));
  CO_TRYV(resolve_expected_revision(services, ctx, address, request.expected_revision));
  Result<log::Outcome> outcome;
  ProposalRetryPolicy retry;
  WarningCollector warnings;
  do {
    log::Command command;
    log::PublishConfigs& payload = *command.mutable_publish_configs();
    payload.set_comment(request.comment);
    payload.set_from_compat_protocol(request.via_compat_protocol);
    auto& item = *payload.add_configs();
    if (request.secret) item.set_secret(*request.secret);
    CO_TRYV(co_await add_draft_to_command(services, ctx, address, address.name, request.force, item, warnings));
    if (request.expected_revision) to_proto(*request.expected_revision, *item.mutable_expected());
    if (request.expected_draft_revision) to_proto(*request.expected_draft_revision, *item.mutable_expected_draft());
    if (!request.force) enable_skip_unchanged(services, ctx, payload);
    if (!request.via_compat_protocol) co_await warnings.compare_with_published(services, ctx);
    outcome = co_await propose(services, ctx, std::move(command));
  } while (co_await retry.should_retry(services, ctx, outcome));
  CO_TRYV(outcome);
  co_return to_publish_result(services, ctx, *std::move(outcome), warnings.take_warnings());
}

Task<Result<PublishResult>> delete_config(ServiceContext& services, const RequestContext& ctx,
                                          const ConfigAddress& address, std::string comment,
                                          std::optional<ExpectedRevision> expected_revision) {
  CO_TRYV(authorize(services, ctx, Permission::remove, AuditAction::config_delete, address));
  CO_TRYV(validate_text_field(services.limits, comment, "comment"));
  CO_TRYV(resolve_expected_revision(services, ctx, address, expected_revision));
  log::Command command;
  log::DeleteConfig& payload = *command.mutable_delete_config();
  to_proto(address, *payload.mutable_address());
  payload.set_comment(std::move(comment));
  if (expected_revision) to_proto(*expected_revision, *payload.mutable_expected());
  WarningCollector warnings;
  warnings.add_deletion(address);
  co_await warnings.compare_with_published(services, ctx);
  CO_TRY(log::Outcome outcome, co_await propose(services, ctx, std::move(command)));
  co_return to_publish_result(services, ctx, std::move(outcome), warnings.take_warnings());
}

Task<Result<Page<state::ConfigSearchResult>>> list_configs(ServiceContext& services, const RequestContext& ctx,
                                                           state::ConfigFilter filter, PageRequest page) {
  CO_TRYV(authorize_in_any_scope(services, ctx, Permission::read, AuditAction::config_list, filter.environment,
                                 filter.application));
  filter.decrypt_content = [&, keyring = services.keyring](std::string_view address, ReleaseNumber release_number,
                                                           std::string_view content) -> std::optional<std::string> {
    if (!can_decrypt(keyring.get(), address)) return std::nullopt;
    return reveal_text(keyring.get(), ctx,
                       {.address = address, .content = content, .is_secret = true, .release_number = release_number});
  };
  filter.exclude_secrets = !can_list_secret_configs(*ctx.caller);
  filter.visible_scopes = readable_scopes(*ctx.caller);
  filter.decryptable_scopes = readable_scopes(*ctx.caller, Permission::reveal);
  const WorkKind work =
      filter.search_target == state::ConfigFilter::SearchTarget::names ? WorkKind::sql_query : WorkKind::scan;
  CO_TRY(auto found, co_await query_state(services, ctx, work, [&](const state::Queries& queries) {
           return queries.list_configs(filter, page, make_visibility_filter(ctx, Permission::read));
         }));
  if (filter.exclude_secrets) found.unscanned_count = 0;  // it counts them too
  for (state::ConfigSearchResult& config : found.items)
    redact_secret_checksums(services, ctx, config);
  co_return found;
}

}  // namespace cc::service
