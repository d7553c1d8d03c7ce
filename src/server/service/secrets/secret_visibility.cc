#include "server/service/secrets/secret_visibility.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "model/errors.h"
#include "server/service/authorization.h"
#include "server/service/secrets/errors.h"
#include "server/service/secrets/secret_variants.h"

namespace cc::service {

namespace {

ReleasePtr masked_copy(ReleasePtr release) {
  if (!release || !release->is_secret || release->deleted) return release;
  // Not a copy of the whole release, which has the content in several forms.
  auto masked = std::make_shared<Release>();
  static_cast<ReleaseInfo&>(*masked) = static_cast<const ReleaseInfo&>(*release);
  masked->size_bytes = 0;
  masked->md5.clear();
  masked->sha256.clear();
  masked->warnings_json.clear();
  masked->encrypted_data_key.clear();
  masked->address = release->address;
  masked->content = kSecretMask;
  masked->etag = fmt::format("\"{}{}\"", release->revision, kMaskedEtagSuffix);
  masked->create_revision = release->create_revision;
  masked->consul_flags = release->consul_flags;
  masked->is_candidate = release->is_candidate;
  masked->change_name = release->change_name;
  return masked;
}

bool can_see_checksums(const identity::Caller& caller, const ConfigAddress& address) {
  return caller.kind != identity::Caller::Kind::user && can_reveal_secret(caller, address);
}

}  // namespace

Result<ReleasePtr> release_for_recipient(const identity::Caller& caller, ReleasePtr release, Recipient recipient) {
  if (!release || is_same_for_all_recipients(*release)) return release;
  if (release->load_error && !release->is_secret) return fail(Error(*release->load_error));
  if (!can_reveal_secret(caller, release->address)) {
    if (recipient == Recipient::program || (release->is_secret && !can_list_secret_configs(caller)))
      TRYV(caller.require_permission(Permission::reveal, release->address.environment, release->address.application));
    return masked_copy(std::move(release));
  }
  if (recipient != Recipient::editor && release->revealed_copy) release = release->revealed_copy;
  TRYV(check_readable(*release));
  if (recipient == Recipient::program && release->has_undecryptable_values)
    return fail(errors::ValueUndecryptable{.key = release->address_text});
  return release;
}

Result<ReleasePtr> reveal_release(ServiceContext& services, const RequestContext& ctx, ReleasePtr release,
                                  Recipient recipient) {
  if (!release || is_same_for_all_recipients(*release)) return release;
  Result<ReleasePtr> served = release_for_recipient(*ctx.caller, release, recipient);
  if (served) {
    if (exposes_secret(*served)) authorize_secret_reveal(ctx, release->address_text, release->number);
    return served;
  }
  if (served.error().is<errors::ConfigUnloadable>()) return served;
  Result<> allowed = authorize(services, ctx, Permission::reveal, AuditAction::config_reveal, release->address);
  if (allowed) return served;
  // The error does not name a secret config, because an anonymous caller may have reached it through a merge.
  if (release->is_secret) return fail(std::move(allowed).error());
  return fail(std::move(allowed).error().with_advice(errors::EncryptedValuesAdvice{.key = release->address_text}));
}

Result<ReleasePtr> reveal_past_release(ServiceContext& services, const RequestContext& ctx, ReleasePtr release,
                                       Recipient recipient) {
  return reveal_release(services, ctx, inherit_secret_flag(services, std::move(release)),
                        recipient == Recipient::person ? Recipient::editor : recipient);
}

bool can_reveal_secret(const identity::Caller& caller, const ConfigAddress& address) {
  return caller.has_permission(Permission::reveal, address.environment, address.application);
}

bool can_see_own_secret(const identity::Caller& caller, std::string_view author, std::string_view address) {
  return caller.matches_actor(author) && caller.can_receive_secrets(split_config_address(address).environment);
}

bool authorize_metadata_reveal(const RequestContext& ctx, const ConfigAddress& address) {
  if (!can_see_checksums(*ctx.caller, address)) return false;
  mark_response_private(ctx);
  return true;
}

ReleasePtr redact_for_listing(const identity::Caller& caller, ReleasePtr release) {
  if (!release->is_secret && !release->revealed_copy) return release;
  if (!can_see_checksums(caller, release->address)) return masked_copy(std::move(release));
  return decrypt_values_if_permitted(caller, std::move(release));
}

bool exposes_secret(const ReleasePtr& release) {
  return release->requires_reveal_permission() && !is_content_masked(*release);
}

ReleasePtr mask_secrets_unless_permitted(const identity::Caller& caller, ReleasePtr release) {
  if (!release || !release->is_secret || can_reveal_secret(caller, release->address)) return release;
  return masked_copy(std::move(release));
}

ReleasePtr decrypt_values_if_permitted(const identity::Caller& caller, ReleasePtr release) {
  return release && release->revealed_copy && can_reveal_secret(caller, release->address) ? release->revealed_copy
                                                                                          : release;
}

ReleasePtr inherit_secret_flag(const ServiceContext& services, ReleasePtr release) {
  if (!release || release->deleted || release->is_secret || !is_secret(services, release->address)) return release;
  auto secret = std::make_shared<Release>(*release);
  secret->is_secret = true;
  return secret;
}

bool is_unlisted(const ServiceContext& services, const identity::Caller& caller, std::string_view address) {
  if (can_list_secret_configs(caller)) return false;
  const view::PackedRelease* const latest = services.view.find_packed(address);
  return latest != nullptr && latest->is_secret();
}

bool is_secret(const ServiceContext& services, const ConfigAddress& address) {
  const view::PackedRelease* const latest = services.view.find_packed(address.to_string());
  if (latest != nullptr && (latest->is_secret() || !latest->is_deleted())) return latest->is_secret();
  return std::ranges::any_of(list_variants(services, address), &view::PackedRelease::is_secret);
}

Result<> authorize_secret_flag_change(ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                                      std::optional<bool> new_secret_flag) {
  if (new_secret_flag.value_or(true) || !is_secret(services, address)) return {};
  return authorize(services, ctx, Permission::reveal, AuditAction::config_publish, address);
}

bool can_skip_unchanged_publish(const ServiceContext& services, const RequestContext& ctx,
                                const ConfigAddress& address) {
  return !is_secret(services, address) || can_reveal_secret(*ctx.caller, address);
}

bool is_draft_hidden(const ServiceContext& services, const RequestContext& ctx, const ConfigAddress& address,
                     const Draft& draft) {
  return !can_see_own_secret(*ctx.caller, draft.author, draft.address) &&
         (draft.secret || is_secret(services, address)) && !can_reveal_secret(*ctx.caller, address);
}

void mask_draft(Draft& draft) {
  draft.content = kSecretMask;
  draft.size_bytes = 0;
  draft.md5.clear();
}

void redact_secret_checksums(const ServiceContext& services, const RequestContext& ctx, ReleaseInfo& info) {
  const view::PackedRelease* const latest = services.view.find_packed(info.address_text);
  if (latest != nullptr && latest->is_secret()) info.is_secret = true;
  if (!info.is_secret || info.deleted) return;
  info.warnings_json.clear();
  const ReleasePtr published = services.view.find(info.address_text);
  const bool is_visible = published && published->revision == info.revision && published->number == info.number &&
                          authorize_metadata_reveal(ctx, published->address);
  info.size_bytes = is_visible ? published->content.size() : 0;
  info.md5 = is_visible ? published->md5 : "";
  info.sha256 = is_visible ? published->sha256 : "";
}

Result<> check_not_masked(std::string_view content, std::string_view config_name) {
  const auto lines = split(content, '\n');
  if (std::ranges::none_of(lines, [](std::string_view line) { return trim(line) == kSecretMask; })) return {};
  return fail(errors::SecretContentIsMasked{.name = config_name, .mask = kSecretMask});
}

}  // namespace cc::service
