#include "documents/keys/properties_text.h"

#include <algorithm>
#include <string_view>

namespace cc {
namespace {

void append_escaped(std::string& out, std::string_view text, bool is_key) {
  constexpr std::string_view kEscaped = "\\=:#!", kControls = "\t\n\r\f", kLetters = "tnrf";
  bool leading = true;
  for (const char c : text) {
    if (const std::size_t at = kControls.find(c); at != std::string_view::npos) {
      out += {'\\', kLetters[at]};
    } else {
      // An unescaped blank would end a key, and would be skipped before a value.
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
    const std::size_t at = kControls.find(c);
    if (at != std::string_view::npos || c == '\\') out += '\\';
    out += at != std::string_view::npos ? kLetters[at] : c;
  }
}

}  // namespace

std::string property_line(std::string_view key, std::string_view value) {
  std::string out;
  append_escaped(out, key, true);
  out += '=';
  append_readable_value(out, value);
  return out + '\n';
}

std::string properties_text(const FlatKeys& keys) {
  std::string out;
  for (const auto& [key, value, type] : keys) {
    append_escaped(out, key, true);
    out += '=';
    append_escaped(out, value, false);
    out += '\n';
  }
  return out;
}

std::size_t end_of_property(std::string_view content, std::size_t at) noexcept {
  while (at < content.size() && !ends_property_line(content[at])) {
    if (content[at] != '\\') {
      ++at;
    } else {
      at += content.substr(at + 1).starts_with("\r\n") ? 3 : 2;
    }
  }
  return std::min(at, content.size());
}

std::size_t begin_of_property_value(std::string_view line) noexcept {
  constexpr std::string_view kSpaces = " \t\f";
  std::size_t at = 0;
  while (at < line.size() && !kSpaces.contains(line[at]) && line[at] != '=' && line[at] != ':')
    at += line[at] == '\\' ? 2 : 1;
  at = std::min(line.find_first_not_of(kSpaces, at), line.size());
  if (at < line.size() && (line[at] == '=' || line[at] == ':')) ++at;
  return std::min(line.find_first_not_of(kSpaces, at), line.size());
}

}  // namespace cc
