// Decoding UTF-8.
#pragma once

#include <cstddef>
#include <string_view>

namespace cc {

struct Utf8Char {
  char32_t code_point = 0;
  std::size_t byte_length = 0;  // 0 if the input is not valid UTF-8.
  // Returns the offset of the next character. Invalid input is skipped one byte at a time.
  constexpr std::size_t bytes_to_advance() const noexcept { return byte_length == 0 ? 1 : byte_length; }
};

// Decodes the first character of `text`, which must not be empty. Following RFC 3629, it treats overlong forms,
// surrogates and code points above U+10FFFF as invalid.
constexpr Utf8Char decode_first_utf8_char(std::string_view text) noexcept {
  const auto byte_at = [&](std::size_t i) { return static_cast<char32_t>(static_cast<unsigned char>(text[i])); };
  const auto is_continuation = [&](std::size_t i) { return i < text.size() && (byte_at(i) & 0xC0) == 0x80; };
  const char32_t c = byte_at(0);
  if (c < 0x80) return {c, 1};
  if (c < 0xC2 || c > 0xF4 || !is_continuation(1)) return {};
  if (c < 0xE0) return {(c & 0x1F) << 6 | (byte_at(1) & 0x3F), 2};
  if (!is_continuation(2)) return {};
  if (c < 0xF0) {
    if ((c == 0xE0 && byte_at(1) < 0xA0) || (c == 0xED && byte_at(1) > 0x9F)) return {};
    return {(c & 0x0F) << 12 | (byte_at(1) & 0x3F) << 6 | (byte_at(2) & 0x3F), 3};
  }
  if (!is_continuation(3) || (c == 0xF0 && byte_at(1) < 0x90) || (c == 0xF4 && byte_at(1) > 0x8F)) return {};
  return {(c & 0x07) << 18 | (byte_at(1) & 0x3F) << 12 | (byte_at(2) & 0x3F) << 6 | (byte_at(3) & 0x3F), 4};
}

// Returns the first `size` bytes of `text`, and up to three more that complete their last character.
constexpr std::string_view utf8_prefix(std::string_view text, std::size_t size) noexcept {
  for (const std::size_t limit = size + 3; size < limit && size < text.size() && (text[size] & 0xC0) == 0x80;)
    ++size;
  return text.substr(0, size);
}

// Returns true for the C0 and C1 control characters and DEL.
constexpr bool is_control_char(char32_t c) noexcept {
  return c < 0x20 || (c >= 0x7F && c < 0xA0);
}

}  // namespace cc
