#include "server/service/secrets/concealment.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "base/check.h"
#include "base/crypto/crypto.h"
#include "base/text/replace_all.h"
#include "base/text/text.h"
#include "documents/edit/copy_keys.h"
#include "documents/edit/set_value.h"
#include "documents/formats/format.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/text_values.h"
#include "documents/keys/value_kind.h"
#include "documents/search/plaintext_secrets.h"
#include "model/encrypted_content.h"
#include "server/service/secrets/secret_visibility.h"
#include "server/service/writes/errors.h"
#include "store/encryption/inline_values.h"

namespace cc::service {
namespace {

// A shorter secret occurs in other texts by chance.
constexpr std::size_t kMinSearchedSecretBytes = 6;

struct KeyedValue {
  std::string key, value;
  std::size_t document = 0;
};

std::vector<TextAssignment> list_named_assignments(ConfigFormat format, std::string_view content) {
  std::vector<TextAssignment> assignments = extract_text_assignments(format, content);
  std::erase_if(assignments, [](const TextAssignment& entry) { return entry.name == kValueOnlyLineKey; });
  return assignments;
}

// Returns nothing for an invalid content.
std::vector<KeyedValue> list_keyed_values(ConfigFormat format, std::string_view content) {
  std::vector<KeyedValue> values;
  if (can_flatten(format)) {
    FlatDocuments documents = flatten_config(format, content).value_or(FlatDocuments());
    for (std::size_t i = 0; i < documents.size(); ++i) {
      for (FlatKeyValue& entry : documents[i].keys)
        values.push_back({.key = std::move(entry.key), .value = std::move(entry.value), .document = i});
    }
  } else if (validate_syntax(format, content)) {
    for (const TextAssignment& entry : list_named_assignments(format, content))
      values.push_back({.key = entry.parent_path + entry.name, .value = std::string(entry.value)});
  }
  return values;
}

bool has_token(std::string_view text) {
  return !find_encrypted_value(text).empty();
}

// Splits "${NAME:default}" after its colon. Returns 0 for any other value.
std::size_t find_placeholder_default(std::string_view value) {
  if (!value.starts_with("${") || !value.ends_with('}')) return 0;
  const std::size_t end = value.find_first_of(":${}", 2);
  return value[end] == ':' && (value.find('}') + 1 == value.size() || value.substr(end).starts_with(":${")) ? end + 1
                                                                                                            : 0;
}

// Such a value only says where the secret is.
bool is_only_reference(std::string_view value) {
  while (const std::size_t at = find_placeholder_default(value))
    value = value.substr(at, value.size() - at - 1);
  return value.empty() || (is_placeholder_value(value) && value.ends_with('}'));
}

std::string_view last_key_segment(std::string_view key) {
  return key.substr(key.rfind('.') + 1);
}

ReleasePtr with_concealed_content(const encryption::Keyring* keyring, const Release& release,
                                  std::optional<std::string> content) {
  auto copy = std::make_shared<Release>(release);
  if (!content) {
    copy->is_secret = true;
    return copy;
  }
  copy->size_bytes = content->size();
  copy->md5 = md5_hex(*content);
  copy->sha256 = sha256_hex(*content);
  copy->content = *std::move(content);
  copy->revealed_copy = nullptr;
  return encryption::decrypt_release_or_mark(keyring, copy);
}

}  // namespace

Result<ApplicationSecrets> ApplicationSecrets::load(const state::Queries& queries, const encryption::Keyring& keyring,
                                                    const ConfigAddress& address) {
  TRY(const auto configs, queries.list_configs_with_secrets(address.environment, address.application));
  ApplicationSecrets secrets;
  for (const state::ConfigWithSecrets& config : configs) {
    const ReleasePtr release = encryption::decrypt_release_or_mark(&keyring, config.release);
    if (release->load_error || release->deleted) continue;
    const std::string& content = release->content.unchecked_bytes();
    for (KeyedValue& entry : list_keyed_values(release->format, content)) {
      for (const auto& [token, value] : encryption::collect_decrypted_values(keyring, address, entry.value))
        secrets.keys_by_value_.emplace(value, entry.key);
      if (release->is_secret && should_report_as_secret(entry.key, entry.value))
        secrets.keys_by_value_.emplace(std::move(entry.value), std::move(entry.key));
    }
    // A file can be nothing but the password.
    if (release->is_secret && !trim(content).contains('\n')) secrets.keys_by_value_.emplace(trim(content), "");
  }
  secrets.keys_by_value_.erase("");
  for (const auto& [value, key] : secrets.keys_by_value_)
    secrets.keys_.insert(key);
  return secrets;
}

std::vector<ApplicationSecrets::Occurrence> ApplicationSecrets::find_in(ConfigFormat format,
                                                                        std::string_view content) const {
  std::vector<Occurrence> found;
  if (empty()) return found;
  for (const KeyedValue& entry : list_keyed_values(format, content)) {
    if (!should_report_as_secret(entry.key, entry.value)) {
      const auto [first, last] = keys_by_value_.equal_range(entry.value);
      if (std::any_of(first, last, [&](const auto& known) { return known.second == entry.key; }))
        found.push_back({.key = entry.key, .password = entry.value});
    } else if (keys_by_value_.contains(entry.value)) {
      found.push_back({.key = entry.key, .password = entry.value});
    } else {
      if (keys_.contains(entry.key)) found.push_back({.key = entry.key, .password = entry.value, .is_replaced = true});
      for (const auto& [password, key] : keys_by_value_) {
        if (password.size() >= kMinSearchedSecretBytes &&
            (entry.value.contains(':' + password) || entry.value.contains('=' + password)))
          found.push_back({.key = "", .password = password});
      }
    }
  }
  return found;
}

Result<ConfigSecrets> ConfigSecrets::load(const state::Queries& queries, const encryption::Keyring* keyring,
                                          const ConfigAddress& address) {
  ConfigSecrets secrets(keyring, address);
  TRY(const std::vector<ReleasePtr> variants, queries.list_variants_with_secrets(address));
  const auto own = std::ranges::find(variants, address, &Release::address);
  const bool is_published = own != variants.end() && !(*own)->deleted;
  secrets.is_secret_ = is_published ? (*own)->is_secret : std::ranges::any_of(variants, &Release::is_secret);
  if (own != variants.end()) secrets.latest_revision_ = (*own)->revision;
  if (is_published) secrets.published_number_ = (*own)->number;
  if (secrets.is_secret_) return secrets;
  for (const ReleasePtr& variant : variants) {
    if (!variant->is_secret) secrets.learn(variant->format, variant->content.unchecked_bytes());
  }
  if (is_published) secrets.keep_in_clear_text((*own)->format, (*own)->content.unchecked_bytes());
  return secrets;
}

ConfigSecrets ConfigSecrets::for_restore(const encryption::Keyring& keyring, const ConfigAddress& address) {
  ConfigSecrets secrets(&keyring, address);
  secrets.is_deterministic_ = true;
  return secrets;
}

void ConfigSecrets::keep_in_clear_text(ConfigFormat format, std::string_view content) {
  published_text_ = content;
  for (KeyedValue& entry : list_keyed_values(format, content)) {
    published_keys_.insert(std::move(entry.key));
    published_values_.insert(std::move(entry.value));
  }
}

void ConfigSecrets::learn(ConfigFormat format, std::string_view content) {
  if (keyring_ == nullptr || !has_token(content)) return;
  for (const std::string& key : list_encrypted_keys(format, content)) {
    keys_.insert(key);
    last_segments_.emplace(last_key_segment(key));
  }
  for (const auto& [token, value] : encryption::collect_decrypted_values(*keyring_, address_, content))
    tokens_.try_emplace(value, token);
}

void ConfigSecrets::learn_moved(const ApplicationSecrets& application, ConfigFormat format, std::string_view content) {
  for (const auto& [key, password, is_replaced] : application.find_in(format, content)) {
    // A key that the config still has was not moved: two configs can use one name for different passwords.
    if (is_replaced && published_keys_.contains(key)) continue;
    if (key.empty() ? published_text_.contains(password) : !is_exposed(password)) continue;
    encrypt(password, Comparison::everywhere);
    if (key.empty()) continue;
    keys_.insert(key);
    last_segments_.emplace(last_key_segment(key));
  }
}

bool ConfigSecrets::is_exposed(std::string_view value) const {
  return !value.empty() && !has_token(value) && !published_values_.contains(value) && !is_only_reference(value);
}

std::string ConfigSecrets::encrypt(const std::string& value, Comparison comparison) {
  if (comparison == Comparison::none) return encryption::encrypt_value(*keyring_, address_, value);
  // Equal values get equal ciphertexts, so that releases differ only where they did.
  const auto [known, is_new] = tokens_.try_emplace(value);
  if (is_new) {
    known->second = is_deterministic_ ? encryption::encrypt_value_deterministically(*keyring_, address_, value)
                                      : encryption::encrypt_value(*keyring_, address_, value);
  }
  return known->second;
}

// The node resolves no placeholder inside an encrypted value. Returns nullopt if encrypting would change the meaning.
std::optional<std::string> ConfigSecrets::encrypt_keeping_placeholders(const std::string& value,
                                                                       Comparison comparison) {
  const std::size_t start = value.find("${");
  if (start == std::string::npos || value.find('}', start) == std::string::npos ||
      (comparison != Comparison::none && tokens_.contains(value)))
    return encrypt(value, comparison);
  const std::size_t at = find_placeholder_default(value);
  if (at == 0) return std::nullopt;
  return encrypt_keeping_placeholders(value.substr(at, value.size() - at - 1), comparison)
      .transform([&](const std::string& inner) { return value.substr(0, at) + inner + '}'; });
}

// People keep the previous password as "#password=OLD".
std::string ConfigSecrets::conceal_comments(std::string_view content) {
  std::string result;
  const auto* from = content.begin();
  for (const std::string_view line : split(content, '\n')) {
    const std::string_view comment = trim(line);
    if (!comment.starts_with('#') || published_text_.contains(comment)) continue;
    const std::string_view text = comment.substr(std::min(comment.find_first_not_of("# "), comment.size()));
    for (const TextAssignment& entry : list_named_assignments(ConfigFormat::text, text)) {
      // A value with a space, or without "=" or ":" before it, is more likely a sentence.
      if (!last_segments_.contains(last_key_segment(entry.name)) || !is_exposed(entry.value) ||
          entry.value.contains(' ') ||
          std::string_view(text.begin(), entry.value.begin()).find_first_of("=:") == std::string_view::npos)
        continue;
      result.append(std::exchange(from, entry.value.end()), entry.value.begin())
          .append(encrypt(std::string(entry.value), Comparison::secret_keys));
    }
  }
  return result.append(from, content.end());
}

std::string ConfigSecrets::replace_secrets(std::string_view text) const {
  std::vector<std::pair<std::string_view, std::string_view>> found;
  for (const auto& [value, token] : tokens_) {
    if (value.size() >= kMinSearchedSecretBytes && text.contains(value) && !published_text_.contains(value))
      found.emplace_back(value, token);
  }
  // One secret can be a part of another.
  std::ranges::stable_sort(found, std::ranges::greater(), [](const auto& entry) { return entry.first.size(); });
  std::string result(text);
  for (const auto& [value, token] : found)
    result = replace_all(result, value, token);
  return result;
}

std::optional<std::string> ConfigSecrets::conceal_keys(ConfigFormat format, std::string content,
                                                       Comparison comparison) {
  const auto is_left = [&](const KeyedValue& entry) { return keys_.contains(entry.key) && is_exposed(entry.value); };
  // An edit also changes the aliases of its key, so an alias waits until the keys have been listed again.
  for (std::size_t edit_count = 0;;) {
    const AliasTargetMap aliases = find_aliased_keys(format, content);
    std::vector<KeyEdit> edits;
    for (const KeyedValue& entry : list_keyed_values(format, content)) {
      if (!is_left(entry) || (!edits.empty() && aliases.contains({entry.document, entry.key}))) continue;
      std::optional<std::string> encrypted = encrypt_keeping_placeholders(entry.value, comparison);
      if (!encrypted || ++edit_count > encryption::kMaxEncryptedValuesPerConfig) return std::nullopt;
      edits.push_back(
          {.key = entry.key, .value = std::move(encrypted), .document_index = entry.document, .is_string = true});
    }
    if (edits.empty()) return content;
    std::size_t failed = 0;
    auto edited = edit_keys(format, content, edits, failed);
    if (!edited) return std::nullopt;
    content = *std::move(edited);
  }
}

std::string ConfigSecrets::conceal_assignments(ConfigFormat format, std::string_view content, Comparison comparison) {
  std::string result;
  std::size_t from = 0;
  for (const TextAssignment& entry :
       list_named_assignments(can_flatten(format) ? ConfigFormat::text : format, content)) {
    const bool is_secret_key = keys_.contains(entry.parent_path + entry.name) ||
                               (format == ConfigFormat::text && last_segments_.contains(last_key_segment(entry.name)));
    const auto at = static_cast<std::size_t>(entry.value.data() - content.data());
    if (!is_secret_key || !is_exposed(entry.value) || published_text_.contains(trim(entry.entry_text)) || at < from)
      continue;
    // The node resolves no placeholders in these values, but their readers can.
    const std::string value(entry.value);
    const std::optional<std::string> encrypted = encrypt_keeping_placeholders(value, comparison);
    result.append(content.substr(from, at - from)).append(encrypted ? *encrypted : encrypt(value, comparison));
    from = at + entry.value.size();
  }
  return result.append(content.substr(from));
}

std::optional<std::string> ConfigSecrets::conceal(ConfigFormat format, std::string content, Comparison comparison) {
  if (!has_secret_keys()) return content;
  const std::string original = content;
  // A draft may be invalid.
  if (!validate_syntax(format, content)) format = ConfigFormat::text;
  if (comparison == Comparison::everywhere) {
    // This leaves the quotes as they are, but cannot replace a number in JSON, nor find a secret with escapes.
    if (std::string replaced = replace_secrets(content); validate_syntax(format, replaced))
      content = std::move(replaced);
    const auto replace_in_string = [&](std::string_view text) {
      std::string replaced = replace_secrets(text);
      return replaced == text ? std::nullopt : std::optional(std::move(replaced));
    };
    if (can_flatten(format)) content = transform_string_values(format, content, replace_in_string).value_or(content);
  }
  std::optional<std::string> result = can_flatten(format) ? conceal_keys(format, std::move(content), comparison)
                                                          : conceal_assignments(format, content, comparison);
  // A name can occur twice, and only the last value has a key.
  if (result && is_key_value_format(format)) result = conceal_assignments(format, *result, comparison);
  // A secret that is still left, such as a number under another key, must not stay, even if that breaks the syntax.
  if (result && comparison == Comparison::everywhere) result = replace_secrets(conceal_comments(*result));
  if (!result || *result == original) return result;
  if (!validate_syntax(format, *result) || !encryption::validate_encrypted_values(*keyring_, address_, format, *result))
    return std::nullopt;
  return result;
}

bool ConfigSecrets::may_expose_secret(std::string_view line) const {
  if (!has_secret_keys() || has_token(line) || published_text_.contains(line)) return false;
  // Without a name, the line can be an item or the continuation of any key.
  return list_named_assignments(ConfigFormat::text, line).empty() ||
         std::ranges::any_of(last_segments_, [&](const std::string& name) { return line.contains(name); });
}

Result<ConfigSecrets*> Concealer::load(const ConfigAddress& address) {
  if (!secrets_ || secrets_->address() != address) {
    TRY(secrets_, ConfigSecrets::load(queries_, keyring_, address));
  }
  return &*secrets_;
}

std::optional<std::string> Concealer::conceal_from_base(ReleaseNumber base_release, ConfigFormat format,
                                                        std::string content) {
  CHECK(secrets_.has_value());
  if (!secrets_->has_secret_keys()) return content;
  if (const auto base = queries_.get_release(secrets_->address(), base_release); base && !(*base)->is_secret) {
    const std::string stored = (*base)->content.unchecked_bytes();
    const std::string text =
        secrets_->conceal((*base)->format, stored, ConfigSecrets::Comparison::everywhere).value_or(stored);
    secrets_->learn((*base)->format, text);
    // The edit has the comments of its base, in which a secret has no key.
    for (const std::string_view line : split(text, '\n')) {
      const std::string_view comment = line.substr(std::min(line.find('#'), line.size()));
      if (has_token(comment))
        content = replace_all(
            content, encryption::decrypt_values(*keyring_, secrets_->address(), ConfigFormat::text, comment), comment);
    }
  }
  return secrets_->conceal(format, std::move(content), ConfigSecrets::Comparison::secret_keys);
}

// A key that has moved to another config is encrypted only in the history, where the edit has its base.
std::optional<std::string> Concealer::conceal_moved_keys(ReleaseNumber base_release, ConfigFormat format,
                                                         std::string content) {
  CHECK(secrets_.has_value());
  const auto base = queries_.get_release(secrets_->address(), base_release);
  if (!base || (*base)->is_secret) return content;
  ConfigSecrets moved = *secrets_;
  moved.learn((*base)->format, (*base)->content.unchecked_bytes());
  return moved.conceal(format, std::move(content), ConfigSecrets::Comparison::none);
}

Result<ReleasePtr> Concealer::conceal(ReleasePtr release) {
  if (!release || release->is_secret || release->deleted || release->load_error) return release;
  TRY(ConfigSecrets* const secrets, load(release->address));
  if (secrets->is_secret()) return with_concealed_content(keyring_, *release, std::nullopt);
  const std::string& stored = release->content.unchecked_bytes();
  std::optional<std::string> content = stored;
  if (!secrets->has_secret_keys()) {
    if (release->is_candidate) content = conceal_moved_keys(release->number, release->format, stored);
  } else if (secrets->has_changed_since(release->number)) {
    // Otherwise it is the published release, or an edit of it whose author has forced any clear text. Reviewers must
    // see that.
    content = release->is_candidate ? conceal_from_base(release->number, release->format, stored)
                                    : secrets->conceal(release->format, stored, ConfigSecrets::Comparison::everywhere);
  }
  return content == stored ? release : with_concealed_content(keyring_, *release, std::move(content));
}

Result<Draft> Concealer::conceal(Draft draft, bool is_read_by_author) {
  if (is_read_by_author || draft.secret) return draft;
  TRY(ConfigSecrets* const secrets, load(ConfigAddress::from_parts(split_config_address(draft.address))));
  std::optional<std::string> content =
      !secrets->has_secret_keys() ? conceal_moved_keys(draft.base_release, draft.format, draft.content)
      : draft.revision < secrets->latest_revision()
          ? conceal_from_base(draft.base_release, draft.format, draft.content)
          : secrets->conceal(draft.format, draft.content, ConfigSecrets::Comparison::none);
  if (!content) {
    mask_draft(draft);
  } else if (*content != draft.content) {
    draft.content = *std::move(content);
    draft.size_bytes = draft.content.size();
    draft.md5 = md5_hex(draft.content);
  }
  return draft;
}

Result<std::string> Concealer::conceal_edit(const ConfigAddress& address, ReleaseNumber base_release,
                                            ConfigFormat format, std::string content) {
  TRYV(load(address));
  std::optional<std::string> concealed = conceal_from_base(base_release, format, std::move(content));
  if (!concealed) return fail(errors::EditPredatesSecret{.key = address.to_string()});
  return *std::move(concealed);
}

Result<std::string> Concealer::conceal_quote(const ConfigAddress& address, std::string line) {
  TRY(ConfigSecrets* const secrets, load(address));
  return secrets->may_expose_secret(line) ? std::string(kSecretMask) : std::move(line);
}

bool needs_concealment(const encryption::Keyring& keyring, const ConfigAddress& address, std::string_view content,
                       std::string_view previous) {
  return std::ranges::any_of(encryption::collect_decrypted_values(keyring, address, content), [&](const auto& entry) {
    const auto& [token, value] = entry;
    return !previous.contains(token) || (previous.contains(value) && !content.contains(value));
  });
}

std::vector<std::string> list_encrypted_keys(ConfigFormat format, std::string_view content) {
  std::vector<std::string> keys;
  for (KeyedValue& entry : list_keyed_values(format, content)) {
    if (has_token(entry.value)) keys.push_back(std::move(entry.key));
  }
  return keys;
}

Result<> check_secret_keys_of_variants(ConfigFormat format, std::string_view content, const Release* published,
                                       std::span<const ReleasePtr> variants) {
  std::map<std::string, const Release*> secret_keys;
  for (const ReleasePtr& variant : variants) {
    for (std::string& key : list_encrypted_keys(variant->format, variant->content.unchecked_bytes())) {
      // A position in a list means another thing in each variant.
      if (!key.contains('[')) secret_keys.emplace(std::move(key), variant.get());
    }
  }
  std::set<std::pair<std::string, std::string>> known;
  if (published != nullptr && !published->is_secret) {
    for (KeyedValue& entry : list_keyed_values(published->format, published->content.unchecked_bytes()))
      known.emplace(std::move(entry.key), std::move(entry.value));
  }
  for (const KeyedValue& entry : list_keyed_values(format, content)) {
    const auto secret = secret_keys.find(entry.key);
    // A placeholder only says where the secret is.
    if (secret == secret_keys.end() || entry.value.empty() || has_token(entry.value) ||
        (entry.value.starts_with("${") && entry.value.ends_with('}')) || known.contains({entry.key, entry.value}))
      continue;
    const ConfigAddress& other = secret->second->address;
    return fail(errors::KeyEncryptedInVariant{
        .key = entry.key, .variant = other.to_string(), .scope = other.environment + "/" + other.application});
  }
  return {};
}

}  // namespace cc::service
