#include "server/service/secrets/content_encryption.h"

#include "base/crypto/crypto.h"
#include "model/sealed.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {

void put_warnings(bool secret, const std::vector<lint::Problem>& warnings, log::PublishConfigs::One& into) {
  if (!secret && !warnings.empty()) into.set_warnings(warnings_text(warnings));
}

void put_content(const sealing::Keyring* keyring, const ConfigKey& key, bool secret, std::string content,
                 CheckedContent sums, log::PublishConfigs::One& into) {
  std::optional<std::string> stored;
  if (keyring != nullptr && (secret || keyring->size() > 1)) {  // during a rotation, values get the newest key
    stored = secret ? keyring->seal(key.to_string(), content)
                    : sealing::renew_values(*keyring, key.environment + "/" + key.application, content);
  }
  if (stored) {
    content = *std::move(stored);
    sums.md5 = md5_hex(content);
    sums.sha256 = sha256_hex(content);
  }
  into.set_content(std::move(content));
  into.set_md5(std::move(sums.md5));
  into.set_sha256(std::move(sums.sha256));
  if (sums.compared_with) into.set_compared_with(*sums.compared_with);
  if (sums.schemas != 0) into.set_schemas(sums.schemas);
}

void skip_unchanged(const Context& context, const Call& call, log::PublishConfigs& publishing) {
  for (log::PublishConfigs::One& one : *publishing.mutable_configs()) {
    const log::Key& key = one.key();
    const ConfigKey config{key.environment(), key.application(), key.cluster(), key.name()};
    if (!may_skip_unchanged(context, call, config)) {
      one.set_always(true);
    } else if (one.same_as() != 0 && is_secret(context, config)) {  // the answer confirms a guess
      const std::string text = config.to_string();
      try_open(call, text, context.view.look_up(text)->version());
    }
  }
  publishing.set_skip_unchanged(true);
}

void mark_same_as_published(const ReleasePtr& published, const CheckedContent& sums, log::PublishConfigs::One& into) {
  if (published && published->secret && !published->deleted && published->sha256 == sums.sha256)
    into.set_same_as(published->revision);
}

void put_content(const sealing::Keyring* keyring, const ConfigKey& key, std::string content, std::string md5,
                 log::SaveDraft& into) {
  if (keyring != nullptr) {
    content = keyring->seal(key.to_string(), content);
    md5 = md5_hex(content);
  }
  into.set_content(std::move(content));
  into.set_md5(std::move(md5));
}

Result<std::string> seal_values_of(const sealing::Keyring& keyring, const Call& call, const Release& before,
                                   Format format, std::string content, sealing::PlaintextPolicy in_clear,
                                   const Deadline& until) {
  if (!before.with_values) return content;
  const sealing::Document old{.format = before.format, .content = before.content.unguarded()};
  const sealing::Document now{.format = format, .content = content};
  if (try_open(call, before.key_text, before.version))
    return sealing::reseal_values(keyring, before.key, old, now, in_clear, until);
  // The caller sees no key of a secret config, and the error would name one.
  if (in_clear == sealing::PlaintextPolicy::refused && !before.secret)
    TRYV(sealing::check_still_sealed(before.key, old, now, until));
  return content;
}

Result<std::string> keep_values_sealed(const sealing::Keyring* keyring, const Call& call, const ReleasePtr& published,
                                       const ConfigKey& key, Format format, std::string content,
                                       sealing::PlaintextPolicy in_clear, const Deadline& until) {
  if (keyring == nullptr) return content;
  if (published) {
    TRY(content, seal_values_of(*keyring, call, *published, format, std::move(content), in_clear, until));
    TRYV(check_in_time(until));
  }
  if (sealing::has_sealed_values(content)) TRYV(sealing::check_values(*keyring, key, format, content));
  return content;
}

Task<Result<CheckedContent>> check_and_seal(Context& context, const Call& call, const ContentPolicy& policy,
                                            std::string_view name, Format format, std::string& content,
                                            sealing::PlaintextPolicy in_clear) {
  const ConfigKey& key = policy.key;
  CO_TRY(CheckedContent sums, co_await check_content_async(context, call, policy, format, content, name));
  const view::PackedRelease* const newest = context.view.look_up(key.to_string());
  if (context.keyring) sums.compared_with = newest != nullptr ? newest->revision() : 0;
  if (!context.keyring || !((newest != nullptr && newest->has_values()) || sealing::has_sealed_values(content)))
    co_return sums;
  const ReleasePtr published = context.view.find(key.to_string());
  const auto seal = [&, keyring = context.keyring](const Deadline& until) {
    return keep_values_sealed(keyring.get(), call, published, key, format, content, in_clear, until);
  };
  // Both contents are parsed, and several times.
  const bool is_slow = is_large(content) || (published && is_large(published->content.unguarded()));
  Result<std::string> sealed = co_await on_worker(context, call, is_slow ? Work::parse : Work::check, seal);
  if (!sealed) co_return fail(std::move(sealed).error().with_context(name));
  sums.md5 = md5_hex(*sealed);
  sums.sha256 = sha256_hex(*sealed);
  content = *std::move(sealed);
  co_return sums;
}

Result<Draft> open_draft(const sealing::Keyring* keyring, const Call& call, Draft stored, bool is_config_secret) {
  stored.secret = stored.secret || is_config_secret;
  if (stored.secret) note_private(call);
  if (!stored.secret || call.caller->is(stored.author) || try_open(call, stored.key, 0))
    return sealing::open_draft(keyring, std::move(stored));
  mask(stored);
  return stored;
}

Result<Draft> open_draft_for_check(const sealing::Keyring* keyring, const Call& call, Draft stored,
                                   bool is_config_secret) {
  if ((stored.secret || is_config_secret) && !call.caller->is(stored.author)) begin_check(call, stored.key, 0);
  return sealing::open_draft(keyring, std::move(stored));
}

std::optional<std::string> open_text(const sealing::Keyring* keyring, const Call& call, const StoredText& stored) {
  if (stored.is_secret) {
    if (!call.caller->is(stored.author) && !try_open(call, stored.config, stored.version)) return std::nullopt;
    note_private(call);
  }
  if (!is_sealed(stored.content)) return std::string(stored.content);
  auto opened = keyring != nullptr ? keyring->open(stored.config, stored.content)
                                   : sealing::Keyring().open(stored.config, stored.content);
  if (opened) return std::move(opened->content);
  note_not_decrypted(call, std::move(opened).error());
  return std::nullopt;
}

bool can_decrypt(const sealing::Keyring* keyring, std::string_view config) {
  return keyring == nullptr || keyring->serves(parts_of(config).environment);
}

std::optional<std::string> decrypt_unguarded(const sealing::Keyring* keyring, std::string_view config,
                                             std::string_view content) {
  if (!is_sealed(content)) return std::string(content);
  if (keyring == nullptr) return std::nullopt;
  auto opened = keyring->open(config, content);
  return opened ? std::optional(std::move(opened->content)) : std::nullopt;
}

void open_credentials(const sealing::Keyring& keyring, state::Identity& identity) {
  const auto open = [&](const std::string& place, std::string& bytes) {
    const bool can_open = !bytes.empty() && keyring.serves(place.substr(0, place.find('/')));
    bytes = can_open ? keyring.open(place, bytes).value_or(sealing::Opened{}).content : "";
  };
  for (User& user : identity.users)
    open(place_of_password(user.name), user.password_hash);
  for (AccessKey& key : identity.keys)
    open(place_of_access_key(key.id, key.environment, key.role == Role::viewer), key.text);
}

}  // namespace cc::service
