#include "documents/merge/merged_document.h"

#include <algorithm>
#include <list>
#include <map>
#include <optional>
#include <ranges>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "documents/keys/document_tree.h"
#include "documents/keys/errors.h"
#include "documents/keys/nested_keys.h"

namespace cc {
namespace {

struct DataScalar {
  std::string text{};
  std::optional<std::string> unquoted{};  // its spelling, if it was an unquoted scalar of YAML
};

struct DataNode {
  DataScalar name{};
  std::string flat_key{};    // empty in lists
  std::size_t document = 0;  // the last one that has set it
  TreeNodeKind kind = TreeNodeKind::map;
  DataScalar value{};
  std::list<DataNode> items{};
};

class DataMerger {
 public:
  DataMerger(const FlatKeyValues& keys, const FlatKeyValues& resolved_keys) {
    for (std::size_t i = 0; i < keys.size(); ++i)
      if (keys[i].value != resolved_keys[i].value) replacements_.emplace(keys[i].value, resolved_keys[i].value);
  }

  // It wins over those that were added before.
  void add(const MergeInput& document, bool is_alone) {
    // The documents of a config usually follow each other.
    if (document.content.data() != content_.data()) {
      content_ = document.content;
      has_placeholders_ = document.format != ConfigFormat::env;
      unquoted_.clear();
      tree_ = parse_document_tree(document.format, content_, [this](std::string_view text, std::uint64_t position) {
        return unquoted_.emplace(resolve_plain_scalar(text, position), text).first->first;
      });
    }
    ++document_;
    const TreeNodePtr& root = tree_.documents.at(document.document_index);
    if (is_alone || root->kind == TreeNodeKind::map) return set(root_, root, false);
    if (root->kind != TreeNodeKind::null) set_member(root_, make_string_node("document"), root, false);
  }

  // Values that others replace count, too.
  bool is_too_large() const { return replaced_bytes_ > 2 * kMaxFlattenedBytes; }

  const DataNode& root() const { return root_; }

 private:
  DataScalar to_scalar(const TreeNodePtr& node) const {
    const auto spelling = unquoted_.find(node);
    if (spelling == unquoted_.end()) return {.text = node->text};
    return {.text = node->text, .unquoted = spelling->second};
  }

  void set(DataNode& node, const TreeNodePtr& from, bool in_list) {
    const bool was_string = node.kind == TreeNodeKind::string;
    if (node.kind != TreeNodeKind::map || from->kind != TreeNodeKind::map) clear(node);
    node.document = document_;
    node.kind = from->kind;
    node.value = to_scalar(from);
    for (const auto& [name, item] : from->children) {
      if (name) {
        set_member(node, name, item, in_list);
      } else {
        set(node.items.emplace_back(), item, true);
      }
    }
    if (node.kind != TreeNodeKind::string) return;
    const auto replaced = has_placeholders_ ? replacements_.find(node.value.text) : replacements_.end();
    const bool is_replaced = replaced != replacements_.end();
    const bool has_no_type = tree_.has_only_string_values || (is_replaced && node.value.unquoted);
    if (is_replaced) replaced_bytes_ += replaced->second.size();
    if (is_replaced && !is_too_large()) node.value = {.text = std::string(replaced->second)};
    if (has_no_type && !was_string && is_number_or_boolean(node.value.text)) node.kind = TreeNodeKind::number_or_bool;
  }

  void set_member(DataNode& map, const TreeNodePtr& name, const TreeNodePtr& from, bool in_list) {
    DataScalar written = to_scalar(name);
    if (written.unquoted) written.text = *written.unquoted;  // `on:` is not "true"
    if (name->kind == TreeNodeKind::map || name->kind == TreeNodeKind::list) written.text = format_key_segment(*name);
    if (in_list) return set(map.items.emplace_back(DataNode{.name = std::move(written)}), from, true);
    std::string key = &map == &root_ ? written.text : fmt::format("{}.{}", map.flat_key, written.text);
    if (from->kind != TreeNodeKind::map && is_legacy_spring_profile_key(key)) return;
    // In one document, "a.b" and "a": {"b"} are different members.
    const auto known = by_key_.find(key);
    if (known != by_key_.end() && known->second->document != document_) return set(*known->second, from, false);
    DataNode& added = map.items.emplace_back(DataNode{.name = std::move(written), .flat_key = std::move(key)});
    by_key_.emplace(added.flat_key, &added);
    set(added, from, false);
    // All its members have replaced values that are written in another way.
    if (added.items.empty() && !from->children.empty()) {
      unindex(added);
      map.items.pop_back();
    }
  }

  void unindex(const DataNode& node) {
    if (const auto at = by_key_.find(node.flat_key); at != by_key_.end() && at->second == &node) by_key_.erase(at);
  }

  void clear(DataNode& node) {
    for (DataNode& item : node.items) {
      unindex(item);
      clear(item);
    }
    node.items.clear();
  }

  std::map<std::string_view, std::string_view> replacements_;
  std::size_t replaced_bytes_ = 0;
  DataNode root_;
  std::map<std::string_view, DataNode*> by_key_;
  std::size_t document_ = 0;
  std::string_view content_;
  bool has_placeholders_ = true;
  DocumentTree tree_;
  std::map<TreeNodePtr, std::string> unquoted_;
};

std::string quote_data_string(std::string_view text) {
  return boost::json::serialize(boost::json::string_view(text));
}

// A scalar, or an empty list or map.
std::string data_json_value(const DataNode& node) {
  if (node.kind == TreeNodeKind::null) return "null";
  if (node.kind == TreeNodeKind::list) return "[]";
  if (node.kind == TreeNodeKind::map) return "{}";
  const std::string& text = node.value.text;
  return node.kind == TreeNodeKind::number_or_bool && is_number_or_boolean(text) ? text : quote_data_string(text);
}

void append_data_json(std::string& out, const DataNode& node) {
  if (node.items.empty()) {
    out += data_json_value(node);
    return;
  }
  const bool is_list = node.kind == TreeNodeKind::list;
  for (const DataNode& item : node.items) {
    out += &item != &node.items.front() ? ',' : is_list ? '[' : '{';
    if (!is_list) out += quote_data_string(item.name.text) + ":";
    append_data_json(out, item);
  }
  out += is_list ? ']' : '}';
}

// Parsers differ in what `off`, 0o17 or 2026-01-31 is. With the same spelling, each reads what it reads in the config.
bool keeps_spelling(const DataScalar& scalar) {
  constexpr std::string_view kSafe = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+.:";
  return scalar.unquoted && !scalar.unquoted->empty() && *scalar.unquoted != "-" && !scalar.unquoted->ends_with(':') &&
         !scalar.unquoted->starts_with("---") && !scalar.unquoted->starts_with("...") &&
         scalar.unquoted->find_first_not_of(kSafe) == std::string::npos;
}

std::string data_yaml_value(const DataNode& node) {
  if (keeps_spelling(node.value)) return *node.value.unquoted;
  if (node.kind == TreeNodeKind::string) return format_yaml_string(node.value.text);
  std::string text = data_json_value(node);
  // YAML 1.1 requires the sign of an exponent.
  if (const std::size_t at = text.find('E'); at != std::string::npos && text[at + 1] != '-') text.insert(at + 1, "+");
  return text;
}

void append_data_yaml(std::string& out, const DataNode& node, std::size_t depth) {
  for (const DataNode& item : node.items) {
    out.append(2 * depth, ' ');
    if (node.kind == TreeNodeKind::list) {
      out += '-';
    } else {
      out += (keeps_spelling(item.name) ? item.name.text : format_yaml_string(item.name.text)) + ":";
    }
    out += item.items.empty() ? " " + data_yaml_value(item) + "\n" : "\n";
    append_data_yaml(out, item, depth + 1);
  }
}

}  // namespace

Result<std::string> render_merged_document(std::span<const MergeInput> documents, ConfigFormat output_format,
                                           const FlatKeyValues& unresolved_values,
                                           const FlatKeyValues& resolved_values) {
  DataMerger merger(unresolved_values, resolved_values);
  for (const MergeInput& document : std::views::reverse(documents))
    merger.add(document, documents.size() == 1);
  if (merger.is_too_large()) return fail(errors::MergedValuesTooLarge{});
  std::string out;
  if (output_format == ConfigFormat::json) {
    append_data_json(out, merger.root());
    return out + "\n";
  }
  if (merger.root().items.empty()) return data_yaml_value(merger.root()) + "\n";
  append_data_yaml(out, merger.root(), 0);
  return out;
}

}  // namespace cc
