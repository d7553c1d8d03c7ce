#include "server/service/secrets/secret_visibility.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "server/service/authorization.h"
#include "server/service/secrets/errors.h"

namespace cc::service {

namespace {

ReleasePtr masked_copy(ReleasePtr release) {
  if (!release || !release->secret || release->deleted) return release;
  // Not a copy of the whole release, which has the content in several forms.
  auto masked = std::make_shared<Release>();
  static_cast<ReleaseInfo&>(*masked) = static_cast<const ReleaseInfo&>(*release);
  masked->size = 0;
  masked->md5.clear();
  masked->sha256.clear();
  masked->warnings.clear();
  masked->encrypted_data_key.clear();
  masked->key = release->key;
  masked->content = kMask;
  masked->etag = fmt::format("\"{}{}\"", release->revision, kMaskedTag);
  masked->created = release->created;
  masked->flags = release->flags;
  masked->gray_name = release->gray_name;
  return masked;
}

bool gets_checksums(const identity::Caller& caller, const ConfigKey& key) {
  return caller.kind != identity::Caller::Kind::user && may_reveal(caller, key);
}

}  // namespace

bool may_reveal(const identity::Caller& caller, const ConfigKey& key) {
  return caller.may(Permission::reveal, key.environment, key.application);
}

bool lists_secrets_for(const Call& call, const ConfigKey& key) {
  if (!gets_checksums(*call.caller, key)) return false;
  note_private(call);
  return true;
}

ReleasePtr listed_for(const identity::Caller& caller, ReleasePtr release) {
  if (!release->secret && !release->with_values) return release;
  if (!gets_checksums(caller, release->key)) return masked_copy(std::move(release));
  return with_values_for(caller, std::move(release));
}

bool tells_secret(const ReleasePtr& listed) {
  return listed->is_guarded() && !is_masked(*listed);
}

ReleasePtr masked_for(const identity::Caller& caller, ReleasePtr release) {
  if (!release || !release->secret || may_reveal(caller, release->key)) return release;
  return masked_copy(std::move(release));
}

ReleasePtr with_values_for(const identity::Caller& caller, ReleasePtr release) {
  return release && release->with_values && may_reveal(caller, release->key) ? release->with_values : release;
}

ReleasePtr with_sealed_values(ReleasePtr release) {
  if (!release || !release->with_values) return release;
  auto sealed = std::make_shared<Release>(*release);
  sealed->with_values = nullptr;
  return sealed;
}

ReleasePtr as_secret_as_now(const Context& context, ReleasePtr release) {
  if (!release || release->deleted || release->secret || !is_secret(context, release->key)) return release;
  auto secret = std::make_shared<Release>(*release);
  secret->secret = true;
  return secret;
}

Result<ReleasePtr> show(Context& context, const Call& call, ReleasePtr release) {
  release = as_secret_as_now(context, std::move(release));
  if (!release || !(release->secret || release->with_values) || release->deleted) return release;
  if (release->secret && call.caller->kind == identity::Caller::Kind::anonymous)
    return reveal(context, call, std::move(release));
  if (may_reveal(*call.caller, release->key)) TRYV(check_served(*with_values_for(*call.caller, release)));
  if (!try_open(call, release->key_text, release->version)) return masked_copy(std::move(release));
  return release->with_values ? release->with_values : release;
}

Result<ReleasePtr> reveal(Context& context, const Call& call, ReleasePtr release) {
  if (!release || !(release->secret || release->with_values) || release->deleted) return release;
  if (release->secret) TRYV(authorize(context, call, Permission::reveal, AuditAction::config_reveal, release->key));
  TRYV(check_served(*with_values_for(*call.caller, release)));
  return try_open(call, release->key_text, release->version) && release->with_values ? release->with_values : release;
}

bool is_secret(const Context& context, const ConfigKey& key) {
  const view::PackedRelease* const newest = context.view.look_up(key.to_string());
  return newest != nullptr && newest->secret();
}

Result<> authorize_secrecy(Context& context, const Call& call, const ConfigKey& key, std::optional<bool> secret) {
  if (secret.value_or(true) || !is_secret(context, key)) return {};
  return authorize(context, call, Permission::reveal, AuditAction::config_publish, key);
}

bool may_skip_unchanged(const Context& context, const Call& call, const ConfigKey& key) {
  return !is_secret(context, key) || may_reveal(*call.caller, key);
}

bool is_secret(const Context& context, const ConfigKey& key, const Draft& draft) {
  return draft.secret || is_secret(context, key);
}

bool hides_draft(const Context& context, const Call& call, const ConfigKey& key, const Draft& draft) {
  return !call.caller->is(draft.author) && is_secret(context, key, draft) && !may_reveal(*call.caller, key);
}

void mask(Draft& draft) {
  draft.content = kMask;
  draft.size = 0;
  draft.md5.clear();
}

void hide_checksums(const Context& context, const Call& call, ReleaseInfo& info) {
  const view::PackedRelease* const newest = context.view.look_up(info.key_text);
  if (newest != nullptr && newest->secret()) info.secret = true;
  if (!info.secret || info.deleted) return;
  info.warnings.clear();
  const ReleasePtr published = context.view.find(info.key_text);
  const bool shown = published && published->revision == info.revision && published->version == info.version &&
                     lists_secrets_for(call, published->key);
  info.size = shown ? published->content.size() : 0;
  info.md5 = shown ? published->md5 : "";
  info.sha256 = shown ? published->sha256 : "";
}

Result<> check_not_masked(std::string_view content, std::string_view name) {
  const auto lines = split(content, '\n');
  if (std::ranges::none_of(lines, [](std::string_view line) { return trim(line) == kMask; })) return {};
  return fail(errors::SecretContentIsMasked{.name = name, .mask = kMask});
}

}  // namespace cc::service
