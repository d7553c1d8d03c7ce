#include "server/service/secrets/content_encryption.h"

#include "base/crypto/crypto.h"
#include "server/service/on_worker.h"
#include "server/service/secrets/secret_visibility.h"

namespace cc::service {

void put_warnings(bool secret, const std::vector<lint::Problem>& warnings, log::PublishConfigs::One& into) {
  if (!secret && !warnings.empty()) into.set_warnings(warnings_text(warnings));
}

void put_content(const sealing::Keyring* keyring, const ConfigKey& key, bool secret, std::string content,
                 CheckedContent sums, log::PublishConfigs::One& into) {
  if (secret && keyring != nullptr) {
    content = keyring->seal(key.to_string(), content);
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
    if (!may_skip_unchanged(context, call,
                            {.environment = key.environment(),
                             .application = key.application(),
                             .cluster = key.cluster(),
                             .name = key.name()}))
      one.set_always(true);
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

Result<std::string> seal_values_of(const sealing::Keyring& keyring, const identity::Caller& caller,
                                   const Release& before, Format format, std::string content,
                                   sealing::PlaintextPolicy in_clear) {
  if (!before.with_values) return content;
  const sealing::Document old{.format = before.format, .content = before.content};
  const sealing::Document now{.format = format, .content = content};
  if (may_reveal(caller, before.key)) return sealing::reseal_values(keyring, before.key, old, now, in_clear);
  // The caller sees no key of a secret config, and the error would name one.
  if (in_clear == sealing::PlaintextPolicy::refused && !before.secret)
    TRYV(sealing::check_still_sealed(before.key, old, now));
  return content;
}

Result<std::string> keep_values_sealed(const sealing::Keyring* keyring, const identity::Caller& caller,
                                       const ReleasePtr& published, const ConfigKey& key, Format format,
                                       std::string content, sealing::PlaintextPolicy in_clear) {
  if (keyring == nullptr) return content;
  if (published) {
    TRY(content, seal_values_of(*keyring, caller, *published, format, std::move(content), in_clear));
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
  const auto seal = [&, keyring = context.keyring] {
    return keep_values_sealed(keyring.get(), *call.caller, published, key, format, content, in_clear);
  };
  Result<std::string> sealed;
  if (is_large(content)) {
    sealed = co_await on_worker(context, call, Work::parse, [&](const Deadline&) { return seal(); });
  } else {
    sealed = seal();
  }
  if (!sealed) co_return fail(std::move(sealed).error().with_context(name));
  sums.md5 = md5_hex(*sealed);
  sums.sha256 = sha256_hex(*sealed);
  content = *std::move(sealed);
  co_return sums;
}

std::optional<std::string> open_text(const sealing::Keyring* keyring, std::string_view config,
                                     std::string_view content) {
  if (!is_sealed(content)) return std::string(content);
  if (keyring == nullptr) return std::nullopt;
  auto opened = keyring->open(config, content);
  return opened ? std::optional(std::move(opened->content)) : std::nullopt;
}

}  // namespace cc::service
