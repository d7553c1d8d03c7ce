// Hides a config's secrets in the contents that were written before they became secret (decision 0099).
//
// The leader stores the result (server/node/leader/history_concealment.h). Until then, and for drafts and open changes,
// each read conceals what it has loaded. Everything here blocks, and is not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "model/types.h"
#include "store/encryption/keyring.h"
#include "store/state/queries/queries.h"

namespace cc::service {

// The passwords that the configs of an application protect in one environment. People often move a password to such a
// config, and it must not stay readable where it was.
class ApplicationSecrets {
 public:
  static Result<ApplicationSecrets> load(const state::Queries& queries, const encryption::Keyring& keyring,
                                         const ConfigAddress& address);
  bool empty() const { return keys_by_value_.empty(); }

  struct Occurrence {
    std::string key;  // It is empty if the password is only a part of the value, as in an address.
    std::string password;
    bool is_replaced = false;  // The key has another value now.
  };
  // Finds them under their own key, or under one that looks like that of a password. Other texts, such as the name of
  // a database, can equal a weak password by chance. It also finds any other password under one of their keys.
  std::vector<Occurrence> find_in(ConfigFormat format, std::string_view content) const;

 private:
  std::multimap<std::string, std::string, std::less<>> keys_by_value_;
  std::set<std::string, std::less<>> keys_;
};

// What is secret about one config: all of it, or some keys and their values.
class ConfigSecrets {
 public:
  // Starts from the latest releases of the config and of its variants in other clusters. `keyring` may be null, and
  // must outlive the result.
  static Result<ConfigSecrets> load(const state::Queries& queries, const encryption::Keyring* keyring,
                                    const ConfigAddress& address);
  // Starts with no secrets, and gives the same results on every node. `keyring` must outlive the result.
  static ConfigSecrets for_restore(const encryption::Keyring& keyring, const ConfigAddress& address);

  const ConfigAddress& address() const { return address_; }
  // Returns true if the config is secret, or is not published and has a secret variant.
  bool is_secret() const { return is_secret_; }
  bool has_secret_keys() const { return !tokens_.empty() || !keys_.empty(); }
  // Returns true if the config has been published or deleted since an edit with this base was written.
  bool has_changed_since(ReleaseNumber base_release) const { return base_release != published_number_; }
  Revision latest_revision() const { return latest_revision_; }

  // Adds the encrypted values of a content, and their keys.
  void learn(ConfigFormat format, std::string_view content);
  // Adds the keys of a past content whose values another config protects now.
  void learn_moved(const ApplicationSecrets& application, ConfigFormat format, std::string_view content);
  // Sets the published content. What it has in clear text is no secret.
  void keep_in_clear_text(ConfigFormat format, std::string_view content);

  // Comparing a text with the secrets confirms a guess, so that depends on who could have written the text, and when.
  enum class Comparison : unsigned char {
    none,         // The values of secret keys get new ciphertexts.
    secret_keys,  // Those that equal a secret get its ciphertext.
    everywhere,   // So does any other occurrence of a secret, such as in an address or a comment.
  };
  // Returns `content` with those values encrypted, so that it still means the same. Values that the config has now in
  // clear text stay. Returns nullopt if a value cannot be encrypted in its place: the whole content must be hidden.
  std::optional<std::string> conceal(ConfigFormat format, std::string content, Comparison comparison);
  // Returns true if a line of an earlier edit may have the value of a secret key. It compares no value.
  bool may_expose_secret(std::string_view line) const;

 private:
  ConfigSecrets(const encryption::Keyring* keyring, ConfigAddress address)
      : keyring_(keyring), address_(std::move(address)) {}
  bool is_exposed(std::string_view value) const;
  std::string encrypt(const std::string& value, Comparison comparison);
  std::optional<std::string> encrypt_keeping_placeholders(const std::string& value, Comparison comparison);
  std::string conceal_comments(std::string_view content);
  std::string replace_secrets(std::string_view text) const;
  std::optional<std::string> conceal_keys(ConfigFormat format, std::string content, Comparison comparison);
  std::string conceal_assignments(ConfigFormat format, std::string_view content, Comparison comparison);

  const encryption::Keyring* keyring_;
  ConfigAddress address_;
  bool is_secret_ = false, is_deterministic_ = false;
  ReleaseNumber published_number_ = 0;
  Revision latest_revision_ = 0;
  std::set<std::string, std::less<>> keys_{}, last_segments_{};  // The latter are what a line of text shows of a key.
  std::map<std::string, std::string, std::less<>> tokens_{};     // By the value that they decrypt to.
  std::string published_text_{};
  std::set<std::string, std::less<>> published_keys_{}, published_values_{};
};

// Conceals what one request reads. It caches the secrets of the last config.
class Concealer {
 public:
  // The arguments must outlive it. `keyring` may be null.
  Concealer(const state::Queries& queries, const encryption::Keyring* keyring) : queries_(queries), keyring_(keyring) {}

  // For a decrypted release or the edit of a change. The result is marked as secret if its config is.
  Result<ReleasePtr> conceal(ReleasePtr release);
  // For a decrypted draft. It stays as it is for its author, and is masked if it cannot be concealed.
  Result<Draft> conceal(Draft draft, bool is_read_by_author);
  // For an edit that was written before the published release. Its values become the ciphertexts that its base has, so
  // a merge finds them unchanged. Fails with conflict if it cannot be concealed.
  Result<std::string> conceal_edit(const ConfigAddress& address, ReleaseNumber base_release, ConfigFormat format,
                                   std::string content);
  // Masks the line that a comment quotes, unless it is harmless.
  Result<std::string> conceal_quote(const ConfigAddress& address, std::string line);

 private:
  Result<ConfigSecrets*> load(const ConfigAddress& address);
  std::optional<std::string> conceal_from_base(ReleaseNumber base_release, ConfigFormat format, std::string content);
  std::optional<std::string> conceal_moved_keys(ReleaseNumber base_release, ConfigFormat format, std::string content);

  const state::Queries& queries_;
  const encryption::Keyring* keyring_;
  std::optional<ConfigSecrets> secrets_;
};

// Returns true if `content` has an encrypted value that `previous` lacks, or has removed the last copy of one in clear
// text. Either way the history has something new to hide.
bool needs_concealment(const encryption::Keyring& keyring, const ConfigAddress& address, std::string_view content,
                       std::string_view previous);

// Returns the keys of the encrypted values of a content, or nothing if it is invalid.
std::vector<std::string> list_encrypted_keys(ConfigFormat format, std::string_view content);

// Fails with invalid_argument if `content` has a new value in clear text for a key that is encrypted in one of
// `variants`. `published` may be null. It decrypts nothing, so it confirms no guess.
Result<> check_secret_keys_of_variants(ConfigFormat format, std::string_view content, const Release* published,
                                       std::span<const ReleasePtr> variants);

}  // namespace cc::service
