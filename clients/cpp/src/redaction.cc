#include "redaction.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

namespace config_center::detail {
namespace {

constexpr std::size_t kFragmentLength = 4;
constexpr int kEscapeDepth = 2;  // A message that quotes another one escapes its escapes.

// The first character of an escape, and how many escaped bytes can make one character.
struct EscapeStyle {
  char32_t marker;
  std::size_t max_bytes;
};

// \xc3\xa9 is one character in Go, and two in Python.
constexpr EscapeStyle kEscapeStyles[] = {{U'%', 4}, {U'\\', 4}, {U'\\', 1}};

// A character, and how many units of the text stand for it.
struct Decoded {
  char32_t character;
  std::size_t length;
};

// A form of a text, with the offsets in the original of its characters and of its end.
struct Reading {
  std::u32string text;
  std::vector<std::size_t> offsets;
};

// Decodes one character of UTF-8, or else of Latin-1. `bytes` must not be empty.
Decoded decode_bytes(std::string_view bytes) {
  const char32_t first = static_cast<unsigned char>(bytes[0]);
  if (first < 0xc2) return {first, 1};
  const std::size_t length = 2U + (first >= 0xe0 ? 1U : 0U) + (first >= 0xf0 ? 1U : 0U);
  char32_t character = first & (0x7fU >> length);
  for (std::size_t i = 1; i < length; ++i) {
    const unsigned next = i < bytes.size() ? static_cast<unsigned char>(bytes[i]) : 0U;
    if ((next & 0xc0U) != 0x80U) return {first, 1};
    character = character << 6U | (next & 0x3fU);
  }
  return {character, length};
}

Reading decode_text(std::string_view text) {
  Reading reading;
  for (std::size_t i = 0; i < text.size();) {
    const Decoded next = decode_bytes(text.substr(i));
    reading.text += next.character;
    reading.offsets.push_back(i);
    i += next.length;
  }
  reading.offsets.push_back(text.size());
  return reading;
}

// Returns the number of so many digits after the prefix at `start`.
std::optional<char32_t> read_hex(std::u32string_view text, std::size_t start, std::u32string_view prefix,
                                 std::size_t digits) {
  if (start + prefix.size() + digits > text.size() || text.substr(start, prefix.size()) != prefix) return std::nullopt;
  std::string hex;
  for (const char32_t digit : text.substr(start + prefix.size(), digits)) {
    hex += digit < 0x80 ? static_cast<char>(digit) : '?';
  }
  std::uint32_t number = 0;
  const char* end = hex.data() + hex.size();
  if (std::from_chars(hex.data(), end, number, 16).ptr != end) return std::nullopt;
  return number;
}

std::optional<Decoded> read_escaped_bytes(std::u32string_view text, std::u32string_view prefix, std::size_t max_bytes) {
  const std::size_t width = prefix.size() + 2;
  std::string bytes;
  while (bytes.size() < max_bytes) {
    const auto byte = read_hex(text, bytes.size() * width, prefix, 2);
    if (!byte) break;
    bytes += static_cast<char>(*byte);
  }
  if (bytes.empty()) return std::nullopt;
  const Decoded decoded = decode_bytes(bytes);
  return Decoded{decoded.character, decoded.length * width};
}

// `text` starts with a percent sign or a backslash.
Decoded read_escape(std::u32string_view text, std::size_t max_bytes) {
  if (const auto bytes = read_escaped_bytes(text, text[0] == U'%' ? U"%" : U"\\x", max_bytes)) return *bytes;
  if (text[0] == U'%' || text.size() == 1) return {text[0], 1};
  if (const auto unit = read_hex(text, 0, U"\\u", 4)) {
    const char32_t low = read_hex(text, 6, U"\\u", 4).value_or(0);
    if ((*unit & 0xfc00U) != 0xd800U || (low & 0xfc00U) != 0xdc00U) return {*unit, 6};
    return {0x10000U + ((*unit & 0x3ffU) << 10U) + (low & 0x3ffU), 12};
  }
  if (const auto character = read_hex(text, 0, U"\\U00", 6)) return {*character, 10};
  const std::size_t control = std::u32string_view(U"abtnvfr").find(text[1]);
  return {control == std::u32string_view::npos ? text[1] : static_cast<char32_t>(U'\a' + control), 2};
}

Reading unescape(const Reading& escaped, EscapeStyle style) {
  const std::u32string_view text = escaped.text;
  Reading reading;
  for (std::size_t i = 0; i < text.size();) {
    const Decoded next = text[i] == style.marker ? read_escape(text.substr(i), style.max_bytes) : Decoded{text[i], 1};
    reading.text += next.character;
    reading.offsets.push_back(escaped.offsets[i]);
    i += next.length;
  }
  reading.offsets.push_back(escaped.offsets.back());
  return reading;
}

// Programs change the case of what they quote, and a query has "+" for a space.
std::u32string fold(std::u32string text) {
  for (char32_t& character : text) {
    if (U'A' <= character && character <= U'Z') character += U'a' - U'A';
    if (character == U'+') character = U' ';
  }
  return text;
}

bool is_inside_word(const std::u32string& folded, std::size_t index) {
  if (index == 0 || index == folded.size()) return false;
  const auto [low, high] = std::minmax(folded[index - 1], folded[index]);
  return (U'a' <= low && high <= U'z') || (U'0' <= low && high <= U'9');
}

// Marks the bytes of the reason that are fragments in this reading, or in one of its unescaped forms.
void hide_fragments(const Reading& reading, const std::unordered_set<std::u32string>& fragments, int depth,
                    std::vector<bool>& hidden) {
  const std::u32string folded = fold(reading.text);
  for (std::size_t start = 0; start < folded.size(); ++start) {
    for (std::size_t end = start + 1; end <= std::min(start + kFragmentLength, folded.size()); ++end) {
      if (fragments.count(folded.substr(start, end - start)) == 0) continue;
      if (end - start < kFragmentLength && (is_inside_word(folded, start) || is_inside_word(folded, end))) continue;
      for (std::size_t i = reading.offsets[start]; i < reading.offsets[end]; ++i) {
        hidden[i] = true;
      }
    }
  }
  for (const EscapeStyle style : kEscapeStyles) {
    if (depth > 0 && folded.find(style.marker) != std::u32string::npos) {
      hide_fragments(unescape(reading, style), fragments, depth - 1, hidden);
    }
  }
}

}  // namespace

std::string redact(const std::string& reason, const std::vector<std::string>& secrets) {
  std::unordered_set<std::u32string> fragments;  // A short secret is its only fragment.
  for (const std::string& secret : secrets) {
    const std::u32string folded = fold(decode_text(secret).text);
    const std::size_t length = std::min(kFragmentLength, folded.size());
    for (std::size_t start = 0; start + length <= folded.size(); ++start) {
      fragments.insert(folded.substr(start, length));
    }
  }
  std::vector<bool> hidden(reason.size());
  hide_fragments(decode_text(reason), fragments, kEscapeDepth, hidden);
  std::string result;
  for (std::size_t i = 0; i < reason.size(); ++i) {
    if (!hidden[i]) {
      result += reason[i];
    } else if (i == 0 || !hidden[i - 1]) {
      result += "***";
    }
  }
  return result;
}

}  // namespace config_center::detail
