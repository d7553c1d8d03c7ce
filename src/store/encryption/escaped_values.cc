#include "store/encryption/escaped_values.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>

#include "model/encrypted_content.h"

namespace cc::encryption {
namespace {

// Removes a code point of at most `max_digits` digits from `text`, and appends it. A token has only ASCII characters.
void take_code_point(std::string_view& text, std::size_t max_digits, int base, std::string& out) {
  constexpr std::uint32_t kLastAscii = 0x7F;
  const std::string_view digits = text.substr(0, max_digits);
  std::uint32_t code_point = 0;
  const char* const end = std::from_chars(digits.data(), digits.data() + digits.size(), code_point, base).ptr;
  text.remove_prefix(static_cast<std::size_t>(end - digits.data()));
  out += static_cast<char>(std::min(code_point, kLastAscii));
}

// Decodes what follows a backslash.
void take_backslash_escape(std::string_view& text, std::string& out) {
  if (text.empty()) return;
  const char letter = text.front();
  text.remove_prefix(1);
  if (const std::size_t kind = std::string_view("xuU").find(letter); kind != std::string_view::npos) {
    take_code_point(text, std::size_t{2} << kind, 16, out);
  } else if (letter == '\r' || letter == '\n' || (letter == ' ' && text.find_first_of("\r\n") == 0)) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\f\r\n"), text.size()));
  } else {
    out += letter;
  }
}

// Decodes what follows "&#".
void take_character_reference(std::string_view& text, std::string& out) {
  const bool is_hex = text.starts_with('x');
  if (is_hex) text.remove_prefix(1);
  take_code_point(text, text.size(), is_hex ? 16 : 10, out);
  if (text.starts_with(';')) text.remove_prefix(1);
}

template <class TakeEscape>
std::string decode_escapes(std::string_view text, std::string_view start, const TakeEscape& take_escape) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t at = text.find(start); at != std::string_view::npos; at = text.find(start)) {
    out += text.substr(0, at);
    text.remove_prefix(at + start.size());
    take_escape(text, out);
  }
  return out.append(text);
}

std::size_t count_tokens(std::string_view text) {
  std::size_t count = 0;
  for (std::string_view token = find_encrypted_value(text); !token.empty(); token = find_encrypted_value(text)) {
    text.remove_prefix(static_cast<std::size_t>(token.data() - text.data()) + token.size());
    ++count;
  }
  return count;
}

}  // namespace

bool has_escaped_values(std::string_view content) {
  const auto hides_tokens = [&](std::string_view start, const auto& take_escape) {
    return content.contains(start) && count_tokens(decode_escapes(content, start, take_escape)) > count_tokens(content);
  };
  return hides_tokens("\\", take_backslash_escape) || hides_tokens("&#", take_character_reference);
}

}  // namespace cc::encryption
