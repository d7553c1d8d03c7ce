// Adding contents to log commands. Contents of secret configs and drafts are encrypted.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "model/types.h"
#include "server/service/checks/content_check.h"
#include "server/service/context.h"
#include "store/proto/command.pb.h"
#include "store/sealing/sealed_values_in_text.h"
#include "store/state/state.h"

namespace cc::service {

// Adds content and checksums of a release, encrypted if it is secret and there is a keyring. `sums`: of `content`.
void put_content(const sealing::Keyring* keyring, const ConfigKey& key, bool secret, std::string content,
                 CheckedContent sums, log::PublishConfigs::One& into);
// The same for a draft. Drafts are always encrypted, since one may be published as a secret.
void put_content(const sealing::Keyring* keyring, const ConfigKey& key, std::string content, std::string md5,
                 log::SaveDraft& into);
// Adds the warnings to the history, except for secret configs.
void put_warnings(bool secret, const std::vector<lint::Problem>& warnings, log::PublishConfigs::One& into);
// Lets the log skip configs whose content is published already, except those whose content the caller may not see
// (may_skip_unchanged). requires: `publishing` has all its configs
void skip_unchanged(const Context& context, const Call& call, log::PublishConfigs& publishing);
// Marks the content as unchanged if it equals the published one, because the log can only compare encrypted content.
// `sums`: of the unencrypted content.
void mark_same_as_published(const ReleasePtr& published, const CheckedContent& sums, log::PublishConfigs::One& into);

constexpr sealing::PlaintextPolicy in_clear(bool force) {
  return force ? sealing::PlaintextPolicy::taken : sealing::PlaintextPolicy::refused;
}
// If the caller may see the encrypted values of `before`: encrypts them again in the new content. Other callers have
// the encrypted text, and keep it. Unless `in_clear` is `taken`, both get invalid_argument for a plain-text value in
// place of an encrypted one. Blocks. requires: `content` passes check_format()
Result<std::string> seal_values_of(const sealing::Keyring& keyring, const Call& call, const Release& before,
                                   Format format, std::string content, sealing::PlaintextPolicy in_clear,
                                   const Deadline& until);
// seal_values_of() the published release (null: none). Also checks the encrypted values of the content.
Result<std::string> keep_values_sealed(const sealing::Keyring* keyring, const Call& call, const ReleasePtr& published,
                                       const ConfigKey& key, Format format, std::string content,
                                       sealing::PlaintextPolicy in_clear, const Deadline& until);
// The same with the published release, on a worker thread. Returns its checksums. `name` is the
// prefix of error messages.
Task<Result<CheckedContent>> check_and_seal(Context& context, const Call& call, const ContentPolicy& policy,
                                            std::string_view name, Format format, std::string& content,
                                            sealing::PlaintextPolicy in_clear);

// Drafts, proposed contents and comments on secrets are encrypted until the functions below open them. They are to
// these what open_content() and open_for_check() are to a release. An author may always see the own text.

// Sets Draft::secret also if the config is secret. Masks a draft that is hidden from the caller.
Result<Draft> open_draft(const sealing::Keyring* keyring, const Call& call, Draft stored, bool is_config_secret);
Result<Draft> open_draft_for_check(const sealing::Keyring* keyring, const Call& call, Draft stored,
                                   bool is_config_secret);

struct StoredText {
  std::string_view config, content;
  bool is_secret;
  std::string_view author{};
  Version version = 0;
};
// nullopt if it is hidden from the caller. Also if it cannot be decrypted, and then the request fails.
std::optional<std::string> open_text(const sealing::Keyring* keyring, const Call& call, const StoredText& stored);
// False at an observer without the key for this config. For lists, which go on without such contents.
bool can_decrypt(const sealing::Keyring* keyring, std::string_view config);
// Without a check and a note; nullopt if that fails. script/check_layers.py lists the files that may call it.
std::optional<std::string> decrypt_unguarded(const sealing::Keyring* keyring, std::string_view config,
                                             std::string_view content);

// Decrypts the hashes of passwords and the access keys. Those that the keyring cannot decrypt become empty.
void open_credentials(const sealing::Keyring& keyring, state::Identity& identity);

}  // namespace cc::service
