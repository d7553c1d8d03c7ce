#include "documents/keys/properties_text.h"

#include <string_view>

namespace cc {
namespace {

void append_escaped(std::string& out, std::string_view text, bool is_key) {
  constexpr std::string_view kEscaped = "\\=:#!", kControls = "\t\n\r\f", kLetters = "tnrf";
  bool leading = true;
  for (const char c : text) {
    if (const std::size_t pos = kControls.find(c); pos != std::string_view::npos) {
      out += {'\\', kLetters[pos]};
    } else {
      // An unescaped space would end a key, and would be skipped before a value.
      if (kEscaped.contains(c) || (c == ' ' && (is_key || leading))) out += '\\';
      out += c;
    }
    leading = leading && c == ' ';
  }
}

void append_readable_value(std::string& out, std::string_view value) {
  constexpr std::string_view kControls = "\t\n\r\f", kLetters = "tnrf";
  if (value.starts_with(' ')) out += '\\';
  for (const char c : value) {
    const std::size_t pos = kControls.find(c);
    if (pos != std::string_view::npos || c == '\\') out += '\\';
    out += pos != std::string_view::npos ? kLetters[pos] : c;
  }
}

}  // namespace

std::string format_property_line(std::string_view key, std::string_view value) {
  std::string out;
  append_escaped(out, key, true);
  out += '=';
  append_readable_value(out, value);
  return out + '\n';
}

std::string format_properties(const FlatKeyValues& keys) {
  std::string out;
  for (const auto& [key, value, type] : keys) {
    append_escaped(out, key, true);
    out += '=';
    append_escaped(out, value, false);
    out += '\n';
  }
  return out;
}

}  // namespace cc
