#include "server/notifications/redaction.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "base/text/text.h"
#include "documents/keys/value_kind.h"

namespace cc::notifications {
namespace {

// Lists of words, separated by blanks.
// Keys with one of these words may have secrets that classify_value() does not recognise, so their values are hidden
// too. The first list also matches parts of words.
constexpr std::string_view kSecretStems =
    "pass pwd secret token credential private apikey accesskey signature salt cipher crypt cookie licen mima";
constexpr std::string_view kSecretWords =
    "key keys pin pins pw psw otp totp auth authorization code codes seed sign ak sk cvv cvc card account value values";
// The last word of a key says what kind of value it has.
constexpr std::string_view kSwitchKeys = "enabled enable disabled required";
constexpr std::string_view kQuantityKeys =
    "port ports timeout interval delay period duration ttl age size length capacity limit max maximum min minimum "
    "count threads connections retries attempts rate ratio percent percentage threshold weight ms millis seconds "
    "minutes hours days bytes version";
constexpr std::string_view kChoiceKeys =
    "level mode type strategy policy format charset encoding locale language timezone zone region profile profiles "
    "active protocol scheme";
constexpr std::string_view kHostKeys =
    "host hosts hostname server servers address addresses addr url urls uri uris endpoint endpoints nodes zone";
constexpr std::string_view kCommonValues =
    "true false on off yes no enabled disabled all none always never auto default trace debug info warn warning error "
    "fatal";
constexpr std::string_view kQuantityUnits = "ns us ms s m h d b k kb kib ki mb mib mi g gb gib gi %";
// The keys of these maps are secrets.
constexpr std::string_view kSecretMapNames = "tokens keys apikeys";

constexpr std::string_view kDecimalDigits = "0123456789", kLowercaseLetters = "abcdefghijklmnopqrstuvwxyz";

bool is_lowercase_letter(char c) {
  return c >= 'a' && c <= 'z';
}
bool is_uppercase_letter(char c) {
  return c >= 'A' && c <= 'Z';
}
bool is_decimal_digit(char c) {
  return c >= '0' && c <= '9';
}
bool is_non_ascii(char c) {
  return static_cast<unsigned char>(c) >= 0x80;
}
bool consists_of(std::string_view text, std::string_view characters) {
  return text.find_first_not_of(characters) == std::string_view::npos;
}

bool has_secret_word(const std::vector<std::string>& words) {
  std::string letters;
  for (const std::string& word : words) {
    if (is_in_word_list(word, kSecretWords)) return true;
    letters += word;
  }
  return std::ranges::any_of(split(kSecretStems, ' '), [&](std::string_view stem) { return letters.contains(stem); });
}

// "3", "0.75", "30s". A longer number can be a PIN, unless the key names a quantity.
bool is_plain_quantity(std::string_view value, bool is_quantity_key) {
  if (value.starts_with('-')) value.remove_prefix(1);
  const std::size_t digits = std::min(value.find_first_not_of("0123456789."), value.size());
  const std::string_view unit = trim(value.substr(digits));
  if (digits == 0 || (!unit.empty() && !is_in_word_list(unit, kQuantityUnits))) return false;
  if (is_quantity_key) return digits <= 10;
  return digits <= (unit.empty() && !value.contains('.') ? 3u : 4u);
}

// Short words, each with up to three digits at its end: "round_robin", "UTF-8", "eu-west1".
bool has_only_plain_words(std::string_view text, std::string_view separators) {
  while (!text.empty()) {
    const std::string_view part = text.substr(0, text.find_first_of(separators));
    const std::string_view letters = part.substr(0, part.find_first_of(kDecimalDigits));
    const std::string_view digits = part.substr(letters.size());
    if (letters.size() > 16 || digits.size() > 3 || !consists_of(digits, kDecimalDigits)) return false;
    if (!std::ranges::all_of(letters, is_uppercase_letter) &&
        !(is_lowercase_letter(to_ascii_lower(letters.front())) && consists_of(letters.substr(1), kLowercaseLetters)))
      return false;
    text.remove_prefix(std::min(part.size() + 1, text.size()));
  }
  return true;
}

// [SCHEME://]HOST[:PORT]. A user, a path and a query often contain tokens.
bool is_plain_host(std::string_view text) {
  text = trim(text);
  if (const std::size_t end = text.find("://"); end != std::string_view::npos) {
    if (!consists_of(text.substr(0, end), kLowercaseLetters)) return false;
    text.remove_prefix(end + 3);
    if (text.ends_with('/')) text.remove_suffix(1);
  }
  const std::size_t colon = text.find(':');
  const std::string_view port = colon == std::string_view::npos ? std::string_view() : text.substr(colon + 1);
  return port.size() <= 5 && consists_of(port, kDecimalDigits) && has_only_plain_words(text.substr(0, colon), ".-");
}

// Whether a dot-separated part of a key consists of words, like "maxIdle", "oauth2-client" and "log4j". Random text
// switches often between digits, lowercase and uppercase.
bool is_plain_name(std::string_view name) {
  if (name.size() > 80) return false;
  std::size_t numbers = 0, letters = 0;
  for (std::size_t at = name.find_first_of(kDecimalDigits); at != std::string_view::npos;) {
    const std::size_t end = std::min(name.find_first_not_of(kDecimalDigits, at), name.size());
    const std::string_view next = name.substr(end, 2);
    if (++numbers > 2 || end - at > 3 || (next.size() == 2 && consists_of(next, kLowercaseLetters))) return false;
    at = name.find_first_of(kDecimalDigits, end);
  }
  const std::vector<std::string> words = split_key_words(name);
  for (const std::string& word : words) {
    if (word.size() > 24) return false;
    letters += word.size();
  }
  return words.size() + numbers <= 3 || letters >= 3 * words.size() + numbers;
}

// Returns the suffix that diff_keys() may append, such as " (document 2)", or "".
std::string_view find_document_suffix(std::string_view key) {
  constexpr std::string_view kBegin = "(document ";
  const std::size_t at = key.rfind(kBegin);
  if (at == std::string_view::npos || !key.ends_with(')')) return {};
  const std::string_view number = key.substr(at + kBegin.size(), key.size() - at - kBegin.size() - 1);
  return consists_of(number, kDecimalDigits) ? key.substr(at > 0 && key[at - 1] == ' ' ? at - 1 : at)
                                             : std::string_view();
}

}  // namespace

bool is_safe_to_show(std::string_view key, std::string_view value) {
  constexpr std::size_t kMaxKey = 1000, kMaxValueLength = 80, kMaxChoice = 40;
  if (key.size() > kMaxKey || value.size() > kMaxValueLength) return false;
  key.remove_suffix(find_document_suffix(key).size());
  const std::vector<std::string> words = split_key_words(key);
  if (words.empty()) return false;
  const std::string& last = words.back();
  if (is_in_word_list(last, kSwitchKeys) && is_in_word_list(value, "true false")) return true;
  if (classify_value(key, value) == ValueKind::secret) return false;
  if (has_secret_word(words) || std::ranges::any_of(key, is_non_ascii)) return false;
  if (value.empty() || is_in_word_list(value, kCommonValues)) return true;
  // "max" comes first in "max-idle", but "rate.app" is no rate.
  const std::vector<std::string> leaf_words = split_key_words(key.substr(key.rfind('.') + 1));
  const bool is_quantity =
      is_in_word_list(last, kQuantityKeys) || (!leaf_words.empty() && is_in_word_list(leaf_words.front(), "max min"));
  if (is_plain_quantity(value, is_quantity)) return true;
  if (is_in_word_list(last, kChoiceKeys) && value.size() <= kMaxChoice && has_only_plain_words(value, "-_./, "))
    return true;
  return is_in_word_list(last, kHostKeys) && std::ranges::all_of(split(value, ','), is_plain_host);
}

std::string redact_key(std::string_view key) {
  constexpr std::size_t kMaxLength = 200;
  const std::string_view document = find_document_suffix(key);
  key.remove_suffix(document.size());
  const auto is_name_char = [](char c) {
    return is_lowercase_letter(to_ascii_lower(c)) || is_decimal_digit(c) || is_non_ascii(c) ||
           std::string_view("-_/*$ ").contains(c);
  };
  std::string redacted;
  bool in_secret_map = false;
  while (!key.empty()) {
    const std::string_view part = key.substr(0, key.find_first_of(".[]"));
    if (!std::ranges::all_of(part, is_name_char) || redacted.size() > kMaxLength) {
      redacted += kRedactedValue;  // also for the rest: it can be an address with a dot in its password
      break;
    }
    const bool is_index = part.size() <= 3 && consists_of(part, kDecimalDigits);
    redacted += is_index || (!in_secret_map && is_plain_name(part)) ? part : kRedactedValue;
    redacted += key.substr(part.size(), 1);
    key.remove_prefix(std::min(part.size() + 1, key.size()));
    if (part.empty()) continue;
    const std::vector<std::string> words = split_key_words(part);
    in_secret_map = !words.empty() && is_in_word_list(words.back(), kSecretMapNames);
  }
  redacted += document;
  return redacted;
}

}  // namespace cc::notifications
