#include "server/service/configs/configs.h"

#include <utility>

#include "server/service/authorization.h"
#include "server/service/checks/content_check.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/configs/readable_configs.h"
#include "server/service/errors.h"
#include "server/service/on_worker.h"
#include "server/service/propose.h"
#include "server/service/secrets/content_encryption.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {

state::Visible visible_to(const Call& call, Permission permission) {
  return [caller = call.caller, permission](const ConfigKey& key) { return caller->may(permission, key); };
}

Result<ReleasePtr> read_config(Context& context, const Call& call, const ConfigKey& key, Values values) {
  TRYV(authorize(context, call, Permission::read, AuditAction::config_read, key));
  ReleasePtr release = context.view.find(key.to_string(), call.instance);
  if (release && !release->deleted) context.reads->add(release->key.environment);
  if (values == Values::sealed && release && !release->secret) return release;
  return show(context, call, std::move(release));
}

Task<Result<Answer<ReleasePtr>>> read_release(Context& context, const Call& call, const ConfigKey& key,
                                              Version version) {
  CO_TRYV(authorize(context, call, Permission::read, AuditAction::release_read, key));
  ReleasePtr published = context.view.find(key.to_string());
  Answer<ReleasePtr> found;
  if (published && !published->deleted && published->version == version) {
    found.value = std::move(published);
  } else {
    CO_TRY(found, co_await query_history(context, call, Work::query,
                                         [&](const HistorySource& source) { return source.release(key, version); }));
  }
  // Older releases are for comparison, not for applications: encrypted values are not decrypted.
  CO_TRY(found.value, show(context, call, with_sealed_values(std::move(found.value))));
  co_return found;
}

namespace {

log::Command command_of(const Context& context, const Call& call, const NewRelease& release, Format format,
                        const CheckedContent& sums) {
  const ConfigKey& key = release.key;
  log::Command command;
  log::PublishConfigs& publishing = *command.mutable_publish_configs();
  publishing.set_comment(release.comment);
  publishing.set_by_other_protocol(release.by_other_protocol);
  auto& one = *publishing.add_configs();
  put(key, *one.mutable_key());
  one.set_format(std::string(to_string(format)));
  if (is_secret(context, key)) mark_same_as_published(context.view.find(key.to_string()), sums, one);
  const bool secret = release.secret.value_or(is_secret(context, key));
  put_warnings(secret, sums.warnings, one);
  put_content(context.keyring.get(), key, secret, release.content, sums, one);
  if (release.secret) one.set_secret(*release.secret);
  if (!release.declared_type.empty()) one.set_declared_type(release.declared_type);
  if (!release.encrypted_data_key.empty()) one.set_encrypted_data_key(release.encrypted_data_key);
  if (release.expected) put(*release.expected, *one.mutable_expected());
  if (!release.force) skip_unchanged(context, call, publishing);
  return command;
}

}  // namespace

Task<Result<Change>> publish(Context& context, const Call& call, NewRelease release) {
  const ConfigKey& key = release.key;
  CO_TRYV(authorize(context, call, Permission::publish, AuditAction::config_publish, key));
  CO_TRYV(authorize_secrecy(context, call, key, release.secret));
  CO_TRYV(check_text(context.limits, release.comment, "comment"));
  CO_TRYV(check_size(context.limits, release.content, key.name));
  CO_TRYV(check_declared(release.declared_type, release.encrypted_data_key));
  CO_TRYV(check_new_key(context, key));
  CO_TRYV(take_as_published(context, call, key, release.expected));
  if (!release.may_be_empty) CO_TRYV(check_not_emptied(context, key, release.content));
  if (release.secret.value_or(is_secret(context, key))) CO_TRYV(check_not_masked(release.content, key.name));
  const Format format = release.format ? *release.format : format_of(context, key, release.content);
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  Warnings warnings;
  do {
    const ContentPolicy policy = content_policy(context, key, release.secret.value_or(is_secret(context, key)));
    CO_TRY(CheckedContent sums,
           co_await check_and_seal(context, call, policy, key.name, format, release.content, in_clear(release.force)));
    outcome = co_await propose(context, call, command_of(context, call, release, format, sums));
    warnings[key.to_string()] = std::move(sums.warnings);
  } while (co_await retry.must_retry(context, call, outcome));
  CO_TRYV(outcome);
  co_return change_of(context, call, *std::move(outcome), std::move(warnings));
}

Task<Result<>> put_draft(Context& context, const Call& call, const ConfigKey& key, std::string_view name, bool force,
                         log::PublishConfigs::One& into, Warnings& warnings) {
  // When a request is repeated, the draft is already gone. The log then returns the first outcome, so nothing unchecked
  // is published.
  auto draft = co_await query_state(context, call, Work::query,
                                    [&](const state::Queries& queries) { return queries.draft(key); });
  const bool makes_secret = draft && draft->secret;
  if (makes_secret && into.has_secret() && !into.secret())
    CO_TRYV(authorize(context, call, Permission::reveal, AuditAction::config_publish, key));
  const bool secret = into.has_secret() ? into.secret() : makes_secret || is_secret(context, key);
  Format format = Format::text;
  std::string kept_md5 = "no draft";
  CheckedContent sums;
  if (draft) {
    format = draft->format;
    kept_md5 = draft->md5;
    const bool hidden = hides_draft(context, call, key, *draft);
    CO_TRY(draft, open_draft_for_check(context.keyring.get(), call, *std::move(draft), is_secret(context, key)));
    if (secret) CO_TRYV(check_not_masked(draft->content, name));
    auto checked = co_await check_and_seal(context, call, content_policy(context, key, secret), name, format,
                                           draft->content, in_clear(force));
    end_check(call);
    if (!checked && hidden) {
      co_return fail(checked.error().code, errors::HiddenDraftInvalid{.name = name, .author = draft->author});
    }
    CO_TRY(sums, std::move(checked));
    put_warnings(secret, sums.warnings, into);
    if (!hidden) warnings[key.to_string()] = sums.warnings;
  } else if (draft.error().code != Code::not_found) {
    co_return fail(std::move(draft).error());
  }
  put(key, *into.mutable_key());
  into.set_from_draft(true);
  into.set_only_on_base(!force);
  into.set_format(std::string(to_string(format)));
  if (sums.schemas != 0) into.set_schemas(sums.schemas);
  if (draft && context.keyring) {
    put_content(context.keyring.get(), key, secret, std::move(draft->content), std::move(sums), into);
    into.set_opened(true);
  }
  into.set_md5(std::move(kept_md5));
  co_return Result<>{};
}

Task<Result<Change>> publish_draft(Context& context, const Call& call, DraftToPublish wanted) {
  const ConfigKey& key = wanted.key;
  CO_TRYV(authorize(context, call, Permission::publish, AuditAction::config_publish, key));
  CO_TRYV(authorize_secrecy(context, call, key, wanted.secret));
  CO_TRYV(check_text(context.limits, wanted.comment, "comment"));
  CO_TRYV(take_as_published(context, call, key, wanted.expected));
  Result<log::Outcome> outcome;
  ProposalRetry retry;
  Warnings warnings;
  do {
    log::Command command;
    log::PublishConfigs& publishing = *command.mutable_publish_configs();
    publishing.set_comment(wanted.comment);
    publishing.set_by_other_protocol(wanted.by_other_protocol);
    auto& one = *publishing.add_configs();
    if (wanted.secret) one.set_secret(*wanted.secret);
    CO_TRYV(co_await put_draft(context, call, key, key.name, wanted.force, one, warnings));
    if (wanted.expected) put(*wanted.expected, *one.mutable_expected());
    if (wanted.expected_draft) put(*wanted.expected_draft, *one.mutable_expected_draft());
    if (!wanted.force) skip_unchanged(context, call, publishing);
    outcome = co_await propose(context, call, std::move(command));
  } while (co_await retry.must_retry(context, call, outcome));
  CO_TRYV(outcome);
  co_return change_of(context, call, *std::move(outcome), std::move(warnings));
}

Task<Result<Change>> delete_config(Context& context, const Call& call, const ConfigKey& key, std::string comment,
                                   std::optional<Expected> expected) {
  CO_TRYV(authorize(context, call, Permission::remove, AuditAction::config_delete, key));
  CO_TRYV(check_text(context.limits, comment, "comment"));
  CO_TRYV(take_as_published(context, call, key, expected));
  log::Command command;
  log::DeleteConfig& deleting = *command.mutable_delete_config();
  put(key, *deleting.mutable_key());
  deleting.set_comment(std::move(comment));
  if (expected) put(*expected, *deleting.mutable_expected());
  CO_TRY(log::Outcome outcome, co_await propose(context, call, std::move(command)));
  co_return change_of(context, call, std::move(outcome));
}

Task<Result<Page<state::FoundConfig>>> list_configs(Context& context, const Call& call, state::ConfigFilter filter,
                                                    PageRequest page) {
  CO_TRYV(authorize_somewhere(context, call, Permission::read, AuditAction::config_list, filter.environment,
                              filter.application));
  filter.open = [&, keyring = context.keyring](std::string_view key, Version version,
                                               std::string_view content) -> std::optional<std::string> {
    if (!can_decrypt(keyring.get(), key)) return std::nullopt;
    return open_text(keyring.get(), call, {.config = key, .content = content, .is_secret = true, .version = version});
  };
  filter.without_secrets = call.caller->kind == identity::Caller::Kind::anonymous;
  filter.scopes = readable_scopes(*call.caller);
  filter.secret_scopes = readable_scopes(*call.caller, Permission::reveal);
  const Work work = filter.in == state::ConfigFilter::In::names ? Work::query : Work::scan;
  CO_TRY(auto found, co_await query_state(context, call, work, [&](const state::Queries& queries) {
           return queries.configs(filter, page, visible_to(call, Permission::read));
         }));
  if (filter.without_secrets) found.remaining = 0;  // it counts them too
  for (state::FoundConfig& config : found.items)
    hide_checksums(context, call, config);
  co_return found;
}

}  // namespace cc::service
