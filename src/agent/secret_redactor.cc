#include "agent/secret_redactor.h"

#include <system_error>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/config_set.h"
#include "base/text/append_utf8.h"
#include "base/text/text.h"
#include "base/text/utf8.h"
#include "documents/keys/flat_keys.h"

namespace cc::agent {
namespace {

constexpr std::size_t kFragmentCharacters = 4;
constexpr int kMaxEscapeLevels = 2;

// An escape at the start of a text.
struct EscapeSequence {
  std::size_t length = 0;
  std::string bytes;
};
using EscapeParser = std::optional<EscapeSequence> (*)(std::string_view text);

// Parses a number of exactly `digits` digits at `offset`.
std::optional<std::uint32_t> parse_escape_digits(std::string_view text, std::size_t offset, std::size_t digits,
                                                 int base) {
  if (text.size() < offset + digits) return std::nullopt;
  const std::string_view part = text.substr(offset, digits);
  std::uint32_t number = 0;
  const auto [end, error] = std::from_chars(part.begin(), part.end(), number, base);
  return error == std::errc() && end == part.end() ? std::optional(number) : std::nullopt;
}

EscapeSequence escaped_byte(std::size_t length, std::uint32_t byte) {
  return {.length = length, .bytes = std::string(1, static_cast<char>(byte))};
}

EscapeSequence escaped_character(std::size_t length, char32_t code_point) {
  EscapeSequence escape{.length = length, .bytes = {}};
  append_utf8(escape.bytes, code_point);
  return escape;
}

// Parses \u00e9, or a surrogate pair of two such escapes.
std::optional<EscapeSequence> parse_utf16_escape(std::string_view text) {
  const auto first = parse_escape_digits(text, 2, 4, 16);
  if (!first) return std::nullopt;
  const auto second = text.substr(6).starts_with("\\u") ? parse_escape_digits(text, 8, 4, 16) : std::nullopt;
  if (!second || (*first & 0xFC00U) != 0xD800U || (*second & 0xFC00U) != 0xDC00U) return escaped_character(6, *first);
  return escaped_character(12, 0x10000U + ((*first & 0x3FFU) << 10U) + (*second & 0x3FFU));
}

std::optional<EscapeSequence> parse_backslash_escape(std::string_view text) {
  if (text.size() < 2 || text[0] != '\\') return std::nullopt;
  const char letter = text[1];
  if (auto escape = letter == 'u' ? parse_utf16_escape(text) : std::nullopt) return escape;
  if (const auto code = parse_escape_digits(text, 2, 8, 16); code && letter == 'U') return escaped_character(10, *code);
  if (const auto byte = parse_escape_digits(text, 2, 2, 16); byte && letter == 'x') return escaped_byte(4, *byte);
  if (const auto byte = parse_escape_digits(text, 1, 3, 8)) return escaped_byte(4, *byte);
  constexpr std::string_view kLetters = "abefnrtv";
  constexpr std::string_view kControls = "\a\b\x1b\f\n\r\t\v";
  const std::size_t index = kLetters.find(letter);
  return EscapeSequence{.length = 2, .bytes = std::string(1, index < kControls.size() ? kControls[index] : letter)};
}

// In Python and JavaScript, \xe9 is a character, not a byte.
std::optional<EscapeSequence> parse_script_escape(std::string_view text) {
  const auto code = text.starts_with("\\x") ? parse_escape_digits(text, 2, 2, 16) : std::nullopt;
  return code ? escaped_character(4, *code) : parse_backslash_escape(text);
}

std::optional<EscapeSequence> parse_percent_escape(std::string_view text) {
  const auto byte = text.starts_with('%') ? parse_escape_digits(text, 1, 2, 16) : std::nullopt;
  return byte ? std::optional(escaped_byte(3, *byte)) : std::nullopt;
}

std::optional<EscapeSequence> parse_entity_escape(std::string_view text) {
  constexpr std::array<std::pair<std::string_view, char32_t>, 5> kNamed{
      {{"&amp;", '&'}, {"&lt;", '<'}, {"&gt;", '>'}, {"&quot;", '"'}, {"&apos;", '\''}}};
  for (const auto& [name, character] : kNamed)
    if (text.starts_with(name)) return escaped_character(name.size(), character);
  const std::size_t end = text.substr(0, std::string_view("&#x10FFFF;").size()).find(';');
  if (!text.starts_with("&#") || end == std::string_view::npos) return std::nullopt;
  const bool is_hex = text[2] == 'x';
  const std::size_t start = is_hex ? 3 : 2;
  const auto code = parse_escape_digits(text, start, end - start, is_hex ? 16 : 10);
  return code ? std::optional(escaped_character(end + 1, *code)) : std::nullopt;
}

// One way to read a text.
struct TextReading {
  std::string text;
  std::vector<std::size_t> offsets;  // Where each byte starts in the original text, and then where that ends.
};

TextReading remove_escapes(const TextReading& source, EscapeParser parse) {
  TextReading reading;
  for (std::size_t at = 0; at < source.text.size();) {
    const std::string_view rest = std::string_view(source.text).substr(at);
    const EscapeSequence next = parse(rest).value_or(EscapeSequence{.length = 1, .bytes = std::string(1, rest[0])});
    reading.text += next.bytes;
    reading.offsets.resize(reading.text.size(), source.offsets[at]);
    at += next.length;
  }
  reading.offsets.push_back(source.offsets.back());
  return reading;
}

// Returns the text as it is, and without its escapes. Each kind is removed alone, because the characters that start the
// other kinds can be part of a secret. All are in lower case, with a space for "+", as in a URL.
std::vector<TextReading> list_text_readings(std::string_view text) {
  std::vector<TextReading> readings{{.text = std::string(text), .offsets = std::vector<std::size_t>(text.size() + 1)}};
  std::iota(readings[0].offsets.begin(), readings[0].offsets.end(), 0);
  std::size_t next = 0;
  for (int level = 0; level < kMaxEscapeLevels; ++level) {
    for (const std::size_t end = readings.size(); next < end; ++next) {
      for (const EscapeParser parse :
           {parse_backslash_escape, parse_script_escape, parse_percent_escape, parse_entity_escape}) {
        TextReading reading = remove_escapes(readings[next], parse);
        if (std::ranges::count(readings, reading.text, &TextReading::text) == 0) readings.push_back(std::move(reading));
      }
    }
  }
  for (TextReading& reading : readings)
    for (char& c : reading.text)
      c = c == '+' ? ' ' : to_ascii_lower(c);
  return readings;
}

// Returns each run of kFragmentCharacters characters, as a view into `text`.
std::vector<std::string_view> list_text_fragments(std::string_view text) {
  std::vector<std::size_t> starts{0};
  while (starts.back() < text.size())
    starts.push_back(starts.back() + decode_first_utf8_char(text.substr(starts.back())).bytes_to_advance());
  std::vector<std::string_view> fragments;
  for (std::size_t i = 0; i + kFragmentCharacters < starts.size(); ++i)
    fragments.push_back(text.substr(starts[i], starts[i + kFragmentCharacters] - starts[i]));
  return fragments;
}

// Returns true if the characters before and at `offset` are both letters, or both digits.
bool is_inside_word(std::string_view text, std::size_t offset) {
  if (offset == 0 || offset == text.size()) return false;
  const auto before = static_cast<unsigned char>(text[offset - 1]);
  const auto after = static_cast<unsigned char>(text[offset]);
  return (std::isalpha(before) != 0 && std::isalpha(after) != 0) ||
         (std::isdigit(before) != 0 && std::isdigit(after) != 0);
}

}  // namespace

void SecretRedactor::add(std::string_view secret) {
  if (trim(secret).empty()) return;
  // A program may print what it has parsed from a secret, such as the password in a URL.
  for (const TextReading& reading : list_text_readings(secret)) {
    const std::vector<std::string_view> fragments = list_text_fragments(reading.text);
    if (fragments.empty()) short_secrets_.insert(reading.text);
    for (const std::string_view fragment : fragments)
      fragments_.emplace(fragment);
  }
}

void SecretRedactor::add(const FetchedConfig& config) {
  for (const auto& [marker, value] : config.decrypted_values)
    add(value);
  if (!config.is_secret) return;
  add(config.content);
  if (!can_flatten(config.format)) return;
  for (const FlatDocument& document : flatten_config(config.format, config.content).value_or(FlatDocuments()))
    for (const FlatKeyValue& entry : document.keys)
      add(entry.value);
}

std::string SecretRedactor::redact(std::string_view text) const {
  std::vector<bool> is_secret(text.size());
  for (const TextReading& reading : list_text_readings(text)) {
    const std::string_view plain = reading.text;
    const auto hide = [&](std::size_t start, std::size_t size) {
      for (std::size_t at = reading.offsets[start]; at < reading.offsets[start + size]; ++at)
        is_secret[at] = true;
    };
    for (const std::string_view fragment : list_text_fragments(plain))
      if (fragments_.contains(fragment))
        hide(static_cast<std::size_t>(fragment.begin() - plain.begin()), fragment.size());
    for (const std::string& secret : short_secrets_) {
      for (std::size_t at = plain.find(secret); at != std::string_view::npos; at = plain.find(secret, at + 1))
        if (!is_inside_word(plain, at) && !is_inside_word(plain, at + secret.size())) hide(at, secret.size());
    }
  }
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (!is_secret[at]) {
      out += text[at];
    } else if (at == 0 || !is_secret[at - 1]) {
      out += "***";
    }
  }
  return out;
}

}  // namespace cc::agent
