#include "documents/keys/set_value.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <yaml-cpp/yaml.h>

#include "base/text/text.h"
#include "documents/formats/env.h"
#include "documents/formats/format.h"
#include "documents/formats/text_scan.h"
#include "documents/formats/toml.h"
#include "documents/formats/yaml_cpp_workarounds.h"
#include "documents/keys/copy_keys.h"
#include "documents/keys/errors.h"
#include "documents/keys/flat_keys.h"
#include "documents/keys/flat_tree.h"
#include "documents/keys/key_text.h"
#include "documents/keys/properties_text.h"

namespace cc {
namespace {

// --- properties ---

template <class Visit>  // called with (key, value, position)
void each_property_value(std::string_view content, const Visit& visit) {
  for (std::size_t at = 0; at < content.size();) {
    if (ends_property_line(content[at]) || content[at] == ' ' || content[at] == '\t' || content[at] == '\f') {
      ++at;
      continue;
    }
    const bool is_comment = content[at] == '#' || content[at] == '!';
    const std::size_t end =
        is_comment ? std::min(content.find_first_of("\r\n", at), content.size()) : end_of_property(content, at);
    const std::string_view line = content.substr(at, end - at);
    if (!is_comment) {
      const auto read = flat_properties(line);
      if (read.size() == 1 && read.front().size() == 1) {
        const std::size_t value = begin_of_property_value(line);
        visit(read.front().front().key, read.front().front().value, TextSpan{at + value, line.size() - value});
      }
    }
    at = end;
  }
}

// Of duplicate keys, the last value is used.
std::optional<TextSpan> find_in_properties(std::string_view content, std::string_view key) {
  std::optional<TextSpan> found;
  each_property_value(content, [&](std::string_view name, std::string_view, TextSpan value) {
    if (name == key) found = value;
  });
  return found;
}

// --- texts; JSON is read as YAML ---

std::optional<TextSpan> span_of_scalar(std::string_view content, const YAML::Node& node) {
  std::size_t at = static_cast<std::size_t>(std::max(node.Mark().pos, 0));
  while (at < content.size() && (content[at] == '&' || content[at] == '!'))
    at = std::min(content.find_first_not_of(' ', std::min(content.find(' ', at), content.size())), content.size());
  const std::string_view rest = content.substr(at);
  if (begins_quoted(content, at)) return TextSpan{at, end_of_quoted(content, at) - at};
  if (!rest.starts_with(scalar_text(node.Scalar()))) return std::nullopt;  // several lines
  return TextSpan{at, node.Scalar().size()};
}

// Calls `visit(text, place)` for each; `place()` returns its position, or nullopt if it has several lines.
template <class Visit>
void each_text(std::string_view content, const YAML::Node& node, const Visit& visit) {
  if (node.IsScalar()) {
    visit(scalar_text(node.Scalar()), [&] { return span_of_scalar(content, node); });
  } else if (node.IsSequence()) {
    for (const auto& item : node)
      each_text(content, item, visit);
  } else if (node.IsMap()) {
    for (const auto& item : node)
      each_text(content, item.second, visit);
  }
}

template <class Visit>
void each_text(const TomlOffsets& offsets, const toml::node& node, const Visit& visit) {
  if (const auto* const text = node.as_string()) {
    visit(text->get(), [&] {
      const std::size_t begin = offsets.of(node.source().begin);
      return std::optional(TextSpan{begin, offsets.of(node.source().end) - begin});
    });
  } else if (const toml::array* const array = node.as_array()) {
    for (const toml::node& item : *array)
      each_text(offsets, item, visit);
  } else if (const toml::table* const table = node.as_table()) {
    for (const auto& [name, value] : *table)
      each_text(offsets, value, visit);
  }
}

template <class Visit>
void each_text(Format format, std::string_view content, const Visit& visit) {
  if (format == Format::properties) {
    each_property_value(content, [&](std::string_view, std::string_view text, TextSpan at) {
      visit(text, [&] { return std::optional(at); });
    });
  } else if (format == Format::env) {
    for (const EnvVariable& each : env_variables(content))
      visit(each.value, [&] { return std::optional(TextSpan{each.value_begin, each.value_end - each.value_begin}); });
  } else if (format == Format::toml) {
    if (const toml::parse_result parsed = toml::parse(content)) each_text(TomlOffsets(content), parsed.table(), visit);
  } else {
    try {
      for (const YAML::Node& document : YAML::LoadAll(for_yaml_parser(content)))
        each_text(content, document, visit);
    } catch (const YAML::Exception&) {
      return;  // yaml-cpp rejects some valid JSON
    }
  }
}

std::string written_text(Format format, std::string_view text) {
  if (format == Format::properties) {
    const std::string line = properties_text({{.key = "k", .value = std::string(text)}});
    return line.substr(2, line.size() - 3);
  }
  if (format == Format::env) return env_notation(text);
  std::string quotes = boost::json::serialize(boost::json::string(text));
  // Parsers disagree about which characters end a line, or reject them.
  constexpr std::pair<std::string_view, std::string_view> kEscapes[] = {
      {"\x7f", "\\u007f"}, {"\u0085", "\\u0085"}, {"\u2028", "\\u2028"}, {"\u2029", "\\u2029"}, {"\ufeff", "\\ufeff"}};
  for (const auto& [character, escape] : kEscapes) {
    for (std::size_t at = 0; (at = quotes.find(character, at)) != std::string::npos;)
      quotes.replace(at, character.size(), escape);
  }
  return quotes;
}

// --- all formats ---

std::optional<TextSpan> find_value(Format format, std::string_view content, std::string_view key) {
  if (format == Format::properties) return find_in_properties(content, key);
  const std::vector<KeyText> keys = editor_of(format).outline(content);
  const auto found = std::ranges::find(keys.rbegin(), keys.rend(), key, &KeyText::key);
  if (found == keys.rend() || found->kind != KeyText::Kind::scalar) return std::nullopt;
  if (found->value) {
    const bool is_alias = content.substr(found->value->offset).starts_with('*');
    return is_alias || found->value->size == 0 ? std::nullopt : found->value;
  }
  // The outline has no span for a quoted string of several lines, since it cannot be moved. But it can be replaced.
  const std::size_t at = skip_properties(content, content.find_first_not_of(" \t\r\n", found->after_name));
  if (!begins_quoted(content, at)) return std::nullopt;
  return TextSpan{at, end_of_quoted(content, at) - at};
}

bool is_number(std::string_view text) {
  boost::system::error_code error;
  const boost::json::value value = boost::json::parse(text, error);
  return !error && value.is_number();
}

// A number must stay a number, and a boolean a boolean, in any notation, such as 0.50 or on.
bool keeps_kind(std::string_view old, std::string_view notation) {
  constexpr std::string_view kSwitches[] = {"true", "false"};
  const auto is_switch = [&](std::string_view text) {
    return std::ranges::find(kSwitches, text) != std::end(kSwitches);
  };
  return (is_number(old) && is_number(notation)) || (is_switch(old) && is_switch(notation));
}

std::string_view as_switch(std::string_view value) {
  for (const std::string_view yes : {"yes", "on", "true"})
    if (equal_ignoring_case(value, yes)) return "true";
  for (const std::string_view no : {"no", "off", "false"})
    if (equal_ignoring_case(value, no)) return "false";
  return value;
}

Result<std::vector<FlatKeys>> keys_of(Format format, std::string_view content) {
  TRYV(check_format(format, content));
  TRY(FlatDocuments documents, flatten(format, content));
  std::vector<FlatKeys> out;
  for (FlatDocument& document : documents)
    out.push_back(std::move(document.keys));
  return out;
}

std::string value_of(const std::vector<FlatKeys>& documents, std::string_view key) {
  for (const FlatKeys& document : documents) {
    const auto found = std::ranges::find(document, key, &FlatKey::key);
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

std::string with_property(std::string_view content, std::string_view key, std::string_view value) {
  std::string out(content);
  if (!out.empty() && !ends_property_line(out.back())) out += '\n';
  if (continues_last_line(content)) out += '\n';
  return out + properties_text({{.key = std::string(key), .value = std::string(value)}});
}

}  // namespace

std::vector<std::string> value_notations(Format format, std::string_view old, std::string_view value) {
  if (format == Format::env && old.starts_with('"')) return {quoted_env_value(value)};
  if (has_only_texts(format)) return {written_text(format, value)};
  const std::string quotes = boost::json::serialize(boost::json::string(value));
  if (format == Format::yaml && old.starts_with('\'')) {
    std::string single = "'";
    for (const char c : value)
      single += c == '\'' ? "''" : std::string(1, c);
    return {single + "'", quotes};
  }
  if (value.empty() || old.starts_with('"') || old.starts_with('\'')) return {quotes};
  return {std::string(old == "true" || old == "false" ? as_switch(value) : value), quotes};
}

Result<std::string> set_value(Format format, std::string_view content, std::string_view key, std::string_view value,
                              bool may_add) {
  if (content.starts_with(kByteOrderMark)) {
    TRY(const std::string changed, set_value(format, content.substr(kByteOrderMark.size()), key, value, may_add));
    return std::string(kByteOrderMark) + changed;
  }
  if (!has_flat_keys(format)) return fail(errors::FormatHasNoKeysToSet{.format = to_string(format)});
  TRY(std::vector<FlatKeys> wanted, keys_of(format, content));
  std::vector<FlatKey*> places;
  for (FlatKeys& document : wanted) {
    for (FlatKey& one : document)
      if (one.key == key) places.push_back(&one);
  }
  if (format == Format::env && (places.empty() ? may_add : places.front()->value != value))
    return set_key(format, content, 0, std::string(key), value);
  if (places.empty()) {
    if (may_add && format == Format::properties) return with_property(content, key, value);
    return fail(errors::KeyNotInDocument{.key = key});
  }
  const auto by_itself = [&] { return fail(errors::KeyNotChangeableAlone{.key = key}); };
  if (places.size() > 1) return by_itself();  // in several documents
  if (places.front()->value == value) return std::string(content);
  places.front()->value = value;

  const auto at = find_value(format, content, key);
  if (!at) return by_itself();
  const std::string_view old = content.substr(at->offset, at->size);
  for (const std::string& notation : value_notations(format, old, value)) {
    std::string changed(content);
    changed.replace(at->offset, at->size, notation);
    const auto is = keys_of(format, changed);
    if (!is) continue;
    if (keeps_kind(old, notation)) places.front()->value = value_of(*is, key);
    if (*is == wanted) return changed;
    places.front()->value = value;
  }
  return by_itself();
}

Result<std::string> change_texts(Format format, std::string_view content, const ChangedText& changed) {
  if (content.starts_with(kByteOrderMark)) {
    TRY(const std::string rest, change_texts(format, content.substr(kByteOrderMark.size()), changed));
    return std::string(kByteOrderMark) + rest;
  }
  std::map<std::size_t, std::pair<std::size_t, std::string>> changes;  // aliases repeat positions
  std::string several_lines;
  each_text(format, content, [&](std::string_view text, const auto& place) {
    auto now = changed(text);
    if (!now) return;
    if (const std::optional<TextSpan> at = place()) {
      changes[at->offset] = {at->size, written_text(format, *now)};
    } else if (several_lines.empty()) {
      several_lines = text.substr(0, text.find_first_of("\r\n"));
    }
  });
  if (!several_lines.empty()) {
    return fail(errors::TextOnSeparateLines{.start = several_lines});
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
