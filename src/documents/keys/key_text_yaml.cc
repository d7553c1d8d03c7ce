// Keys in the text of YAML. A key of a map without braces has its own lines. They are copied unchanged, with comments,
// anchors and strings of several lines.
#include <algorithm>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "documents/formats/text_scan.h"
#include "documents/formats/yaml_visitor.h"
#include "documents/keys/flat_tree.h"
#include "documents/keys/key_text.h"

namespace cc {
namespace {

constexpr std::string_view kBlanksOfYaml = " \t\r\n";

// The position after anchor and tag.
std::size_t behind_properties(std::string_view content, std::size_t at) {
  while (at < content.size() && (content[at] == '&' || content[at] == '!')) {
    at = std::min(content.find_first_of(kBlanksOfYaml, at), content.size());
    at = std::min(content.find_first_not_of(" \t", at), content.size());
  }
  return at;
}

std::size_t behind_colon(std::string_view content, std::size_t at) {
  at = behind_properties(content, at);
  if (begins_quoted(content, at)) {
    at = std::min(content.find_first_not_of(kBlanksOfYaml, end_of_quoted(content, at)), content.size());
    if (content.substr(at).starts_with(':')) return at + 1;
  }
  for (at = content.find(':', at); at != std::string_view::npos; at = content.find(':', at + 1)) {
    if (at + 1 == content.size() || std::string_view(" \t\r\n,]}").contains(content[at + 1])) return at + 1;
  }
  return content.size();
}

// The end of a list or a map in brackets.
std::size_t end_of_brackets(std::string_view content, std::size_t at) {
  std::size_t depth = 0;
  char before = ',';  // the last non-blank character: a quotation mark begins a string only after some of them
  for (; at < content.size(); ++at) {
    const char c = content[at];
    if ((c == '"' || c == '\'') && std::string_view("[{,:").contains(before)) {
      at = end_of_quoted(content, at) - 1;
    } else if (c == '#' && kBlanksOfYaml.contains(content[at - 1])) {
      at = end_of_line(content, at) - 1;
      continue;
    } else if (c == '[' || c == '{') {
      ++depth;
    } else if ((c == ']' || c == '}') && --depth == 0) {
      return at + 1;
    }
    if (!kBlanksOfYaml.contains(c)) before = c;
  }
  return content.size();
}

class YamlKeyTexts : public YamlVisitor {
 public:
  explicit YamlKeyTexts(std::string_view content) : content_(content) {}
  std::vector<KeyText> keys;

  void document(std::size_t) override { open_.clear(); }
  void anchor(std::string_view, std::size_t) override {}
  void node(const YamlNode& node) override {
    const bool is_collection = node.kind == YamlNode::Kind::list || node.kind == YamlNode::Kind::map;
    if (inside_key_ > 0) {
      inside_key_ += is_collection ? 1 : 0;
    } else if (open_.empty()) {
      if (node.kind == YamlNode::Kind::null) return;  // flatten() omits such a document
      ++documents_;
      if (is_collection) open(node, KeyText::kNone, node.kind == YamlNode::Kind::map ? "" : "document");
    } else if (node.is_key) {
      if (is_collection) inside_key_ = 1;
      add(node, key_of_member(open_.back().path, name_of(node)), false);
      open_.back().member = keys.size() - 1;
    } else {
      Open& around = open_.back();
      if (!around.is_map) {
        add(node, around.path + "[" + std::to_string(around.items++) + "]", true);
        around.member = keys.size() - 1;
      }
      KeyText& key = keys[around.member];
      key.value = value_of(node, key);
      if (key.value && key.value->offset > node.offset) {
        const std::string_view properties = content_.substr(node.offset, key.value->offset - node.offset);
        const std::string_view last = properties.substr(trim(properties).find_last_of(" \t") + 1);
        if (last.starts_with('!')) key.tag = last;
      }
      if (is_collection) {
        key.kind = node.kind == YamlNode::Kind::map ? KeyText::Kind::map : KeyText::Kind::list;
        open(node, around.member, key.key);
      }
    }
  }
  void end() override {
    if (inside_key_ > 0) {
      --inside_key_;
    } else if (!open_.empty()) {
      open_.pop_back();
    }
  }

 private:
  struct Open {
    bool is_map, in_brackets;
    std::size_t owner;
    std::string path;
    std::size_t member = KeyText::kNone, items = 0;
  };

  void open(const YamlNode& node, std::size_t owner, std::string path) {
    open_.push_back({.is_map = node.kind == YamlNode::Kind::map,
                     .in_brackets = node.is_in_flow,
                     .owner = owner,
                     .path = std::move(path)});
  }

  void add(const YamlNode& node, std::string key, bool is_item) {
    keys.push_back({.document = documents_ - 1,
                    .key = std::move(key),
                    .parent = open_.back().owner,
                    .is_item = is_item,
                    .in_brackets = open_.back().in_brackets,
                    .begin = node.offset,
                    .after_name = is_item ? node.offset : behind_colon(content_, node.offset)});
  }

  // The name that flatten() returns.
  static std::string name_of(const YamlNode& node) {
    if (node.kind == YamlNode::Kind::null) return "[null]";
    if (node.kind == YamlNode::Kind::quoted || !node.tag.empty()) return std::string(node.text);
    if (node.kind != YamlNode::Kind::plain) return "[]";
    const TreePtr plain = plain_node(node.text);
    return plain->kind == TreeKind::text ? std::string(node.text) : "[" + plain->text + "]";
  }

  std::optional<TextSpan> value_of(const YamlNode& node, const KeyText& key) const {
    const std::size_t at = behind_properties(content_, node.offset);
    const std::string_view rest = content_.substr(std::min(at, content_.size()));
    const auto on_one_line = [&](std::size_t end) -> std::optional<TextSpan> {
      if (content_.substr(at, end - at).contains('\n')) return std::nullopt;
      return TextSpan{at, end - at};
    };
    switch (node.kind) {
      case YamlNode::Kind::quoted:
        if (!begins_quoted(content_, at)) return std::nullopt;  // a block scalar
        return on_one_line(end_of_quoted(content_, at));
      case YamlNode::Kind::plain:
        if (node.text.empty() || !rest.starts_with(node.text)) return std::nullopt;  // several lines
        return TextSpan{at, node.text.size()};
      case YamlNode::Kind::alias:
        return on_one_line(std::min(content_.find_first_of(" \t\r\n,]}", at), content_.size()));
      case YamlNode::Kind::list:
      case YamlNode::Kind::map:
        if (!rest.starts_with('[') && !rest.starts_with('{')) return std::nullopt;
        return TextSpan{at, end_of_brackets(content_, at) - at};
      case YamlNode::Kind::null:
        break;
    }
    const bool is_left_out = at < key.after_name || content_.substr(key.after_name, at - key.after_name).contains('\n');
    for (const std::string_view null : {"~", "null", "Null", "NULL"})
      if (!is_left_out && rest.starts_with(null)) return TextSpan{at, null.size()};
    return key.is_item ? std::nullopt : std::optional(TextSpan{key.after_name, 0});
  }

  std::string_view content_;
  std::vector<Open> open_;
  std::size_t documents_ = 0;   // number of documents so far
  std::size_t inside_key_ = 0;  // number of open lists and maps inside a key
};

std::size_t column_of(std::string_view content, const KeyText& key) {
  return key.begin - begin_of_line(content, key.begin);
}

// The end of the lines of a key in a map without braces. Comments after them belong to the next key, unless they have
// a deeper indentation.
std::size_t end_of_lines(std::string_view content, const KeyText& key) {
  const std::size_t column = column_of(content, key);
  std::size_t end = end_of_line(content, std::max(key.begin, key.after_name - 1));
  for (std::size_t at = end; at < content.size();) {
    const std::size_t next = end_of_line(content, at);
    const std::string_view line = content.substr(at, next - at);
    at = next;
    if (trim(line).empty()) continue;
    const std::size_t indentation = line.find_first_not_of(' ');
    const std::string_view text = trim(line);
    const bool is_item =
        key.kind == KeyText::Kind::list && indentation == column && (text == "-" || text.starts_with("- "));
    if (indentation > column || is_item) {
      end = next;
    } else if (!text.starts_with('#')) {
      break;
    }
  }
  return end;
}

std::string_view without_line_end(std::string_view text) {
  while (text.ends_with('\n') || text.ends_with('\r'))
    text.remove_suffix(1);
  return text;
}

// The text after the colon, adapted for a key at this column.
std::optional<std::string> value_lines(const OutlinedText& text, const KeyText& key, std::size_t column) {
  if (key.in_brackets) {
    if (!key.value) return std::nullopt;
    return " " + key.tag + std::string(text.raw(*key.value));
  }
  const std::string_view lines =
      std::string_view(text.content).substr(key.after_name, end_of_lines(text.content, key) - key.after_name);
  return shift_lines(without_line_end(lines),
                     static_cast<std::ptrdiff_t>(column) - static_cast<std::ptrdiff_t>(column_of(text.content, key)));
}

std::string name_with_colon(const OutlinedText& text, const KeyText& key) {
  return text.content.substr(key.begin, key.after_name - key.begin);
}

// The value in a notation that is also valid in brackets. requires: key.value
std::string value_in_brackets(const OutlinedText& text, const KeyText& key) {
  std::string value(text.raw(*key.value));
  const bool is_quoted = value.starts_with('"') || value.starts_with('\'');
  if (key.kind != KeyText::Kind::scalar || is_quoted || value.find_first_of(",[]{}") == std::string::npos) return value;
  return boost::json::serialize(boost::json::string(value));
}

// Adds `, name: value` after the neighbour, inside the missing maps.
std::optional<TextEdit> add_in_brackets(const OutlinedText& into, const PlaceForKey& place, const OutlinedText& from,
                                        const KeyText& with) {
  const KeyText& neighbour = into.keys[place.after];
  if (!neighbour.value || !with.value) return std::nullopt;
  std::string text = ", ";
  for (const KeyText* map : place.missing)
    text += name_with_colon(from, *map) + " {";
  text += name_with_colon(from, with) + " " + with.tag + value_in_brackets(from, with) +
          std::string(place.missing.size(), '}');
  return TextEdit{neighbour.value->offset + neighbour.value->size, 0, std::move(text)};
}

class YamlKeyEditor final : public KeyEditor {
 public:
  std::vector<KeyText> outline(std::string_view content) const override {
    YamlKeyTexts found(content);
    if (!visit_yaml(content, found)) return {};
    return std::move(found.keys);
  }

  std::optional<TextEdit> replace(const OutlinedText& into, const KeyText& old, const OutlinedText& from,
                                  const KeyText& with) const override {
    if (old.value && with.value) {
      std::string value =
          with.tag + (old.in_brackets ? value_in_brackets(from, with) : std::string(from.raw(*with.value)));
      if (old.value->size == 0 && !value.empty()) value.insert(0, 1, ' ');
      return TextEdit{old.value->offset - old.tag.size(), old.tag.size() + old.value->size, std::move(value)};
    }
    if (old.in_brackets) return std::nullopt;
    auto lines = value_lines(from, with, column_of(into.content, old));
    if (!lines) return std::nullopt;
    const std::string_view now =
        std::string_view(into.content).substr(old.after_name, end_of_lines(into.content, old) - old.after_name);
    return TextEdit{old.after_name, without_line_end(now).size(), *std::move(lines)};
  }

  std::optional<TextEdit> add(const OutlinedText& into, std::size_t document, std::string_view key,
                              const OutlinedText& from, const KeyText& with) const override {
    const auto place = place_for_key(into, document, key, from, with);
    if (!place) return std::nullopt;
    const bool is_empty = place->after == KeyText::kNone;
    if (is_empty && !into.keys.empty()) return std::nullopt;
    if (!is_empty && into.keys[place->after].in_brackets) return add_in_brackets(into, *place, from, with);
    std::size_t column = is_empty ? 0 : column_of(into.content, into.keys[place->siblings.front()]);
    const std::size_t at = is_empty ? into.content.size() : end_of_lines(into.content, into.keys[place->after]);
    std::string text = at > 0 && into.content[at - 1] != '\n' ? "\n" : "";
    for (const KeyText* map : place->missing) {
      text.append(column, ' ').append(name_with_colon(from, *map)).append("\n");
      column += 2;
    }
    const auto lines = value_lines(from, with, column);
    if (!lines) return std::nullopt;
    text.append(column, ' ').append(name_with_colon(from, with)).append(*lines).append("\n");
    return TextEdit{at, 0, std::move(text)};
  }

  std::optional<TextEdit> remove(const OutlinedText& into, const KeyText& old) const override {
    const KeyText& all = outermost_with_only(into, old);
    if (all.in_brackets) return remove_in_brackets(into, all);
    const std::size_t begin = begin_of_line(into.content, all.begin);
    const bool has_line = trim(std::string_view(into.content).substr(begin, all.begin - begin)).empty();
    if (!has_line) return std::nullopt;
    return TextEdit{begin, end_of_lines(into.content, all) - begin, ""};
  }
};

}  // namespace

const KeyEditor& yaml_key_editor() {
  static const YamlKeyEditor kEditor;
  return kEditor;
}

}  // namespace cc
