#include "store/encryption/inline_values.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/crypto/crypto.h"
#include "base/text/replace_all.h"
#include "base/text/text.h"
#include "documents/edit/set_value.h"
#include "documents/edit/transform_near.h"
#include "documents/formats/format.h"
#include "documents/keys/flat_keys.h"
#include "store/encryption/errors.h"
#include "store/encryption/escaped_values.h"

namespace cc::encryption {
namespace {

constexpr std::string_view kValuePrefix = kEncryptedValuePrefix;
constexpr std::string_view kCharacters = kEncryptedValueAlphabet;
constexpr std::size_t kMinMatchLength = 6;  // Shorter values are not matched as substrings.

// Finds an incomplete or wrapped value: an application would get the remaining characters.
std::string_view find_truncated_value(std::string_view text) {
  constexpr std::size_t kMinPayloadLength = 20;
  for (std::size_t at = text.find(kValuePrefix); at != std::string_view::npos; at = text.find(kValuePrefix, at + 1)) {
    const std::size_t end = std::min(text.size(), text.find_first_not_of(kCharacters, at + kValuePrefix.size()));
    // A parser of properties or YAML joins a continued line with the next, however early a writer has wrapped it.
    const bool is_continued = text.substr(end).starts_with("\\\n") || text.substr(end).starts_with("\\\r\n");
    if ((is_continued || end - at - kValuePrefix.size() >= kMinPayloadLength) &&
        find_encrypted_value(text.substr(at, end + 1 - at), 0).empty())
      return text.substr(at, end - at);
  }
  return {};
}

std::vector<std::string_view> find_all_values(std::string_view text) {
  std::vector<std::string_view> found;
  for (std::string_view token = find_encrypted_value(text, 0); !token.empty();
       token = find_encrypted_value(text, static_cast<std::size_t>(token.data() - text.data()) + token.size()))
    found.push_back(token);
  return found;
}

std::string value_scope(const ConfigAddress& address) {
  return address.environment + "/" + address.application;
}

// Returns "" if the payload is not valid base64url.
std::string decode_token(std::string_view text) {
  return from_base64url(text.substr(kValuePrefix.size(), text.size() - kValuePrefix.size() - 1)).value_or("");
}

std::string encode_token(std::string_view bytes) {
  return fmt::format("{}{})", kValuePrefix, to_base64url(bytes));
}

std::optional<std::string> decrypt_value(const Keyring& keyring, const ConfigAddress& address, std::string_view text) {
  return keyring.decrypt_value(value_scope(address), decode_token(text));
}

// Replaces each token with the result of `replacer`. Returns nullopt if nothing was replaced.
template <class Replacer>
std::optional<std::string> replace_values(std::string_view text, const Replacer& replacer) {
  std::string out;
  std::size_t from = 0;
  for (const std::string_view token : find_all_values(text)) {
    const std::optional<std::string> updated = replacer(token);
    if (!updated) continue;
    const auto at = static_cast<std::size_t>(token.data() - text.data());
    out.append(text.substr(from, at - from)).append(*updated);
    from = at + token.size();
  }
  if (from == 0) return std::nullopt;
  return out.append(text.substr(from));
}

// Escapes text for XML texts and attributes.
std::string escape_xml_text(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (std::string_view("&<>\"'").contains(c) || static_cast<unsigned char>(c) < 0x20) {
      out += fmt::format("&#{};", static_cast<int>(c));
    } else {
      out += c;
    }
  }
  return out;
}

// How transform_string_values() and escape_xml_text() write a value within a text of this format, without the quotes
// around it.
std::string escape_for_format(ConfigFormat format, std::string_view value) {
  if (format == ConfigFormat::text) return std::string(value);
  if (format == ConfigFormat::xml) return escape_xml_text(value);
  return escape_string_value(format, value);
}

// Tells which tokens of an XML document are in a comment or in CDATA, in one pass over it.
class XmlSections {
 public:
  enum class Kind { markup, comment, cdata };
  explicit XmlSections(std::string_view content) : content_(content) {}

  // REQUIRES: `token` is a view of the content that follows that of the previous call.
  Kind find_kind(std::string_view token) {
    const auto offset = static_cast<std::size_t>(token.data() - content_.data());
    while (end_ <= offset) {
      const std::size_t begin = content_.substr(0, offset).find("<!", end_);
      if (begin == std::string_view::npos) {
        end_ = offset;
        return Kind::markup;
      }
      const std::string_view rest = content_.substr(begin);
      kind_ = rest.starts_with("<!--") ? Kind::comment : rest.starts_with("<![CDATA[") ? Kind::cdata : Kind::markup;
      end_ = kind_ == Kind::markup ? begin + 1 : content_.find(kind_ == Kind::comment ? "-->" : "]]>", begin);
    }
    return kind_;
  }

 private:
  std::string_view content_;
  Kind kind_ = Kind::markup;  // of the latest section
  std::size_t end_ = 0;
};

std::size_t line_number_at(std::string_view content, std::string_view part) {
  return 1 +
         static_cast<std::size_t>(std::count(content.begin(), content.begin() + (part.data() - content.data()), '\n'));
}

// Repeats the line of the error in its details.
std::unexpected<Error> line_error(const auto& error) {
  return fail(error, boost::json::serialize(
                         boost::json::object{{"line", error.line.json().template to_number<std::size_t>()}}));
}

// The keys and values as a client reads them; the content passes validate_syntax().
FlatKeyValues flatten_keys(ConfigFormat format, std::string_view content) {
  FlatKeyValues keys;
  if (!can_flatten(format)) return keys;
  auto documents = flatten_config(format, content);
  if (!documents) return keys;
  for (FlatDocument& document : *documents)
    std::ranges::move(document.keys, std::back_inserter(keys));
  return keys;
}

// Whether a value can be written at these positions, independent of the actual values.
Result<> validate_positions(ConfigFormat format, std::string_view content) {
  if (format == ConfigFormat::text) return {};
  if (format == ConfigFormat::xml) {
    XmlSections sections(content);
    for (const std::string_view token : find_all_values(content)) {
      if (sections.find_kind(token) == XmlSections::Kind::cdata)
        return line_error(errors::EncryptedValueInCdata{.line = line_number_at(content, token)});
    }
    return {};
  }
  const auto placeholder = [](std::string_view) { return std::optional<std::string>("x: \"#'"); };
  const StringTransform transform = [&](std::string_view text) { return replace_values(text, placeholder); };
  const auto decrypted = transform_string_values(format, content, transform);
  if (!decrypted) return fail(errors::EncryptedValueMisplaced{});
  FlatKeyValues expected = flatten_keys(format, content);
  for (FlatKeyValue& entry : expected) {
    if (!find_encrypted_value(entry.key, 0).empty()) return fail(errors::EncryptedValueMisplaced{});
    if (auto updated = replace_values(entry.value, placeholder)) entry.value = *std::move(updated);
  }
  if (flatten_keys(format, *decrypted) != expected) return fail(errors::EncryptedValueMisplaced{});
  if (content.size() > kMaxParsedBytes &&
      transform_string_values_near(format, content, find_all_values(content), kMaxParsedBytes, transform) != *decrypted)
    return fail(errors::EncryptedValueNotOnOneLine{.size = format_byte_size(kMaxParsedBytes)});
  return {};
}

struct KnownValue {
  std::string value;
  std::string_view encrypted;
};

// Returns the encrypted values that do not also appear in the document as plaintext, longest first.
std::vector<KnownValue> known_values(const Keyring& keyring, const ConfigAddress& address, std::string_view previous) {
  std::vector<KnownValue> known;
  const std::string others =
      replace_values(previous, [](std::string_view) { return std::optional<std::string>(""); }).value_or("");
  for (const std::string_view token : find_all_values(previous)) {
    auto value = decrypt_value(keyring, address, token);
    if (value && !others.contains(*value)) known.push_back({.value = *std::move(value), .encrypted = token});
  }
  std::ranges::stable_sort(known, std::ranges::greater(), [](const KnownValue& entry) { return entry.value.size(); });
  return known;
}

using DisplayedLines = std::multimap<std::string, std::string_view, std::less<>>;  // equal lines stay in their order

// Returns the lines that contain tokens, keyed by their decrypted form.
DisplayedLines displayed_lines(const Keyring& keyring, const ConfigAddress& address, Document document) {
  DisplayedLines lines;
  const auto encrypted = split(document.content, '\n');
  if (document.format == ConfigFormat::text) {  // Go line by line: a multiline value would shift later lines.
    for (const std::string_view line : encrypted) {
      std::string seen = decrypt_values(keyring, address, document.format, line);
      if (seen != line) lines.emplace(std::move(seen), line);
    }
    return lines;
  }
  const std::string displayed = decrypt_values(keyring, address, document.format, document.content);
  const auto seen = split(displayed, '\n');
  if (seen.size() != encrypted.size()) return lines;  // A multiline string was collapsed, so lines do not pair up.
  for (std::size_t i = 0; i < encrypted.size(); ++i)
    if (encrypted[i] != seen[i]) lines.emplace(seen[i], encrypted[i]);
  return lines;
}

// Restores the original lines, including their quotes, where a line is still as it was displayed.
std::string restore_unchanged_lines(DisplayedLines lines, std::string_view content) {
  std::string out;
  for (const std::string_view line : split(content, '\n')) {
    const auto same = lines.lower_bound(line);
    const bool is_same = same != lines.end() && same->first == line;
    out.append(is_same ? same->second : line).push_back('\n');
    if (is_same && lines.count(line) > 1) lines.erase(same);
  }
  out.pop_back();
  return out;
}

std::optional<std::string> replace_known_values(std::string_view text, const std::vector<KnownValue>& known) {
  std::string out(text);
  for (const KnownValue& entry : known) {
    if (entry.value.size() >= kMinMatchLength) {
      out = replace_all(out, entry.value, entry.encrypted);
    } else if (out == entry.value) {
      out = entry.encrypted;
    }
  }
  return out == text ? std::nullopt : std::optional(std::move(out));
}

// Replaces each token outside comments with the value that `substitute` returns for it, if any, quoted as the format
// requires. Returns nullopt if the document cannot be parsed.
template <class Substitute>
std::optional<std::string> substitute_values(ConfigFormat format, std::string_view content,
                                             const Substitute& substitute) {
  if (can_flatten(format)) {
    const StringTransform transform = [&](std::string_view text) { return replace_values(text, substitute); };
    // For content that passes validate_encrypted_values(), the first way succeeds, with the result of the second.
    if (content.size() > kMaxParsedBytes && !has_escaped_values(content)) {
      if (auto result =
              transform_string_values_near(format, content, find_all_values(content), kMaxParsedBytes, transform))
        return result;
    }
    auto result = transform_string_values(format, content, transform);
    return result ? std::optional(*std::move(result)) : std::nullopt;
  }
  if (format == ConfigFormat::text) return replace_values(content, substitute).value_or(std::string(content));
  XmlSections sections(content);
  const auto as_xml = [&](std::string_view token) -> std::optional<std::string> {
    if (sections.find_kind(token) != XmlSections::Kind::markup) return std::nullopt;
    const auto value = substitute(token);
    return value ? std::optional(escape_xml_text(*value)) : std::nullopt;
  };
  return replace_values(content, as_xml).value_or(std::string(content));
}

bool needs_missing_key(const Keyring& keyring, std::string_view token) {
  const std::string bytes = decode_token(token);
  return std::ranges::none_of(std::views::iota(std::size_t{0}, keyring.key_count()),
                              [&](std::size_t index) { return bytes.starts_with(keyring.key_id(index)); });
}

// Called between passes over a document.
Result<> check_encryption_deadline(const Deadline& deadline) {
  if (deadline.is_expired()) return fail(errors::EncryptionTimeout{});
  return {};
}

}  // namespace

bool has_encrypted_values(std::string_view content) {
  return !find_encrypted_value(content, 0).empty() || !find_truncated_value(content).empty() ||
         has_escaped_values(content);
}

std::string encrypt_value(const Keyring& keyring, const ConfigAddress& address, std::string_view value) {
  return encode_token(keyring.encrypt_value(value_scope(address), value));
}

std::string encrypt_value_deterministically(const Keyring& keyring, const ConfigAddress& address,
                                            std::string_view value) {
  return encode_token(keyring.encrypt_value_deterministically(value_scope(address), address.to_string(), value));
}

std::optional<std::string> reencrypt_values(const Keyring& keyring, std::string_view application_scope,
                                            std::string_view content) {
  if (keyring.key_count() < 2) return std::nullopt;
  return replace_values(content, [&](std::string_view token) {
    return keyring.reencrypt_value(application_scope, decode_token(token)).transform(encode_token);
  });
}

bool has_retired_values(const Keyring& keyring, std::string_view content) {
  return keyring.has_retired_keys() && std::ranges::any_of(find_all_values(content), [&](std::string_view token) {
           return needs_missing_key(keyring, token);
         });
}

std::string replace_retired_values(const Keyring& keyring, const ConfigAddress& address, std::string_view content,
                                   std::string_view current) {
  std::map<std::string, std::string_view> by_identity;
  for (const std::string_view token : find_all_values(current)) {
    if (decrypt_value(keyring, address, token)) by_identity.emplace(value_identity(decode_token(token)), token);
  }
  const auto find_successor = [&](std::string_view token) -> std::optional<std::string> {
    const auto found = by_identity.find(value_identity(decode_token(token)));
    if (found == by_identity.end() || found->second.size() != token.size() || !needs_missing_key(keyring, token))
      return std::nullopt;
    return std::string(found->second);
  };
  return replace_values(content, find_successor).value_or(std::string(content));
}

std::vector<std::string> collect_key_ids(const Keyring& keyring, std::string_view application_scope,
                                         std::string_view content) {
  std::vector<std::string> ids;
  for (const std::string_view token : find_all_values(content)) {
    const std::string bytes = decode_token(token);
    if (keyring.decrypt_value(application_scope, bytes)) ids.push_back(bytes.substr(0, kEncryptionKeyIdBytes));
  }
  return ids;
}

DecryptedDocument decrypt_document(const Keyring& keyring, const ConfigAddress& address, ConfigFormat format,
                                   std::string_view content) {
  // Earlier versions have stored escaped tokens. They are not decrypted, because that would end at a key rotation.
  const bool has_escaped = format != ConfigFormat::text && has_escaped_values(content);
  bool has_tokens_left = has_escaped && format == ConfigFormat::xml;
  const auto decrypt_token = [&](std::string_view token) {
    auto value = has_escaped && !content.contains(token) ? std::nullopt : decrypt_value(keyring, address, token);
    has_tokens_left = has_tokens_left || !value || !find_encrypted_value(*value).empty();
    return value;
  };
  if (auto decrypted = substitute_values(format, content, decrypt_token))
    return {.content = *std::move(decrypted), .has_undecryptable_values = has_tokens_left};
  return {.content = std::string(content),
          .has_undecryptable_values = has_escaped || !find_encrypted_value(content).empty()};
}

std::string decrypt_values(const Keyring& keyring, const ConfigAddress& address, ConfigFormat format,
                           std::string_view content) {
  return decrypt_document(keyring, address, format, content).content;
}

std::string insert_decrypted_values(ConfigFormat format, std::string_view content, const DecryptedValues& values) {
  const auto find_value = [&](std::string_view token) {
    const auto found = values.find(token);
    return found == values.end() ? std::nullopt : std::optional(found->second);
  };
  if (values.empty()) return std::string(content);
  if (can_flatten(format)) {
    // The content has not passed validate_encrypted_values(), so it is parsed whatever its size is.
    auto result = transform_string_values(format, content,
                                          [&](std::string_view text) { return replace_values(text, find_value); });
    if (result) return *std::move(result);
    format = ConfigFormat::text;
  }
  return substitute_values(format, content, find_value).value_or(std::string(content));
}

DecryptedValues collect_decrypted_values(const Keyring& keyring, const ConfigAddress& address,
                                         std::string_view content) {
  DecryptedValues values;
  for (const std::string_view token : find_all_values(content)) {
    if (auto value = decrypt_value(keyring, address, token)) values.emplace(token, *std::move(value));
  }
  return values;
}

Result<> validate_encrypted_values(const Keyring& keyring, const ConfigAddress& address, ConfigFormat format,
                                   std::string_view content) {
  const auto tokens = find_all_values(content);
  if (tokens.size() > kMaxEncryptedValuesPerConfig) {
    return fail(errors::TooManyEncryptedValues{.count = tokens.size(), .limit = kMaxEncryptedValuesPerConfig});
  }
  if (const std::string_view part = find_truncated_value(content); !part.empty())
    return line_error(errors::EncryptedValueIncomplete{.line = line_number_at(content, part)});
  for (const std::string_view token : tokens) {
    if (decrypt_value(keyring, address, token)) continue;
    return line_error(
        errors::EncryptedValueOutOfScope{.line = line_number_at(content, token), .scope = value_scope(address)});
  }
  if (format != ConfigFormat::text && has_escaped_values(content)) return fail(errors::EncryptedValueEscaped{});
  return validate_positions(format, content);
}

std::string reencrypt_values_for_target(const Keyring& keyring, const ConfigAddress& source,
                                        std::string_view source_content, const ConfigAddress& target,
                                        std::string_view target_content) {
  std::map<std::string, std::string> encrypted;  // by value
  for (const std::string_view token : find_all_values(target_content)) {
    if (auto value = decrypt_value(keyring, target, token)) encrypted.emplace(*std::move(value), token);
  }
  const auto rescope = [&](std::string_view token) -> std::optional<std::string> {
    auto value = decrypt_value(keyring, source, token);
    if (!value) return std::nullopt;
    const auto [known, is_new] = encrypted.try_emplace(*std::move(value));
    if (is_new) known->second = encrypt_value(keyring, target, known->first);
    return known->second;
  };
  return replace_values(source_content, rescope).value_or(std::string(source_content));
}

Result<> check_no_plaintext_downgrade(const ConfigAddress& address, Document previous, Document updated,
                                      const Deadline& deadline) {
  TRYV(check_encryption_deadline(deadline));
  // The same document can also be declared as text.
  if (!can_flatten(updated.format) && can_flatten(previous.format) && validate_syntax(previous.format, updated.content))
    updated.format = previous.format;
  const FlatKeyValues old = flatten_keys(previous.format, previous.content),
                      current = flatten_keys(updated.format, updated.content);
  const auto count = [](const FlatKeyValues& keys, std::string_view encrypted) {
    return std::ranges::count_if(keys, [&](const FlatKeyValue& entry) { return entry.value.contains(encrypted); });
  };
  for (const FlatKeyValue& old_entry : old) {
    const auto encrypted = find_all_values(old_entry.value);
    if (encrypted.empty()) continue;
    TRYV(check_encryption_deadline(deadline));
    const auto same = std::ranges::find(current, old_entry.key, &FlatKeyValue::key);
    if (same == current.end() || same->value.empty() || find_all_values(same->value).size() >= encrypted.size())
      continue;
    // Values can also move to other keys, for example in a list with a new item.
    if (std::ranges::all_of(encrypted,
                            [&](std::string_view token) { return count(current, token) >= count(old, token); }))
      continue;
    return fail(errors::EncryptedValueReplacedByPlain{.key = old_entry.key, .scope = value_scope(address)});
  }
  return {};
}

Result<std::string> reencrypt_revealed_values(const Keyring& keyring, const ConfigAddress& address, Document previous,
                                              Document updated, PlaintextPolicy policy, const Deadline& deadline) {
  const std::vector<KnownValue> known = known_values(keyring, address, previous.content);
  std::string out(updated.content);
  if (previous.format == updated.format || updated.format == ConfigFormat::text)
    out = restore_unchanged_lines(displayed_lines(keyring, address, previous), out);
  TRYV(check_encryption_deadline(deadline));
  if (can_flatten(updated.format)) {
    auto encrypted = transform_string_values(updated.format, out,
                                             [&](std::string_view text) { return replace_known_values(text, known); });
    if (!encrypted && policy == PlaintextPolicy::reject) return encrypted;
    if (encrypted) out = *std::move(encrypted);
  } else {
    for (const KnownValue& entry : known) {
      if (entry.value.size() < kMinMatchLength) continue;
      TRYV(check_encryption_deadline(deadline));
      for (const ConfigFormat format : {ConfigFormat::text, previous.format, updated.format})
        out = replace_all(out, escape_for_format(format, entry.value), entry.encrypted);
    }
  }
  if (policy == PlaintextPolicy::reject)
    TRYV(check_no_plaintext_downgrade(address, previous, {.format = updated.format, .content = out}, deadline));
  return out;
}

}  // namespace cc::encryption
