// Keys in the text of YAML. A key of a map without braces has its own lines. They are copied unchanged, with comments,
// anchors and strings of several lines.
#include <algorithm>
#include <utility>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "documents/edit/key_editor.h"
#include "documents/formats/text_scan.h"
#include "documents/formats/yaml_visitor.h"
#include "documents/keys/tree_node.h"

namespace cc {
namespace {

constexpr std::string_view kYamlWhitespace = " \t\r\n";

// The position after anchor and tag.
std::size_t skip_inline_anchor_and_tag(std::string_view content, std::size_t pos) {
  while (pos < content.size() && (content[pos] == '&' || content[pos] == '!')) {
    pos = std::min(content.find_first_of(kYamlWhitespace, pos), content.size());
    pos = std::min(content.find_first_not_of(" \t", pos), content.size());
  }
  return pos;
}

std::size_t skip_past_colon(std::string_view content, std::size_t pos) {
  pos = skip_inline_anchor_and_tag(content, pos);
  if (is_quote_at(content, pos)) {
    pos = std::min(content.find_first_not_of(kYamlWhitespace, skip_quoted(content, pos)), content.size());
    if (content.substr(pos).starts_with(':')) return pos + 1;
  }
  for (pos = content.find(':', pos); pos != std::string_view::npos; pos = content.find(':', pos + 1)) {
    if (pos + 1 == content.size() || std::string_view(" \t\r\n,]}").contains(content[pos + 1])) return pos + 1;
  }
  return content.size();
}

// The end of a list or a map in brackets.
std::size_t skip_flow_collection(std::string_view content, std::size_t pos) {
  std::size_t depth = 0;
  char before = ',';  // the last non-blank character: a quotation mark begins a string only after some of them
  for (; pos < content.size(); ++pos) {
    const char c = content[pos];
    if ((c == '"' || c == '\'') && std::string_view("[{,:").contains(before)) {
      pos = skip_quoted(content, pos) - 1;
    } else if (c == '#' && kYamlWhitespace.contains(content[pos - 1])) {
      pos = next_line_start(content, pos) - 1;
      continue;
    } else if (c == '[' || c == '{') {
      ++depth;
    } else if ((c == ']' || c == '}') && --depth == 0) {
      return pos + 1;
    }
    if (!kYamlWhitespace.contains(c)) before = c;
  }
  return content.size();
}

class YamlKeyLocator : public YamlVisitor {
 public:
  explicit YamlKeyLocator(std::string_view content) : content_(content) {}
  std::vector<KeyLocation> keys;

  void on_document(std::size_t) override { open_.clear(); }
  void on_anchor(std::string_view, std::size_t) override {}
  void on_node(const YamlNode& node) override {
    const bool is_collection = node.kind == YamlNode::Kind::list || node.kind == YamlNode::Kind::map;
    if (inside_key_ > 0) {
      inside_key_ += is_collection ? 1 : 0;
    } else if (open_.empty()) {
      if (node.kind == YamlNode::Kind::null) return;  // flatten_config() omits such a document
      ++documents_;
      if (is_collection) open(node, KeyLocation::kNoIndex, node.kind == YamlNode::Kind::map ? "" : "document");
    } else if (node.is_key) {
      if (is_collection) inside_key_ = 1;
      add(node, join_key_path(open_.back().path, key_name(node)), false);
      open_.back().member = keys.size() - 1;
    } else {
      OpenCollection& parent = open_.back();
      if (!parent.is_map) {
        add(node, parent.path + "[" + std::to_string(parent.items++) + "]", true);
        parent.member = keys.size() - 1;
      }
      KeyLocation& key = keys[parent.member];
      key.value_span = value_span(node, key);
      if (key.value_span && key.value_span->offset > node.offset) {
        const std::string_view properties = content_.substr(node.offset, key.value_span->offset - node.offset);
        const std::string_view last = properties.substr(trim(properties).find_last_of(" \t") + 1);
        if (last.starts_with('!')) key.tag = last;
      }
      if (is_collection) {
        key.kind = node.kind == YamlNode::Kind::map ? KeyLocation::Kind::map : KeyLocation::Kind::list;
        open(node, parent.member, key.key);
      }
    }
  }
  void on_collection_end() override {
    if (inside_key_ > 0) {
      --inside_key_;
    } else if (!open_.empty()) {
      open_.pop_back();
    }
  }

 private:
  struct OpenCollection {
    bool is_map, in_brackets;
    std::size_t owner;
    std::string path;
    std::size_t member = KeyLocation::kNoIndex, items = 0;
  };

  void open(const YamlNode& node, std::size_t owner, std::string path) {
    open_.push_back({.is_map = node.kind == YamlNode::Kind::map,
                     .in_brackets = node.is_in_flow,
                     .owner = owner,
                     .path = std::move(path)});
  }

  void add(const YamlNode& node, std::string key, bool is_item) {
    keys.push_back({.document_index = documents_ - 1,
                    .key = std::move(key),
                    .parent_index = open_.back().owner,
                    .is_list_item = is_item,
                    .in_flow_collection = open_.back().in_brackets,
                    .name_begin = node.offset,
                    .name_end = is_item ? node.offset : skip_past_colon(content_, node.offset)});
  }

  // The name that flatten_config() returns.
  static std::string key_name(const YamlNode& node) {
    if (node.kind == YamlNode::Kind::null) return "[null]";
    if (node.kind == YamlNode::Kind::quoted || !node.tag.empty()) return std::string(node.text);
    if (node.kind != YamlNode::Kind::plain) return "[]";
    const TreeNodePtr plain = resolve_plain_scalar(node.text);
    return plain->kind == TreeNodeKind::string ? std::string(node.text) : "[" + plain->text + "]";
  }

  std::optional<TextSpan> value_span(const YamlNode& node, const KeyLocation& key) const {
    const std::size_t pos = skip_inline_anchor_and_tag(content_, node.offset);
    const std::string_view rest = content_.substr(std::min(pos, content_.size()));
    const auto on_one_line = [&](std::size_t end) -> std::optional<TextSpan> {
      if (content_.substr(pos, end - pos).contains('\n')) return std::nullopt;
      return TextSpan{pos, end - pos};
    };
    switch (node.kind) {
      case YamlNode::Kind::quoted:
        if (!is_quote_at(content_, pos)) return std::nullopt;  // a block scalar
        return on_one_line(skip_quoted(content_, pos));
      case YamlNode::Kind::plain:
        if (node.text.empty() || !rest.starts_with(node.text)) return std::nullopt;  // several lines
        return TextSpan{pos, node.text.size()};
      case YamlNode::Kind::alias:
        return on_one_line(std::min(content_.find_first_of(" \t\r\n,]}", pos), content_.size()));
      case YamlNode::Kind::list:
      case YamlNode::Kind::map:
        if (!rest.starts_with('[') && !rest.starts_with('{')) return std::nullopt;
        return TextSpan{pos, skip_flow_collection(content_, pos) - pos};
      case YamlNode::Kind::null:
        break;
    }
    const bool is_omitted = pos < key.name_end || content_.substr(key.name_end, pos - key.name_end).contains('\n');
    for (const std::string_view null : {"~", "null", "Null", "NULL"})
      if (!is_omitted && rest.starts_with(null)) return TextSpan{pos, null.size()};
    return key.is_list_item ? std::nullopt : std::optional(TextSpan{key.name_end, 0});
  }

  std::string_view content_;
  std::vector<OpenCollection> open_;
  std::size_t documents_ = 0;   // number of documents so far
  std::size_t inside_key_ = 0;  // number of open lists and maps inside a key
};

std::size_t key_column(std::string_view content, const KeyLocation& key) {
  return key.name_begin - line_start(content, key.name_begin);
}

// The end of the lines of a key in a map without braces. Comments after them belong to the next key, unless they have
// a deeper indentation.
std::size_t find_block_end(std::string_view content, const KeyLocation& key) {
  const std::size_t column = key_column(content, key);
  std::size_t end = next_line_start(content, std::max(key.name_begin, key.name_end - 1));
  for (std::size_t pos = end; pos < content.size();) {
    const std::size_t next = next_line_start(content, pos);
    const std::string_view line = content.substr(pos, next - pos);
    pos = next;
    if (trim(line).empty()) continue;
    const std::size_t indentation = line.find_first_not_of(' ');
    const std::string_view text = trim(line);
    const bool is_item =
        key.kind == KeyLocation::Kind::list && indentation == column && (text == "-" || text.starts_with("- "));
    if (indentation > column || is_item) {
      end = next;
    } else if (!text.starts_with('#')) {
      break;
    }
  }
  return end;
}

std::string_view strip_line_ending(std::string_view text) {
  while (text.ends_with('\n') || text.ends_with('\r'))
    text.remove_suffix(1);
  return text;
}

// The text after the colon, adapted for a key at this column.
std::optional<std::string> value_lines(const IndexedDocument& text, const KeyLocation& key, std::size_t column) {
  if (key.in_flow_collection) {
    if (!key.value_span) return std::nullopt;
    return " " + key.tag + std::string(text.slice(*key.value_span));
  }
  const std::string_view lines =
      std::string_view(text.content).substr(key.name_end, find_block_end(text.content, key) - key.name_end);
  return shift_indentation(strip_line_ending(lines), static_cast<std::ptrdiff_t>(column) -
                                                         static_cast<std::ptrdiff_t>(key_column(text.content, key)));
}

std::string name_with_colon(const IndexedDocument& text, const KeyLocation& key) {
  return text.content.substr(key.name_begin, key.name_end - key.name_begin);
}

// The value in a notation that is also valid in brackets.
// requires: key.value_span
std::string format_flow_value(const IndexedDocument& text, const KeyLocation& key) {
  std::string value(text.slice(*key.value_span));
  const bool is_quoted = value.starts_with('"') || value.starts_with('\'');
  if (key.kind != KeyLocation::Kind::scalar || is_quoted || value.find_first_of(",[]{}") == std::string::npos)
    return value;
  return boost::json::serialize(boost::json::string(value));
}

// Adds `, name: value` after the neighbour, inside the missing maps.
std::optional<TextEdit> add_flow_entry(const IndexedDocument& target, const InsertionPoint& point,
                                       const IndexedDocument& source, const KeyLocation& source_key) {
  const KeyLocation& neighbor = target.keys[point.previous_sibling_index];
  if (!neighbor.value_span || !source_key.value_span) return std::nullopt;
  std::string text = ", ";
  for (const KeyLocation* map : point.missing_parents)
    text += name_with_colon(source, *map) + " {";
  text += name_with_colon(source, source_key) + " " + source_key.tag + format_flow_value(source, source_key) +
          std::string(point.missing_parents.size(), '}');
  return TextEdit{neighbor.value_span->offset + neighbor.value_span->size, 0, std::move(text)};
}

class YamlKeyEditor final : public KeyEditor {
 public:
  std::vector<KeyLocation> locate_keys(std::string_view content) const override {
    YamlKeyLocator locator(content);
    if (!visit_yaml(content, locator)) return {};
    return std::move(locator.keys);
  }

  std::optional<TextEdit> replace_value(const IndexedDocument& target, const KeyLocation& target_key,
                                        const IndexedDocument& source, const KeyLocation& source_key) const override {
    if (target_key.value_span && source_key.value_span) {
      std::string value =
          source_key.tag + (target_key.in_flow_collection ? format_flow_value(source, source_key)
                                                          : std::string(source.slice(*source_key.value_span)));
      if (target_key.value_span->size == 0 && !value.empty()) value.insert(0, 1, ' ');
      return TextEdit{target_key.value_span->offset - target_key.tag.size(),
                      target_key.tag.size() + target_key.value_span->size, std::move(value)};
    }
    if (target_key.in_flow_collection) return std::nullopt;
    auto lines = value_lines(source, source_key, key_column(target.content, target_key));
    if (!lines) return std::nullopt;
    const std::string_view current =
        std::string_view(target.content)
            .substr(target_key.name_end, find_block_end(target.content, target_key) - target_key.name_end);
    return TextEdit{target_key.name_end, strip_line_ending(current).size(), *std::move(lines)};
  }

  std::optional<TextEdit> add_key(const IndexedDocument& target, std::size_t document, std::string_view key,
                                  const IndexedDocument& source, const KeyLocation& source_key) const override {
    const auto point = find_insertion_point(target, document, key, source, source_key);
    if (!point) return std::nullopt;
    const bool is_empty = point->previous_sibling_index == KeyLocation::kNoIndex;
    if (is_empty && !target.keys.empty()) return std::nullopt;
    if (!is_empty && target.keys[point->previous_sibling_index].in_flow_collection)
      return add_flow_entry(target, *point, source, source_key);
    std::size_t column = is_empty ? 0 : key_column(target.content, target.keys[point->sibling_indexes.front()]);
    const std::size_t pos =
        is_empty ? target.content.size() : find_block_end(target.content, target.keys[point->previous_sibling_index]);
    std::string text = pos > 0 && target.content[pos - 1] != '\n' ? "\n" : "";
    for (const KeyLocation* map : point->missing_parents) {
      text.append(column, ' ').append(name_with_colon(source, *map)).append("\n");
      column += 2;
    }
    const auto lines = value_lines(source, source_key, column);
    if (!lines) return std::nullopt;
    text.append(column, ' ').append(name_with_colon(source, source_key)).append(*lines).append("\n");
    return TextEdit{pos, 0, std::move(text)};
  }

  std::optional<TextEdit> remove_key(const IndexedDocument& target, const KeyLocation& target_key) const override {
    const KeyLocation& root = find_outermost_removable_key(target, target_key);
    if (root.in_flow_collection) return remove_flow_entry(target, root);
    const std::size_t begin = line_start(target.content, root.name_begin);
    const bool has_line = trim(std::string_view(target.content).substr(begin, root.name_begin - begin)).empty();
    if (!has_line) return std::nullopt;
    return TextEdit{begin, find_block_end(target.content, root) - begin, ""};
  }
};

}  // namespace

const KeyEditor& yaml_key_editor() {
  static const YamlKeyEditor kEditor;
  return kEditor;
}

}  // namespace cc
