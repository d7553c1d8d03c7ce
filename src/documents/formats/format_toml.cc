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

// The offset after the string that begins at `at`, or the end of the content if it is not closed.
std::size_t skip_string(std::string_view content, std::size_t at) {
  const char mark = content[at];
  const bool escapes = mark == '"';
  const std::string_view three = mark == '"' ? "\"\"\"" : "'''";
  const bool is_long = content.substr(at).starts_with(three);
  for (at += is_long ? 3 : 1; at < content.size();) {
    if (escapes && content[at] == '\\') {
      at += 2;
    } else if (is_long && content.substr(at).starts_with(three)) {
      at += 3;
      while (at < content.size() && content[at] == mark)
        ++at;  // the string may end with up to two quotation marks before the closing three
      return at;
    } else if (!is_long && content[at] == mark) {
      return at + 1;
    } else if (!is_long && content[at] == '\n') {
      return at;
    } else {
      ++at;
    }
  }
  return content.size();
}

// For each table named by a header or a dotted key, toml++ searches all tables before it.
constexpr std::size_t kMaxTables = 20'000;

// Finds the first position that is nested deeper than kDeepest, counting the tables of the header and of dotted keys,
// and brackets. Also reports too many tables. The result is correct for valid documents. After the first syntax error
// it does not matter, because the parser stops there.
SyntaxResult measure(std::string_view content) {
  struct Open {
    std::size_t levels;  // including those of the dotted key before it
    bool is_array;
  };
  std::vector<Open> open;
  std::size_t tables = 0;
  std::size_t header = 0;  // levels
  std::size_t inside = 0;  // sum of `open`
  std::size_t key = 1;     // segments of the current key, or of the key of the current value
  bool in_header = false;
  bool in_value = false;  // where a dot can be part of a number
  bool at_line_start = true;
  for (std::size_t at = 0; at < content.size();) {
    const char c = content[at];
    if (c == '"' || c == '\'') {
      at = skip_string(content, at);
      at_line_start = false;
      continue;
    }
    if (c == '#') {
      at = std::min(content.find('\n', at), content.size());
      continue;
    }
    if (static_cast<unsigned char>(c) >= 0x80) {
      return SyntaxError{at, errors::TomlNotAscii{}};
    }
    // toml++ accepts more than TOML 1.1.
    if (c == '+' && !in_value) return SyntaxError{at, errors::TomlPlusInKey{}};
    if (c == 'x' && in_value && content[at - 1] == '0') {
      const std::size_t end = std::min(content.find_first_not_of("0123456789abcdefABCDEF_", at + 1), content.size());
      if (end < content.size() && std::string_view(".pP").contains(content[end]))
        return SyntaxError{end, errors::TomlHexadecimalFraction{}};
    }
    const bool opens_header = c == '[' && open.empty() && (at_line_start || (in_header && content[at - 1] == '['));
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
    if (header + inside + key - 1 > kDeepest) return SyntaxError{at, too_deep()};
    if (tables > kMaxTables) {
      return SyntaxError{at, errors::TomlTooManyTables{.limit = kMaxTables}};
    }
    if (c != ' ' && c != '\t' && c != '\n' && c != '\r') at_line_start = false;
    ++at;
  }
  return std::nullopt;
}

FlatSize flat_size_of_toml(const toml::node& node) {
  FlatSize flat;
  if (const toml::table* const table = node.as_table()) {
    for (auto&& [key, value] : *table)
      flat.add(key.length(), flat_size_of_toml(value));
  } else if (const toml::array* const array = node.as_array()) {
    for (const toml::node& item : *array)
      flat.add(FlatSize::kIndex, flat_size_of_toml(item));
  }
  return flat;
}

}  // namespace

SyntaxResult check_toml(std::string_view content, FlatSize& flat) {
  if (SyntaxResult refusal = measure(content)) return refusal;
  const toml::parse_result parsed = toml::parse(content);
  if (parsed) {
    flat = flat_size_of_toml(parsed.table());
    return std::nullopt;
  }
  std::string_view reason = parsed.error().description();
  if (reason.starts_with("Error while parsing ")) reason.remove_prefix(reason.find(": ") + 2);
  return SyntaxError{offset_of(content, parsed.error().source().begin),
                     errors::SyntaxByParser{.text = printable(reason)}};
}

}  // namespace cc
