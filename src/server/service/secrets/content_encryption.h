// Adding contents to log commands. Contents of secret configs and drafts are encrypted.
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

// Adds content and checksums of a release, encrypted if it is secret and there is a keyring. `check_result`: of
// `content`.
void set_command_content(const encryption::Keyring* keyring, const ConfigAddress& address, bool is_secret,
                         std::string content, ContentCheckResult check_result, log::PublishConfigs::Item& out);
// The same for a draft. Drafts are always encrypted, since one may be published as a secret.
void set_command_content(const encryption::Keyring* keyring, const ConfigAddress& address, std::string content,
                         std::string md5, log::SaveDraft& out);
// Adds the warnings to the history, except for secret configs.
void set_command_warnings(bool is_secret, const std::vector<lint::Problem>& warnings, log::PublishConfigs::Item& out);
// Lets the log skip configs whose content is published already, except those whose content the caller may not see
// (can_skip_unchanged). requires: `command` has all its configs
void enable_skip_unchanged(const ServiceContext& services, const RequestContext& ctx, log::PublishConfigs& command);
// Marks the content as unchanged if it equals the published one, because the log can only compare encrypted content.
// `check_result`: of the unencrypted content.
void mark_same_as_published(const ReleasePtr& published, const ContentCheckResult& check_result,
                            log::PublishConfigs::Item& out);

constexpr encryption::PlaintextPolicy to_plaintext_policy(bool force) {
  return force ? encryption::PlaintextPolicy::allow : encryption::PlaintextPolicy::reject;
}
// If the caller may see the encrypted values of `previous_release`: encrypts them again in the new content. Other
// callers have the encrypted text, and keep it. Unless `plaintext_policy` is `allow`, both get invalid_argument for a
// plain-text value in place of an encrypted one. Blocks. requires: `content` passes validate_syntax()
Result<std::string> reencrypt_known_values(const encryption::Keyring& keyring, const RequestContext& ctx,
                                           const Release& previous_release, Format format, std::string content,
                                           encryption::PlaintextPolicy plaintext_policy, const Deadline& deadline);
// reencrypt_known_values() the published release (null: none). Also checks the encrypted values of the content.
Result<std::string> preserve_encrypted_values(const encryption::Keyring* keyring, const RequestContext& ctx,
                                              const ReleasePtr& published, const ConfigAddress& address, Format format,
                                              std::string content, encryption::PlaintextPolicy plaintext_policy,
                                              const Deadline& deadline);
// The same with the published release, on a worker thread. Returns its checksums. `name` is the
// prefix of error messages.
Task<Result<ContentCheckResult>> check_and_encrypt_content(ServiceContext& services, const RequestContext& ctx,
                                                           const ContentPolicy& policy, std::string_view name,
                                                           Format format, std::string& content,
                                                           encryption::PlaintextPolicy plaintext_policy);

// Drafts, proposed contents and comments on secrets are encrypted until the functions below open them. They are to
// these what reveal_content() and read_for_validation() are to a release. An author may always see the own text.

// Sets Draft::is_secret also if the config is secret. Masks a draft that is hidden from the caller.
Result<Draft> reveal_draft(const encryption::Keyring* keyring, const RequestContext& ctx, Draft stored,
                           bool is_config_secret);
Result<Draft> decrypt_draft_for_validation(const encryption::Keyring* keyring, const RequestContext& ctx, Draft stored,
                                           bool is_config_secret);

struct StoredText {
  std::string_view address, content;
  bool is_secret;
  std::string_view author{};
  ReleaseNumber release_number = 0;
};
// nullopt if it is hidden from the caller. Also if it cannot be decrypted, and then the request fails.
std::optional<std::string> reveal_text(const encryption::Keyring* keyring, const RequestContext& ctx,
                                       const StoredText& stored);
// False at an observer without the key for this config. For lists, which go on without such contents.
bool can_decrypt(const encryption::Keyring* keyring, std::string_view address);
// Without a check and a note; nullopt if that fails. script/check_layers.py lists the files that may call it.
std::optional<std::string> decrypt_without_access_check(const encryption::Keyring* keyring, std::string_view address,
                                                        std::string_view content);

// Decrypts the hashes of passwords and the access keys. Those that the keyring cannot decrypt become empty.
void decrypt_credentials(const encryption::Keyring& keyring, state::IdentityData& identity);

}  // namespace cc::service
