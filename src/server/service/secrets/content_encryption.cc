#include "server/service/secrets/content_encryption.h"

#include "base/crypto/crypto.h"
#include "model/encrypted_content.h"
#include "server/service/configs/command_conversion.h"
#include "server/service/secrets/secret_visibility.h"
#include "store/state/command_version.h"

namespace cc::service {
namespace {

// During a rotation, a command has the new tokens while the published release may still have the old ones.
void mark_same_as_before_rotation(const ServiceContext& services, const ConfigAddress& address,
                                  log::PublishConfigs::Item& item) {
  if (!services.keyring || services.keyring->key_count() == 1 || services.command_version < state::kCommandVersion21)
    return;
  const ReleasePtr published = services.view.find(address.to_string());
  if (published && !published->is_secret && published->revealed_copy &&
      encryption::reencrypt_values(*services.keyring, address.environment + "/" + address.application,
                                   published->content.unchecked_bytes()) == item.content())
    item.set_same_content_revision(published->revision);
}

}  // namespace

void set_command_warnings(bool is_secret, const std::vector<lint::Problem>& warnings, log::PublishConfigs::Item& out) {
  if (!is_secret && !warnings.empty()) out.set_warnings(serialize_warnings(warnings));
}

void set_command_content(const encryption::Keyring* keyring, const ConfigAddress& address, bool is_secret,
                         std::string content, ContentCheckResult check_result, log::PublishConfigs::Item& out) {
  std::optional<std::string> stored;
  if (keyring != nullptr && (is_secret || keyring->key_count() > 1)) {  // during a rotation, values get the latest key
    stored = is_secret
                 ? keyring->encrypt(address.to_string(), content)
                 : encryption::reencrypt_values(*keyring, address.environment + "/" + address.application, content);
  }
  if (stored) {
    content = *std::move(stored);
    check_result.md5 = md5_hex(content);
    check_result.sha256 = sha256_hex(content);
  }
  out.set_content(std::move(content));
  out.set_md5(std::move(check_result.md5));
  out.set_sha256(std::move(check_result.sha256));
  if (check_result.base_revision) out.set_compared_revision(*check_result.base_revision);
  if (check_result.schema_revision != 0) out.set_schema_revision(check_result.schema_revision);
}

void enable_skip_unchanged(const ServiceContext& services, const RequestContext& ctx, log::PublishConfigs& command) {
  for (log::PublishConfigs::Item& item : *command.mutable_configs()) {
    const ConfigAddress config = from_proto(item.address());
    if (!can_skip_unchanged_publish(services, ctx, config)) {
      item.set_force_release(true);
    } else if (item.same_content_revision() != 0 && is_secret(services, config)) {  // the response confirms a guess
      const std::string text = config.to_string();
      authorize_secret_reveal(ctx, text, services.view.find_packed(text)->number());
    } else {
      mark_same_as_before_rotation(services, config, item);
    }
  }
  command.set_skip_unchanged(true);
}

void mark_same_as_published(const ReleasePtr& published, const ContentCheckResult& check_result,
                            log::PublishConfigs::Item& out) {
  if (published && published->is_secret && !published->deleted && published->sha256 == check_result.sha256)
    out.set_same_content_revision(published->revision);
}

void set_command_content(const encryption::Keyring* keyring, const ConfigAddress& address, std::string content,
                         std::string md5, log::SaveDraft& out) {
  if (keyring != nullptr) {
    content = keyring->encrypt(address.to_string(), content);
    md5 = md5_hex(content);
  }
  out.set_content(std::move(content));
  out.set_md5(std::move(md5));
}

Result<std::string> reencrypt_previously_encrypted_values(const encryption::Keyring& keyring, const RequestContext& ctx,
                                                          const Release& previous_release, ConfigFormat format,
                                                          std::string content,
                                                          encryption::PlaintextPolicy plaintext_policy,
                                                          const Deadline& deadline) {
  if (!previous_release.revealed_copy) return content;
  const encryption::Document old{.format = previous_release.format,
                                 .content = previous_release.content.unchecked_bytes()};
  const encryption::Document updated{.format = format, .content = content};
  if (authorize_secret_reveal(ctx, previous_release.address_text, previous_release.number))
    return encryption::reencrypt_revealed_values(keyring, previous_release.address, old, updated, plaintext_policy,
                                                 deadline);
  // The caller sees no key of a secret config, and the error would name one.
  if (plaintext_policy == encryption::PlaintextPolicy::reject && !previous_release.is_secret)
    TRYV(encryption::check_no_plaintext_downgrade(previous_release.address, old, updated, deadline));
  return content;
}

Result<std::string> preserve_encrypted_values(const encryption::Keyring* keyring, const RequestContext& ctx,
                                              const ReleasePtr& published, const ConfigAddress& address,
                                              ConfigFormat format, std::string content,
                                              encryption::PlaintextPolicy plaintext_policy, const Deadline& deadline) {
  if (keyring == nullptr) return content;
  if (published) {
    TRY(content, reencrypt_previously_encrypted_values(*keyring, ctx, *published, format, std::move(content),
                                                       plaintext_policy, deadline));
    TRYV(check_deadline(deadline));
  }
  if (encryption::has_encrypted_values(content))
    TRYV(encryption::validate_encrypted_values(*keyring, address, format, content));
  return content;
}

Result<std::string> renew_encrypted_values(const encryption::Keyring& keyring, const state::Queries& queries,
                                           const view::PackedRelease* published, const ConfigAddress& address,
                                           std::string content) {
  bool has_retired = encryption::has_retired_values(keyring, content);
  if (!has_retired && keyring.key_count() == 1) return content;
  const auto take_values_from = [&](std::string_view current) {
    if (!has_retired || find_encrypted_value(current).empty()) return;
    content = encryption::replace_retired_values(keyring, address, content, current);
    has_retired = encryption::has_retired_values(keyring, content);
  };
  const ReleasePtr release = published != nullptr ? published->unpack() : nullptr;
  if (release) take_values_from(release->content.unchecked_bytes());
  const std::string scope = address.environment + "/" + address.application;
  if (has_retired) {
    TRYV(queries.for_each_encrypted_item([&, prefix = scope + "/"](const EncryptedItem& item) {
      if (has_retired && item.kind <= EncryptedItem::Kind::edit && item.encryption_context.starts_with(prefix))
        take_values_from(decrypt_without_access_check(&keyring, item.encryption_context, item.bytes).value_or(""));
      return Result<>();
    }));
  }
  // During a rotation, the published release has either the old or the new tokens. An equal content must stay equal.
  if (release && release->content.unchecked_bytes() == content) return content;
  return encryption::reencrypt_values(keyring, scope, content).value_or(std::move(content));
}

Result<Draft> reveal_draft(const encryption::Keyring* keyring, const RequestContext& ctx, Draft stored_draft,
                           bool is_config_secret) {
  stored_draft.secret = stored_draft.secret || is_config_secret;
  if (stored_draft.secret) mark_response_private(ctx);
  if (!stored_draft.secret || can_see_own_secret(*ctx.caller, stored_draft.author, stored_draft.address) ||
      authorize_secret_reveal(ctx, stored_draft.address, 0))
    return encryption::decrypt_draft(keyring, std::move(stored_draft));
  mask_draft(stored_draft);
  return stored_draft;
}

Result<Draft> decrypt_draft_for_validation(const encryption::Keyring* keyring, const RequestContext& ctx,
                                           Draft stored_draft, bool is_config_secret) {
  if ((stored_draft.secret || is_config_secret) &&
      !can_see_own_secret(*ctx.caller, stored_draft.author, stored_draft.address))
    begin_secret_validation(ctx, stored_draft.address, 0);
  return encryption::decrypt_draft(keyring, std::move(stored_draft));
}

std::optional<std::string> reveal_text(const encryption::Keyring* keyring, const RequestContext& ctx,
                                       const MaybeEncryptedText& stored) {
  if (stored.is_secret) {
    if (!can_see_own_secret(*ctx.caller, stored.author, stored.address) &&
        !authorize_secret_reveal(ctx, stored.address, stored.release_number))
      return std::nullopt;
    mark_response_private(ctx);
  }
  if (!is_encrypted(stored.content)) return std::string(stored.content);
  auto decrypted = keyring != nullptr ? keyring->decrypt(stored.address, stored.content)
                                      : encryption::Keyring().decrypt(stored.address, stored.content);
  if (decrypted) return std::move(decrypted->content);
  set_decryption_error(ctx, std::move(decrypted).error());
  return std::nullopt;
}

bool can_decrypt(const encryption::Keyring* keyring, std::string_view address) {
  return keyring == nullptr || keyring->has_data_key(split_config_address(address).environment);
}

std::optional<std::string> decrypt_without_access_check(const encryption::Keyring* keyring, std::string_view address,
                                                        std::string_view content) {
  if (!is_encrypted(content)) return std::string(content);
  if (keyring == nullptr) return std::nullopt;
  auto decrypted = keyring->decrypt(address, content);
  return decrypted ? std::optional(std::move(decrypted->content)) : std::nullopt;
}

void decrypt_credentials(const encryption::Keyring& keyring, state::IdentityData& identity_data) {
  const auto decrypt = [&](const std::string& scope, std::string& bytes) {
    const bool has_key = !bytes.empty() && keyring.has_data_key(scope.substr(0, scope.find('/')));
    bytes = has_key ? keyring.decrypt(scope, bytes).value_or(encryption::DecryptedContent{}).content : "";
  };
  for (User& user : identity_data.users)
    decrypt(password_encryption_context(user.name), user.password_hash);
  for (AccessKey& key : identity_data.access_keys)
    decrypt(access_key_encryption_context(key.id, key.environment, key.role == Role::viewer), key.token);
}

}  // namespace cc::service
