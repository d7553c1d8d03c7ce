// Encrypts secret configs and drafts as they are added to commands, and decrypts stored texts. A null keyring means
// that nothing is encrypted.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "model/types.h"
#include "server/service/checks/content_check.h"
#include "server/service/context.h"
#include "store/encryption/inline_values.h"
#include "store/proto/command.pb.h"
#include "store/state/state.h"

namespace cc::service {

// Sets a release's content and checksums, encrypting it if it is secret. `check_result` must describe `content`.
// Checksums are recomputed from the ciphertext, so the log cannot confirm a guess.
void set_command_content(const encryption::Keyring* keyring, const ConfigAddress& address, bool is_secret,
                         std::string content, ContentCheckResult check_result, log::PublishConfigs::Item& out);
// The overload for drafts. They are always encrypted, since any draft may be published as a secret.
void set_command_content(const encryption::Keyring* keyring, const ConfigAddress& address, std::string content,
                         std::string md5, log::SaveDraft& out);
// Adds the warnings to the history, except for secret configs.
void set_command_warnings(bool is_secret, const std::vector<lint::Problem>& warnings, log::PublishConfigs::Item& out);
// Lets the state skip configs whose content is already published, where can_skip_unchanged_publish() allows it. Call it
// after adding all configs to `command`.
void enable_skip_unchanged(const ServiceContext& services, const RequestContext& ctx, log::PublishConfigs& command);
// Marks secret content as unchanged if it equals the published one, because the state can only compare ciphertext.
// `check_result` must describe the plaintext.
void mark_same_as_published(const ReleasePtr& published, const ContentCheckResult& check_result,
                            log::PublishConfigs::Item& out);

constexpr encryption::PlaintextPolicy to_plaintext_policy(bool allow_plaintext) {
  return allow_plaintext ? encryption::PlaintextPolicy::allow : encryption::PlaintextPolicy::reject;
}
// Re-encrypts the values in `content` that were encrypted in `previous_release`, if the caller may see them. Other
// callers only have the ciphertext, which is kept. In either case, PlaintextPolicy::reject fails with invalid_argument
// if plaintext replaces an encrypted value. `content` must pass validate_syntax(). Blocks.
Result<std::string> reencrypt_previously_encrypted_values(const encryption::Keyring& keyring, const RequestContext& ctx,
                                                          const Release& previous_release, ConfigFormat format,
                                                          std::string content,
                                                          encryption::PlaintextPolicy plaintext_policy,
                                                          const Deadline& deadline);
// Calls reencrypt_previously_encrypted_values() with `published`, unless that is null, and validates the encrypted
// values in the result. Blocks.
Result<std::string> preserve_encrypted_values(const encryption::Keyring* keyring, const RequestContext& ctx,
                                              const ReleasePtr& published, const ConfigAddress& address,
                                              ConfigFormat format, std::string content,
                                              encryption::PlaintextPolicy plaintext_policy, const Deadline& deadline);

// Returns `content` with the current tokens in place of those from before a key rotation, so that a file in Git stays
// valid. They are taken from `published`, which may be null, or else from any stored release, draft or edit of the
// application. Tokens that none of these has are left to preserve_encrypted_values(), which refuses them. Blocks.
Result<std::string> renew_encrypted_values(const encryption::Keyring& keyring, const state::Queries& queries,
                                           const view::PackedRelease* published, const ConfigAddress& address,
                                           std::string content);

// Drafts, proposed contents and comments on secrets are stored encrypted. The functions below are their equivalents of
// reveal_content() and read_content_for_validation(). Authors may always see their own text.

// Decrypts the draft, or masks it if it is hidden from the caller. Also sets Draft::secret if the config is secret.
Result<Draft> reveal_draft(const encryption::Keyring* keyring, const RequestContext& ctx, Draft stored_draft,
                           bool is_config_secret);
// Decrypts the draft even if it is hidden from the caller. Call end_secret_validation() afterwards.
Result<Draft> decrypt_draft_for_validation(const encryption::Keyring* keyring, const RequestContext& ctx,
                                           Draft stored_draft, bool is_config_secret);

struct MaybeEncryptedText {
  std::string_view address, content;
  bool is_secret;
  std::string_view author{};
  ReleaseNumber release_number = 0;
};
// Returns nullopt if the text is hidden from the caller or cannot be decrypted. The latter also fails the request.
std::optional<std::string> reveal_text(const encryption::Keyring* keyring, const RequestContext& ctx,
                                       const MaybeEncryptedText& stored);
// Returns false on an observer that has no data key for this config. Lists use it to skip such contents instead of
// failing.
bool can_decrypt(const encryption::Keyring* keyring, std::string_view address);
// Decrypts without a permission check or an audit record. Returns nullopt on failure. script/check_layers.py lists the
// files that may call it.
std::optional<std::string> decrypt_without_access_check(const encryption::Keyring* keyring, std::string_view address,
                                                        std::string_view content);

// Decrypts the hashes of passwords and the access keys. Those that the keyring cannot decrypt become empty.
void decrypt_credentials(const encryption::Keyring& keyring, state::IdentityData& identity_data);

}  // namespace cc::service
