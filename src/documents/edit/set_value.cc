#include "documents/edit/set_value.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <yaml-cpp/yaml.h>

#include "base/text/text.h"
#include "documents/edit/copy_keys.h"
#include "documents/edit/key_editor.h"
#include "documents/formats/env.h"
#include "documents/formats/format.h"
#include "documents/formats/text_scan.h"
#include "documents/formats/toml.h"
#include "documents/formats/yaml_cpp_workarounds.h"
#include "documents/keys/errors.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/properties_text.h"
#include "documents/keys/tree_node.h"

namespace cc {
namespace {

// --- properties ---

template <class Visit>  // called with (key, value, position)
void for_each_property_value(std::string_view content, const Visit& visit) {
  for (std::size_t at = 0; at < content.size();) {
    if (is_property_line_end(content[at]) || content[at] == ' ' || content[at] == '\t' || content[at] == '\f') {
      ++at;
      continue;
    }
    const bool is_comment = content[at] == '#' || content[at] == '!';
    const std::size_t end =
        is_comment ? std::min(content.find_first_of("\r\n", at), content.size()) : find_property_end(content, at);
    const std::string_view line = content.substr(at, end - at);
    if (!is_comment) {
      const auto read = parse_properties(line);
      if (read.size() == 1 && read.front().size() == 1) {
        const std::size_t value = find_property_value_start(line);
        visit(read.front().front().key, read.front().front().value, TextSpan{at + value, line.size() - value});
      }
    }
    at = end;
  }
}

// Of duplicate keys, the last value is used.
std::optional<TextSpan> find_in_properties(std::string_view content, std::string_view key) {
  std::optional<TextSpan> found;
  for_each_property_value(content, [&](std::string_view name, std::string_view, TextSpan value) {
    if (name == key) found = value;
  });
  return found;
}

// --- texts; JSON is read as YAML ---

std::optional<TextSpan> scalar_span(std::string_view content, const YAML::Node& node) {
  std::size_t at = static_cast<std::size_t>(std::max(node.Mark().pos, 0));
  while (at < content.size() && (content[at] == '&' || content[at] == '!'))
    at = std::min(content.find_first_not_of(' ', std::min(content.find(' ', at), content.size())), content.size());
  const std::string_view rest = content.substr(at);
  if (is_quote_at(content, at)) return TextSpan{at, skip_quoted(content, at) - at};
  if (!rest.starts_with(postprocess_yaml_scalar(node.Scalar()))) return std::nullopt;  // several lines
  return TextSpan{at, node.Scalar().size()};
}

// Calls `visit(text, get_span)` for each string; `get_span()` returns its position, or nullopt if it has several lines.
template <class Visit>
void for_each_string(std::string_view content, const YAML::Node& node, const Visit& visit) {
  if (node.IsScalar()) {
    visit(postprocess_yaml_scalar(node.Scalar()), [&] { return scalar_span(content, node); });
  } else if (node.IsSequence()) {
    for (const auto& item : node)
      for_each_string(content, item, visit);
  } else if (node.IsMap()) {
    for (const auto& item : node)
      for_each_string(content, item.second, visit);
  }
}

template <class Visit>
void for_each_string(const TomlOffsetIndex& offsets, const toml::node& node, const Visit& visit) {
  if (const auto* const text = node.as_string()) {
    visit(text->get(), [&] {
      const std::size_t begin = offsets.to_offset(node.source().begin);
      return std::optional(TextSpan{begin, offsets.to_offset(node.source().end) - begin});
    });
  } else if (const toml::array* const array = node.as_array()) {
    for (const toml::node& item : *array)
      for_each_string(offsets, item, visit);
  } else if (const toml::table* const table = node.as_table()) {
    for (const auto& [name, value] : *table)
      for_each_string(offsets, value, visit);
  }
}

template <class Visit>
void for_each_string(ConfigFormat format, std::string_view content, const Visit& visit) {
  if (format == ConfigFormat::properties) {
    for_each_property_value(content, [&](std::string_view, std::string_view text, TextSpan at) {
      visit(text, [&] { return std::optional(at); });
    });
  } else if (format == ConfigFormat::env) {
    for (const EnvVariable& variable : parse_env_variables(content))
      visit(variable.value,
            [&] { return std::optional(TextSpan{variable.value_begin, variable.value_end - variable.value_begin}); });
  } else if (format == ConfigFormat::toml) {
    if (const toml::parse_result parsed = toml::parse(content))
      for_each_string(TomlOffsetIndex(content), parsed.table(), visit);
  } else {
    try {
      for (const YAML::Node& document : YAML::LoadAll(preprocess_yaml(content)))
        for_each_string(content, document, visit);
    } catch (const YAML::Exception&) {
      return;  // yaml-cpp rejects some valid JSON
    }
  }
}

std::string format_string_literal(ConfigFormat format, std::string_view text) {
  if (format == ConfigFormat::properties) {
    const std::string line = format_properties({{.key = "k", .value = std::string(text)}});
    return line.substr(2, line.size() - 3);
  }
  if (format == ConfigFormat::env) return format_env_value(text);
  std::string quoted = boost::json::serialize(boost::json::string(text));
  // Parsers disagree about which characters end a line, or reject them.
  constexpr std::pair<std::string_view, std::string_view> kEscapes[] = {
      {"\x7f", "\\u007f"}, {"\u0085", "\\u0085"}, {"\u2028", "\\u2028"}, {"\u2029", "\\u2029"}, {"\ufeff", "\\ufeff"}};
  for (const auto& [character, escape] : kEscapes) {
    for (std::size_t at = 0; (at = quoted.find(character, at)) != std::string::npos;)
      quoted.replace(at, character.size(), escape);
  }
  return quoted;
}

// --- all formats ---

std::optional<TextSpan> find_value(ConfigFormat format, std::string_view content, std::string_view key) {
  if (format == ConfigFormat::properties) return find_in_properties(content, key);
  const std::vector<KeyLocation> keys = get_key_editor(format).locate_keys(content);
  const auto found = std::ranges::find(keys.rbegin(), keys.rend(), key, &KeyLocation::key);
  if (found == keys.rend() || found->kind != KeyLocation::Kind::scalar) return std::nullopt;
  if (found->value_span) {
    const bool is_alias = content.substr(found->value_span->offset).starts_with('*');
    return is_alias || found->value_span->size == 0 ? std::nullopt : found->value_span;
  }
  // KeyLocation has no span for a quoted string of several lines, since it cannot be moved. But it can be replaced.
  const std::size_t at = skip_anchor_and_tag(content, content.find_first_not_of(" \t\r\n", found->name_end));
  if (!is_quote_at(content, at)) return std::nullopt;
  return TextSpan{at, skip_quoted(content, at) - at};
}

bool is_number(std::string_view text) {
  boost::system::error_code error;
  const boost::json::value value = boost::json::parse(text, error);
  return !error && value.is_number();
}

// A number must stay a number, and a boolean a boolean, in any notation, such as 0.50 or on.
bool preserves_type(std::string_view old_literal, std::string_view literal) {
  constexpr std::string_view kBooleans[] = {"true", "false"};
  const auto is_boolean = [&](std::string_view text) {
    return std::ranges::find(kBooleans, text) != std::end(kBooleans);
  };
  return (is_number(old_literal) && is_number(literal)) || (is_boolean(old_literal) && is_boolean(literal));
}

std::string_view normalize_boolean(std::string_view value) {
  for (const std::string_view yes : {"yes", "on", "true"})
    if (equals_ignore_case(value, yes)) return "true";
  for (const std::string_view no : {"no", "off", "false"})
    if (equals_ignore_case(value, no)) return "false";
  return value;
}

Result<std::vector<FlatKeyValues>> parse_document_keys(ConfigFormat format, std::string_view content) {
  TRYV(validate_syntax(format, content));
  TRY(FlatDocuments documents, flatten_config(format, content));
  std::vector<FlatKeyValues> out;
  for (FlatDocument& document : documents)
    out.push_back(std::move(document.keys));
  return out;
}

std::string lookup_value(const std::vector<FlatKeyValues>& documents, std::string_view key) {
  for (const FlatKeyValues& document : documents) {
    const auto found = std::ranges::find(document, key, &FlatKeyValue::key);
    if (found != document.end()) return found->value;
  }
  return "";
}

// Whether a backslash at the end joins the next line to the last one.
bool continues_last_line(std::string_view content) {
  if (content.ends_with('\n')) content.remove_suffix(1);
  if (content.ends_with('\r')) content.remove_suffix(1);
  return (content.size() - (content.find_last_not_of('\\') + 1)) % 2 == 1;  // npos + 1 is 0
}

std::string append_property(std::string_view content, std::string_view key, std::string_view value) {
  std::string out(content);
  if (!out.empty() && !is_property_line_end(out.back())) out += '\n';
  if (continues_last_line(content)) out += '\n';
  return out + format_properties({{.key = std::string(key), .value = std::string(value)}});
}

}  // namespace

std::vector<std::string> make_literal_candidates(ConfigFormat format, std::string_view old_literal,
                                                 std::string_view value) {
  if (format == ConfigFormat::env && old_literal.starts_with('"')) return {quote_env_value(value)};
  if (is_key_value_format(format)) return {format_string_literal(format, value)};
  const std::string quoted = boost::json::serialize(boost::json::string(value));
  if (format == ConfigFormat::yaml && old_literal.starts_with('\'')) {
    std::string single = "'";
    for (const char c : value)
      single += c == '\'' ? "''" : std::string(1, c);
    return {single + "'", quoted};
  }
  if (value.empty() || old_literal.starts_with('"') || old_literal.starts_with('\'')) return {quoted};
  return {std::string(old_literal == "true" || old_literal == "false" ? normalize_boolean(value) : value), quoted};
}

Result<std::string> set_config_value(ConfigFormat format, std::string_view content, std::string_view key,
                                     std::string_view value, bool add_if_missing) {
  if (content.starts_with(kByteOrderMark)) {
    TRY(const std::string changed,
        set_config_value(format, content.substr(kByteOrderMark.size()), key, value, add_if_missing));
    return std::string(kByteOrderMark) + changed;
  }
  if (!can_flatten(format)) return fail(errors::FormatHasNoKeysToSet{.format = to_string(format)});
  TRY(std::vector<FlatKeyValues> expected, parse_document_keys(format, content));
  std::vector<FlatKeyValue*> matches;
  for (FlatKeyValues& document : expected) {
    for (FlatKeyValue& entry : document)
      if (entry.key == key) matches.push_back(&entry);
  }
  if (format == ConfigFormat::env && (matches.empty() ? add_if_missing : matches.front()->value != value))
    return set_document_value(format, content, 0, std::string(key), value);
  if (matches.empty()) {
    if (add_if_missing && format == ConfigFormat::properties) return append_property(content, key, value);
    return fail(errors::KeyNotInDocument{.key = key});
  }
  const auto not_changeable_error = [&] { return fail(errors::KeyNotChangeableAlone{.key = key}); };
  if (matches.size() > 1) return not_changeable_error();  // in several documents
  if (matches.front()->value == value) return std::string(content);
  matches.front()->value = value;

  const auto at = find_value(format, content, key);
  if (!at) return not_changeable_error();
  const std::string_view old_literal = content.substr(at->offset, at->size);
  for (const std::string& literal : make_literal_candidates(format, old_literal, value)) {
    std::string changed(content);
    changed.replace(at->offset, at->size, literal);
    const auto actual = parse_document_keys(format, changed);
    if (!actual) continue;
    if (preserves_type(old_literal, literal)) matches.front()->value = lookup_value(*actual, key);
    if (*actual == expected) return changed;
    matches.front()->value = value;
  }
  return not_changeable_error();
}

Result<std::string> transform_string_values(ConfigFormat format, std::string_view content,
                                            const StringTransform& transform) {
  if (content.starts_with(kByteOrderMark)) {
    TRY(const std::string rest, transform_string_values(format, content.substr(kByteOrderMark.size()), transform));
    return std::string(kByteOrderMark) + rest;
  }
  std::map<std::size_t, std::pair<std::size_t, std::string>> changes;  // aliases repeat positions
  std::string multiline_start;
  for_each_string(format, content, [&](std::string_view text, const auto& get_span) {
    auto replacement = transform(text);
    if (!replacement) return;
    if (const std::optional<TextSpan> at = get_span()) {
      changes[at->offset] = {at->size, format_string_literal(format, *replacement)};
    } else if (multiline_start.empty()) {
      multiline_start = text.substr(0, text.find_first_of("\r\n"));
    }
  });
  if (!multiline_start.empty()) {
    return fail(errors::TextOnSeparateLines{.start = multiline_start});
  }
  std::string out;
  std::size_t from = 0;
  for (const auto& [offset, change] : changes) {
    out.append(content.substr(from, offset - from)).append(change.second);
    from = offset + change.first;
  }
  return out.append(content.substr(from));
}

}  // namespace cc
