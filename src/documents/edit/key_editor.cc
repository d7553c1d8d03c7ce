#include "documents/edit/key_editor.h"

#include <algorithm>
#include <cstring>
#include <tuple>
#include <utility>

#include <boost/json/serialize.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/text.h"
#include "documents/formats/char_set.h"

namespace cc {
namespace {

constexpr std::string_view kEditWhitespace = " \t\r\n";

std::size_t line_end(std::string_view content, std::size_t pos) {
  static constexpr CharSet kLineEnds("\r\n");
  return kLineEnds.find_in(content, std::min(pos, content.size()));
}

std::size_t column_of(std::string_view content, std::size_t pos) {
  return pos - line_start(content, pos);
}

// The whitespace at the start of the line that contains `pos`.
std::string_view line_indentation(std::string_view content, std::size_t pos) {
  const std::string_view line = content.substr(line_start(content, pos));
  return line.substr(0, line.find_first_not_of(" \t"));
}

// Like line_indentation(), but only if `text` has further lines to indent. Searching for the start of a line for each
// key takes quadratic time in a document of one line.
std::string_view indentation_for(std::string_view text, std::string_view content, std::size_t pos) {
  return text.contains('\n') ? line_indentation(content, pos) : "";
}

// Replaces the indentation `from` by `to` in all lines except the first.
std::string reindent(std::string_view text, std::string_view from, std::string_view to) {
  std::string out;
  for (std::size_t pos = 0; pos < text.size();) {
    std::string_view line = text.substr(pos, next_line_start(text, pos) - pos);
    const bool is_first = std::exchange(pos, pos + line.size()) == 0;
    if (!is_first && line.find_first_not_of("\r\n") != std::string_view::npos) {
      line.remove_prefix(static_cast<std::size_t>(std::ranges::mismatch(line, from).in1 - line.begin()));
      out += to;
    }
    out += line;
  }
  return out;
}

std::string spaces(std::size_t count) {
  return std::string(count, ' ');
}

// The position after the colon of a YAML key.
std::size_t after_colon(std::string_view content, const KeyLocation& key) {
  return std::min(content.find(':', key.name->range.end), key.value->range.end - 1) + 1;
}

// A position on the last line of a YAML key or item. Comments after it belong to it if they are indented further.
std::size_t last_line_of(std::string_view content, const KeyLocation& key) {
  std::size_t last = key.value->range.end;
  for (std::size_t pos = next_line_start(content, last); pos < content.size(); pos = next_line_start(content, pos)) {
    const std::string_view line = trim(content.substr(pos, next_line_start(content, pos) - pos));
    if (line.empty()) continue;
    if (!line.starts_with('#') || line_indentation(content, pos).size() <= column_of(content, key.begin())) break;
    last = pos;
  }
  return last;
}

// The text of a value that is written between brackets, or after a key on the same line.
std::optional<std::string> inline_text(const Document& target, const Literal& literal, bool is_in_flow,
                                       std::string_view indentation) {
  if (!literal.text) return std::nullopt;
  const std::string& text = *literal.text;
  if (target.format == ConfigFormat::json) return reindent(text, "", indentation);
  const bool needs_quotes = target.format == ConfigFormat::yaml && is_in_flow && text.find_first_of("\"'[{!") != 0 &&
                            text.find_first_of(",[]{}") != std::string::npos;
  return needs_quotes ? quote_string(text) : text;
}

// The rest of the line from `pos`, if it has at most a comma and a comment.
std::optional<std::string_view> find_line_tail(const Document& document, std::size_t pos) {
  const std::string_view content = document.content, mark = document.format == ConfigFormat::json ? "//" : "#";
  const std::string_view other = content.substr(std::min(content.find_first_not_of(", \t", pos), content.size()));
  if (!other.empty() && other[0] != '\r' && other[0] != '\n' && !other.starts_with(mark)) return std::nullopt;
  return document.slice({pos, line_end(content, pos)});
}

// The new key gets the layout of its neighbor.
std::optional<TextEdit> insert_flow_entry(const Document& target, const InsertionPoint& point, const Literal& literal) {
  const std::string_view content = target.content;
  const TextRange brackets = point.parent->value->range;
  std::string separator = target.format == ConfigFormat::toml ? " = " : ": ";
  std::string whitespace = target.format == ConfigFormat::json && !point.names.empty() ? "\n" : "";
  if (const KeyLocation* const previous = point.previous) {
    const bool has_name = target.format == ConfigFormat::json && previous->name != nullptr;
    if (has_name) separator = target.slice({previous->name->range.end, previous->value->offset});
    const std::size_t before = content.find_last_not_of(kEditWhitespace, previous->begin() - 1) + 1;
    whitespace = target.slice({before, previous->begin()});
    if (whitespace.contains('\n')) whitespace.erase(0, whitespace.rfind('\n'));
    if (whitespace.empty() && separator.size() > 1) whitespace = " ";
  }
  const bool has_lines = whitespace.starts_with('\n');
  const std::string outer(indentation_for(whitespace, content, brackets.begin));
  if (has_lines && point.previous == nullptr) whitespace += outer + "  ";
  const std::string step =
      has_lines && whitespace.size() > outer.size() + 1 ? whitespace.substr(outer.size() + 1) : "  ";
  std::string text = whitespace, closing, inner = has_lines ? whitespace : "";
  for (const std::string& name : point.names) {
    text += name;
    if (&name == &point.names.back()) {
      text += separator;
    } else if (target.format == ConfigFormat::toml) {
      text += '.';
    } else {
      closing.insert(0, inner + "}");
      if (has_lines) inner += step;
      text.append(separator).append("{").append(inner);
    }
  }
  const auto value = inline_text(target, literal, true, has_lines ? inner.substr(1) : "");
  if (!value) return std::nullopt;
  text += *value + closing;
  if (point.previous != nullptr) {
    // A comment stays with the entry that it follows.
    const std::size_t end = point.previous->value->range.end;
    const auto tail = has_lines ? find_line_tail(target, end) : std::nullopt;
    if (!tail || tail->find_first_of("#/") == std::string_view::npos)
      return TextEdit{.range = {end, end}, .replacement = "," + text, .depth = 0};
    return TextEdit{{end, end + tail->size()},
                    trim(*tail).starts_with(',') ? std::string(*tail) + text + "," : "," + std::string(*tail) + text};
  }
  const bool is_closed_on_line = has_lines && !target.slice(brackets).contains('\n');
  return TextEdit{{brackets.begin + 1, brackets.begin + 1}, is_closed_on_line ? text + "\n" + outer : text};
}

std::optional<TextEdit> insert_yaml_lines(const Document& target, const InsertionPoint& point, const Literal& literal) {
  const std::string_view content = target.content;
  std::size_t pos = content.size(), column = 0, step = 2;
  if (point.previous != nullptr) {
    pos = last_line_of(content, *point.previous);
    column = column_of(content,
                       point.names.empty() ? content.rfind('-', point.previous->begin() - 1) : point.previous->begin());
    if (point.parent->name != nullptr && column > column_of(content, point.parent->begin()))
      step = column - column_of(content, point.parent->begin());
  } else if (point.parent != nullptr) {
    if (point.parent->name == nullptr || point.parent->value->range.size() != 0) return std::nullopt;
    pos = last_line_of(content, *point.parent);
    column = column_of(content, point.parent->begin()) + step;
  }
  // A list can have the column of its key.
  const std::size_t depth = 2 * column + (point.names.empty() ? 1 : 0);
  std::string text = point.names.empty() ? spaces(column) + "-" : "";
  for (const std::string& name : point.names) {
    text += spaces(column) + name + (&name == &point.names.back() ? ":" : ":\n");
    if (&name != &point.names.back()) column += step;
  }
  if (!literal.yaml_lines.empty()) {
    text += reindent(literal.yaml_lines, "", spaces(column));
  } else if (!literal.text->empty()) {
    text += " " + *literal.text;
  }
  return insert_lines_after(target, pos, text + "\n", depth);
}

// Returns the last key with a value up to the previous one, or else the first, or null.
const KeyLocation* find_toml_neighbor(const InsertionPoint& point) {
  if (point.previous == nullptr) return nullptr;
  const auto has_value = [](const KeyLocation& key) { return key.value->style != NodeStyle::block; };
  const std::span<const KeyLocation> keys = point.parent->children();
  const auto before = std::span(keys.data(), point.previous + 1);
  if (const auto last = std::find_if(before.rbegin(), before.rend(), has_value); last != before.rend()) return &*last;
  const auto first = std::ranges::find_if(keys, has_value);
  return first == keys.end() ? nullptr : &*first;
}

std::optional<TextEdit> insert_toml_line(const Document& target, const InsertionPoint& point, const Literal& literal) {
  if (!literal.text) return std::nullopt;
  const std::string_view content = target.content;
  const KeyLocation& table = *point.parent;
  std::vector<std::string_view> path;
  for (const KeyLocation* map = &table; map != nullptr; map = map->parent) {
    if (map->name != nullptr) path.insert(path.begin(), target.slice(map->name->range));
  }
  if (point.names.empty()) {
    if (!literal.text->starts_with('{')) return std::nullopt;
    return insert_lines_after(
        target, content.size(),
        fmt::format("\n[[{}]]\n{}\n", fmt::join(path, "."), literal.text->substr(1, literal.text->size() - 2)));
  }
  const std::string value = " = " + *literal.text + "\n",
                    line = fmt::format("{}{}", fmt::join(point.names, "."), value);
  if (table.parent != nullptr || point.names.size() == 1) {
    constexpr std::size_t kBeforeNewTables = 1;
    // It goes next to another key with a value, because a line after a header would belong to that table.
    const KeyLocation* const neighbor = find_toml_neighbor(point);
    if (neighbor != nullptr) {
      const std::string prefix(target.slice({line_start(content, neighbor->begin()), neighbor->begin()}));
      return insert_lines_after(target, neighbor->value->range.end, prefix + line, kBeforeNewTables);
    }
    if (table.parent == nullptr) return TextEdit{{0, 0}, line};
    if (table.name == nullptr || trim(content.substr(table.name->range.end)).starts_with(']'))
      return insert_lines_after(target, table.begin(), line, kBeforeNewTables);
  }
  path.insert(path.end(), point.names.begin(), point.names.end() - 1);
  return insert_lines_after(
      target, content.size(),
      fmt::format("{}[{}]\n{}{}", content.empty() ? "" : "\n", fmt::join(path, "."), point.names.back(), value));
}

// Adds the edits that remove `keys`, which are siblings.
void erase_adjacent_keys(const Document& target, std::span<const KeyLocation> keys, std::vector<TextEdit>& edits) {
  const std::string_view content = target.content;
  const bool is_yaml = target.format == ConfigFormat::yaml;
  const KeyLocation &first = keys.front(), &last = keys.back();
  const KeyLocation* const previous = &first == &first.parent->children().front() ? nullptr : &first - 1;
  const KeyLocation* const next = &last == &last.parent->children().back() ? nullptr : &last + 1;
  const auto begins_line = [&](const KeyLocation& key) {
    const std::size_t before = content.substr(0, key.begin()).find_last_not_of(" \t");
    return before == std::string_view::npos || content[before] == '\n';
  };
  // An entry with lines of its own takes only its own comment along.
  const auto has_own_lines = [&](const KeyLocation& key) {
    if (key.is_in_flow) return begins_line(key) && find_line_tail(target, key.value->range.end);
    return !is_yaml || key.name == nullptr || begins_line(key);  // A key can follow the dash of an item.
  };
  const auto has_comma = [&](const KeyLocation& key) {
    return target.format != ConfigFormat::json || trim(*find_line_tail(target, key.value->range.end)).starts_with(',');
  };
  const auto erase_lines = [&](std::span<const KeyLocation> whole) {
    for (const KeyLocation& key : whole) {
      const std::size_t end = is_yaml && !key.is_in_flow ? last_line_of(content, key) : key.value->range.end;
      edits.push_back({{line_start(content, key.begin()), next_line_start(content, end)}, ""});
    }
  };
  if (std::ranges::all_of(keys, has_own_lines)) {
    if (std::ranges::all_of(keys, has_comma)) return erase_lines(keys);
    // Strict JSON has no comma after the last entry.
    const std::size_t comma = previous == nullptr ? 0 : previous->value->range.end;
    if (next == nullptr && previous != nullptr && content[comma] == ',') {
      edits.push_back({{comma, comma + 1}, ""});
      return erase_lines(keys);
    }
  }
  const std::size_t begin = next == nullptr && previous != nullptr ? previous->value->range.end : first.begin();
  edits.push_back({{begin, next != nullptr ? next->begin() : last.value->range.end}, ""});
}

}  // namespace

std::string apply_edits(std::string_view content, std::vector<TextEdit> edits) {
  // At the same position, insertions come first.
  const auto order = [](const TextEdit& edit) { return std::tuple(edit.range.begin, edit.range.end, ~edit.depth); };
  if (!std::ranges::is_sorted(edits, {}, order)) std::ranges::stable_sort(edits, {}, order);
  const bool ends_lines_with_cr = content.contains("\r\n");
  std::string out;
  out.reserve(content.size());
  const auto write = [&](std::string_view text) {
    const bool has_lines = text.contains('\n');
    for (const char c : text) {
      if (c == '\n' && ends_lines_with_cr) out += '\r';
      if (c != '\r' || !has_lines) out += c;
    }
  };
  std::size_t pos = 0, separated_at = std::string_view::npos;
  for (const TextEdit& edit : edits) {
    if (edit.range.begin < pos) continue;  // the caller parses and checks the result
    out += content.substr(pos, edit.range.begin - pos);
    pos = edit.range.end;
    if (!edit.separator.empty() && std::exchange(separated_at, pos) != pos) write(edit.separator);
    write(edit.replacement);
  }
  out += content.substr(pos);
  return out;
}

std::string_view tag_before(const Document& document, const DocumentNode& value) {
  if (value.properties == nullptr) return {};
  const std::string_view properties = document.slice({value.offset, value.range.begin});
  const std::string_view last = properties.substr(trim(properties).find_last_of(kEditWhitespace) + 1);
  return last.starts_with('!') ? last : std::string_view();
}

Literal extract_literal(const Document& source, const KeyLocation& key) {
  // The target does not have the anchors of the source.
  const DocumentNode& value = key.value->is_collection() ? *key.value : key.value->definition();
  const std::string_view text = source.slice(value.range);
  const std::string tag(tag_before(source, value));
  const bool is_alias = value.alias_target != nullptr;
  if (source.format == ConfigFormat::json)
    return {reindent(text, indentation_for(text, source.content, key.begin()), "")};
  if (is_alias || value.style == NodeStyle::flow) return {tag + std::string(text)};
  if (value.style != NodeStyle::block && (source.format != ConfigFormat::yaml || !text.contains('\n')))
    return {tag + std::string(text)};
  Literal literal;
  if (!value.is_collection()) literal.text = tag + quote_string(value.text);
  if (source.format == ConfigFormat::yaml && key.name != nullptr && !key.is_in_flow && &value == key.value) {
    const TextRange lines{after_colon(source.content, key),
                          line_end(source.content, last_line_of(source.content, key))};
    literal.yaml_lines = reindent(source.slice(lines), spaces(column_of(source.content, key.begin())), "");
  }
  return literal;
}

std::optional<TextEdit> replace_value(const Document& target, const KeyLocation& key, const Literal& literal) {
  const std::string_view content = target.content;
  const DocumentNode& old = *key.value;
  const bool is_yaml = target.format == ConfigFormat::yaml,
             has_lines = is_yaml && key.name != nullptr && !key.is_in_flow;
  if (has_lines && !literal.yaml_lines.empty()) {
    return TextEdit{{after_colon(content, key), line_end(content, old.range.end)},
                    reindent(literal.yaml_lines, "", spaces(column_of(content, key.begin())))};
  }
  auto text =
      inline_text(target, literal, key.is_in_flow, indentation_for(literal.text.value_or(""), content, key.begin()));
  if (!text) return std::nullopt;
  if (old.is_collection() && old.style == NodeStyle::block && old.alias_target == nullptr) {
    if (!has_lines) return std::nullopt;
    return TextEdit{{after_colon(content, key), line_end(content, old.range.end)}, " " + *text};
  }
  const TextRange range{old.range.begin - tag_before(target, old).size(), old.range.end};
  const char before = range.begin == 0 ? ' ' : content[range.begin - 1];
  if (target.format == ConfigFormat::properties && range.begin == key.name->range.end) text->insert(0, "=");
  if (range.size() == 0 && (is_yaml ? before != ' ' : target.format == ConfigFormat::env && before == ':'))
    text->insert(0, " ");
  if (target.format == ConfigFormat::env && content.substr(range.end).starts_with('#')) *text += ' ';
  return TextEdit{range, *std::move(text)};
}

std::optional<TextEdit> insert_key(const Document& target, const InsertionPoint& point, const Literal& literal) {
  if (point.parent != nullptr) {
    const DocumentNode& parent = *point.parent->value;
    const bool fits = parent.kind == (point.names.empty() ? NodeKind::list : NodeKind::map);
    if (parent.alias_target != nullptr || (!fits && parent.range.size() != 0)) return std::nullopt;
    if (parent.style == NodeStyle::flow) return insert_flow_entry(target, point, literal);
    if (point.parent->is_in_flow) return std::nullopt;
  }
  if (target.format == ConfigFormat::toml) return insert_toml_line(target, point, literal);
  if (!literal.text && literal.yaml_lines.empty()) return std::nullopt;
  return insert_yaml_lines(target, point, literal);
}

bool can_repeat_insertion(const InsertionPoint& point, const TextEdit& insertion) {
  // The first entry in brackets has no comma, and a comment that moves can be moved only once.
  return point.previous != nullptr && insertion.range.size() == 0;
}

std::optional<std::vector<TextEdit>> erase_keys(const Document& target, std::span<const KeyLocation* const> keys) {
  boost::unordered_flat_set<const KeyLocation*> erased;
  boost::unordered_flat_map<const KeyLocation*, std::size_t> erased_children;
  for (const KeyLocation* key : keys) {
    if (key->parent == nullptr) return std::nullopt;
    while (erased.insert(key).second && ++erased_children[key->parent] == key->parent->children().size() &&
           key->name != nullptr && key->parent->name != nullptr &&
           (key->is_in_flow || target.format == ConfigFormat::yaml))
      key = key->parent;
  }
  std::vector<TextEdit> edits;
  for (const KeyLocation* const first : erased) {
    const std::span<const KeyLocation> siblings = first->parent->children();
    bool is_covered = first != siblings.data() && erased.contains(first - 1);
    for (const KeyLocation* outer = first->parent; outer != nullptr && !is_covered; outer = outer->parent)
      is_covered = erased.contains(outer);
    if (is_covered) continue;
    const KeyLocation* last = first;
    while (last != &siblings.back() && erased.contains(last + 1))
      ++last;
    erase_adjacent_keys(target, {first, last + 1}, edits);
  }
  return edits;
}

TextEdit insert_lines_after(const Document& target, std::size_t pos, std::string lines, std::size_t depth) {
  const std::string_view before = target.content.substr(0, next_line_start(target.content, pos));
  std::string separator = before.empty() || before.ends_with('\n') ? "" : "\n";
  if (target.format == ConfigFormat::properties) {
    // A backslash at the end would join the new line to the last one.
    std::string_view last = before;
    if (last.ends_with('\n')) last.remove_suffix(last.ends_with("\r\n") ? 2 : 1);
    if ((last.size() - (last.find_last_not_of('\\') + 1)) % 2 == 1) separator += '\n';  // npos + 1 is 0
  }
  return {{before.size(), before.size()}, std::move(lines), std::move(separator), depth};
}

std::size_t line_start(std::string_view content, std::size_t pos) noexcept {
  // Unlike rfind(), this reads many bytes at a time, which counts in a document of one line.
  const void* const newline =
      content.empty() ? nullptr : ::memrchr(content.data(), '\n', std::min(pos, content.size()));
  return newline == nullptr ? 0 : static_cast<std::size_t>(static_cast<const char*>(newline) - content.data()) + 1;
}

std::size_t next_line_start(std::string_view content, std::size_t pos) noexcept {
  const std::size_t newline = content.find('\n', pos);
  return newline == std::string_view::npos ? content.size() : newline + 1;
}

}  // namespace cc
