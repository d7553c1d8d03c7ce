// TOML 1.1 by toml++. Dotted keys nest without brackets, so the depth is measured here, before toml++ parses the
// content.
#include <algorithm>
#include <vector>

#include "base/text/text.h"
#include "documents/formats/errors.h"
#include "documents/formats/format_check.h"
#include "documents/formats/toml.h"

namespace cc {
namespace {

// The offset after the string that begins at `pos`, or the end of the content if it is not closed.
std::size_t skip_string(std::string_view content, std::size_t pos) {
  const char quote_char = content[pos];
  const bool escapes = quote_char == '"';
  const std::string_view triple_quote = quote_char == '"' ? "\"\"\"" : "'''";
  const bool is_multiline = content.substr(pos).starts_with(triple_quote);
  for (pos += is_multiline ? 3 : 1; pos < content.size();) {
    if (escapes && content[pos] == '\\') {
      pos += 2;
    } else if (is_multiline && content.substr(pos).starts_with(triple_quote)) {
      pos += 3;
      while (pos < content.size() && content[pos] == quote_char)
        ++pos;  // the string may end with up to two quotation marks before the closing three
      return pos;
    } else if (!is_multiline && content[pos] == quote_char) {
      return pos + 1;
    } else if (!is_multiline && content[pos] == '\n') {
      return pos;
    } else {
      ++pos;
    }
  }
  return content.size();
}

// For each table named by a header or a dotted key, toml++ searches all tables before it.
constexpr std::size_t kMaxTables = 20'000;

// Finds the first position that is nested deeper than kMaxNestingDepth, counting the tables of the header and of dotted
// keys, and brackets. Also reports too many tables. The result is correct for valid documents. After the first syntax
// error it does not matter, because the parser stops there.
SyntaxCheckResult check_toml_limits(std::string_view content) {
  struct OpenBracket {
    std::size_t levels;  // including those of the dotted key before it
    bool is_array;
  };
  std::vector<OpenBracket> open;
  std::size_t tables = 0;
  std::size_t header = 0;  // levels
  std::size_t inside = 0;  // sum of `open`
  std::size_t key = 1;     // segments of the current key, or of the key of the current value
  bool in_header = false;
  bool in_value = false;  // where a dot can be part of a number
  bool at_line_start = true;
  for (std::size_t pos = 0; pos < content.size();) {
    const char c = content[pos];
    if (c == '"' || c == '\'') {
      pos = skip_string(content, pos);
      at_line_start = false;
      continue;
    }
    if (c == '#') {
      pos = std::min(content.find('\n', pos), content.size());
      continue;
    }
    if (static_cast<unsigned char>(c) >= 0x80) {
      return SyntaxError{pos, errors::TomlNotAscii{}};
    }
    // toml++ accepts more than TOML 1.1.
    if (c == '+' && !in_value) return SyntaxError{pos, errors::TomlPlusInKey{}};
    if (c == 'x' && in_value && content[pos - 1] == '0') {
      const std::size_t end = std::min(content.find_first_not_of("0123456789abcdefABCDEF_", pos + 1), content.size());
      if (end < content.size() && std::string_view(".pP").contains(content[end]))
        return SyntaxError{end, errors::TomlHexadecimalFraction{}};
    }
    const bool opens_header = c == '[' && open.empty() && (at_line_start || (in_header && content[pos - 1] == '['));
    if (c == '\n' && open.empty()) {
      if (in_header) header = key;
      in_header = in_value = false;
      at_line_start = true;
      key = 1;
    } else if (opens_header) {
      key = in_header ? 2 : 1;  // an element of an array of tables is one level below it
      in_header = true;
      header = 0;
      ++tables;
    } else if (c == '.' && !in_value) {
      ++key;
      ++tables;
    } else if (c == '=') {
      in_value = true;
    } else if (c == ',' && !open.empty()) {
      key = 1;
      in_value = open.back().is_array;
    } else if ((c == '[' || c == '{') && !in_header) {
      open.push_back({key, c == '['});
      inside += key;
      key = 1;
      in_value = c == '[';
    } else if ((c == ']' || c == '}') && !open.empty()) {
      inside -= open.back().levels;
      open.pop_back();
      key = 1;
      in_value = true;
    }
    if (header + inside + key - 1 > kMaxNestingDepth) return SyntaxError{pos, nesting_too_deep_error()};
    if (tables > kMaxTables) {
      return SyntaxError{pos, errors::TomlTooManyTables{.limit = kMaxTables}};
    }
    if (c != ' ' && c != '\t' && c != '\n' && c != '\r') at_line_start = false;
    ++pos;
  }
  return std::nullopt;
}

FlattenedSize toml_flat_size(const toml::node& node) {
  FlattenedSize flat_size;
  if (const toml::table* const table = node.as_table()) {
    for (auto&& [key, value] : *table)
      flat_size.add(key.length(), toml_flat_size(value));
  } else if (const toml::array* const array = node.as_array()) {
    for (const toml::node& item : *array)
      flat_size.add(FlattenedSize::kTypicalListIndexLength, toml_flat_size(item));
  }
  return flat_size;
}

}  // namespace

SyntaxCheckResult check_toml_syntax(std::string_view content, FlattenedSize& flat_size) {
  if (SyntaxCheckResult error = check_toml_limits(content)) return error;
  const toml::parse_result parsed = toml::parse(content);
  if (parsed) {
    flat_size = toml_flat_size(parsed.table());
    return std::nullopt;
  }
  std::string_view reason = parsed.error().description();
  if (reason.starts_with("Error while parsing ")) reason.remove_prefix(reason.find(": ") + 2);
  return SyntaxError{toml_position_to_offset(content, parsed.error().source().begin),
                     errors::SyntaxByParser{.text = escape_unprintable(reason)}};
}

}  // namespace cc
