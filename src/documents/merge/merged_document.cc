#include "documents/merge/merged_document.h"

#include <algorithm>
#include <deque>
#include <list>
#include <map>
#include <ranges>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "documents/formats/document.h"
#include "documents/keys/errors.h"
#include "documents/keys/nested_keys.h"

namespace cc {
namespace {

struct DataNode {
  DocumentNode name{};
  std::string flat_key{};  // empty in lists
  DataNode* parent = nullptr;
  std::size_t document = 0;  // the last one that has set it
  ConfigFormat format = ConfigFormat::json;
  DocumentNode value{.kind = NodeKind::map};  // its children are not used
  std::list<DataNode> items{};
};

class DataMerger {
 public:
  DataMerger(const FlatKeyValues& keys, const FlatKeyValues& resolved_keys) {
    for (std::size_t i = 0; i < keys.size(); ++i)
      if (keys[i].value != resolved_keys[i].value) replacements_.emplace(keys[i].value, resolved_keys[i].value);
  }

  // `as_map`: even a single document that is not a map becomes a member.
  Result<> merge(std::span<const MergeInput> inputs, bool as_map) {
    for (const MergeInput& input : std::views::reverse(inputs)) {
      // The documents of a config usually follow each other.
      if (documents_.empty() || input.content.data() != documents_.back().content.data()) TRYV(parse(input));
      ++document_;
      const DocumentNode& root = *documents_.back().roots.at(input.document_index);
      if (root.kind == NodeKind::map || (inputs.size() == 1 && !as_map)) {
        set(root_, root, false);
      } else if (root.kind != NodeKind::null) {
        set_member(root_, {.kind = NodeKind::string, .text = "document"}, root, false);
      }
    }
    // Values that others replace count, too.
    if (is_too_large() || expander_.is_exhausted()) return fail(errors::MergedValuesTooLarge{});
    return {};
  }

  const DataNode& root() const { return root_; }

 private:
  Result<> parse(const MergeInput& input) {
    TRY(Document parsed, parse_document(input.format, input.content));
    Document& document = documents_.emplace_back(std::move(parsed));
    format_ = document.format;
    if (format_ == ConfigFormat::env && !document.roots.empty()) {
      DocumentNode root = *document.roots.front();
      std::vector<ChildNode> variables;
      for (const auto& [name, written] : root.children) {
        DocumentNode value = *written;
        value.text = value.value = arena_.copy(expander_.define(name->text, document.slice(value.range)));
        variables.push_back({name, arena_.make(value)});
      }
      root.children = arena_.copy(variables);
      document.roots = {arena_.make(root)};
    }
    nest_keys(document);
    return {};
  }

  bool is_too_large() const { return replaced_bytes_ > 2 * kMaxFlattenedBytes; }

  void set(DataNode& node, const DocumentNode& from, bool in_list) {
    const bool was_string = node.value.kind == NodeKind::string;
    const bool is_merged = node.value.kind == NodeKind::map && from.kind == NodeKind::map && node.document != 0;
    if (!is_merged) clear(node);
    // A few variables do not make a YAML file an env file.
    if (!is_merged || is_key_value_format(node.format)) node.format = format_;
    node.document = document_;
    node.value = from;
    for (const auto& [name, item] : from.children) {
      if (name != nullptr) {
        set_member(node, *name, *item, in_list);
      } else {
        set(node.items.emplace_back(), *item, true);
      }
    }
    if (from.kind != NodeKind::string) return;
    DocumentNode& value = node.value;
    const auto replaced = format_ != ConfigFormat::env ? replacements_.find(value.text) : replacements_.end();
    const bool is_replaced = replaced != replacements_.end() && !is_too_large();
    if (is_replaced) {
      replaced_bytes_ += replaced->second.size();
      value.text = value.value = replaced->second;
    }
    if (value.style != NodeStyle::plain || !(is_replaced || is_key_value_format(format_))) return;
    if (!was_string) {
      const bool is_number = format_ == ConfigFormat::yaml && is_json_number(value.text);
      value.kind = is_number ? NodeKind::number : resolve_untyped_scalar(value.text).kind;
    }
    if (value.kind == NodeKind::string) value.style = NodeStyle::quoted;
  }

  void set_member(DataNode& map, DocumentNode name, const DocumentNode& from, bool in_list) {
    if (name.is_collection()) name.text = documents_.back().slice(name.range);
    if (format_ != ConfigFormat::yaml) name.style = NodeStyle::quoted;
    if (in_list) return set(map.items.emplace_back(DataNode{.name = name}), from, true);
    std::string key = &map == &root_ ? std::string(name.text) : fmt::format("{}.{}", map.flat_key, name.text);
    if (from.kind != NodeKind::map && is_legacy_spring_profile_key(key)) return;
    // In one document, "a.b" and "a": {"b"} are different members.
    if (const auto known = by_key_.find(key); known != by_key_.end() && known->second->document != document_) {
      DataNode& node = *known->second;
      // In flat files, `cache` and `cache.ttl` are two keys, and neither replaces the other.
      if (is_key_value_format(format_) && is_key_value_format(node.format)) {
        if (from.kind == NodeKind::map && !node.value.is_collection()) return set_flat_members(map, name, from);
        if (node.value.kind == NodeKind::map && !from.is_collection()) move_members_up(node);
      }
      return set(node, from, false);
    }
    DataNode& added = map.items.emplace_back(DataNode{.name = name, .flat_key = std::move(key), .parent = &map});
    by_key_.emplace(added.flat_key, &added);
    const auto position = std::prev(map.items.end());
    set(added, from, false);
    // All its members have replaced values that are written in another way.
    if (added.items.empty() && !from.children.empty()) {
      unindex(added);
      map.items.erase(position);
    }
  }

  DocumentNode join_names(const DocumentNode& first, DocumentNode second) {
    second.text = arena_.copy(fmt::format("{}.{}", first.text, second.text));
    return second;
  }

  void set_flat_members(DataNode& map, const DocumentNode& prefix, const DocumentNode& from) {
    for (const auto& [name, item] : from.children) {
      if (item->kind == NodeKind::map) {
        set_flat_members(map, join_names(prefix, *name), *item);
      } else {
        set_member(map, join_names(prefix, *name), *item, false);
      }
    }
  }

  void move_members_up(DataNode& node) {
    for (DataNode& item : node.items) {
      item.name = join_names(node.name, item.name);
      item.parent = node.parent;
    }
    node.parent->items.splice(node.parent->items.end(), node.items);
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
  std::deque<Document> documents_;
  NodeArena arena_;
  EnvExpander expander_;
  DataNode root_;
  std::map<std::string_view, DataNode*> by_key_;
  std::size_t document_ = 0;
  ConfigFormat format_ = ConfigFormat::json;  // of the current document
};

std::string quote_data_string(std::string_view text) {
  return boost::json::serialize(boost::json::string_view(text));
}

// JSON has no infinity.
bool is_json_literal(const DocumentNode& value) {
  return value.kind == NodeKind::boolean || (value.kind == NodeKind::number && is_json_number(value.value));
}

// A scalar, or an empty list or map.
std::string data_json_value(const DocumentNode& value) {
  if (value.kind == NodeKind::null) return "null";
  if (value.is_collection()) return value.kind == NodeKind::list ? "[]" : "{}";
  if (is_json_literal(value)) return std::string(value.value);
  return quote_data_string(value.kind == NodeKind::string ? value.value : value.text);
}

void append_data_json(std::string& out, const DataNode& node) {
  if (node.items.empty()) {
    out += data_json_value(node.value);
    return;
  }
  const bool is_list = node.value.kind == NodeKind::list;
  for (const DataNode& item : node.items) {
    out += &item != &node.items.front() ? ',' : is_list ? '[' : '{';
    if (!is_list) out += quote_data_string(item.name.text) + ":";
    append_data_json(out, item);
  }
  out += is_list ? ']' : '}';
}

// Appends the members of SnapshotValues::literals and ::formats, each after a comma.
void append_annotations(SnapshotValues& out, const DataNode& node, std::string& pointer) {
  constexpr std::size_t kExactDigits = 15;  // of a double
  const DocumentNode& value = node.value;
  const bool is_own_text =
      value.text == value.value && (value.kind == NodeKind::boolean ||
                                    (value.text.size() <= kExactDigits &&
                                     value.text.find_first_of(".eE") == std::string_view::npos && value.text != "-0"));
  if (!is_own_text && is_json_literal(value))
    out.literals += fmt::format(",{}:{}", quote_data_string(pointer), quote_data_string(value.text));
  const std::size_t length = pointer.size();
  std::size_t index = 0;
  for (const DataNode& item : node.items) {
    pointer += value.kind == NodeKind::list ? fmt::format("/{}", index++) : "/";
    for (const char c : item.name.text)
      pointer += c == '~' ? "~0" : c == '/' ? "~1" : std::string_view(&c, 1);
    if (item.format != node.format)
      out.formats += fmt::format(R"(,{}:"{}")", quote_data_string(pointer), to_string(item.format));
    append_annotations(out, item, pointer);
    pointer.resize(length);
  }
}

// Parsers differ in what `off`, 0o17 or 2026-01-31 is. With the same spelling, each reads what it reads in the config.
bool keeps_spelling(const DocumentNode& scalar) {
  constexpr std::string_view kSafe = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+.:";
  const std::string_view text = scalar.text;
  return scalar.style == NodeStyle::plain && scalar.tag().empty() && !text.empty() && text != "-" &&
         !text.ends_with(':') && !text.starts_with("---") && !text.starts_with("...") &&
         text.find_first_not_of(kSafe) == std::string::npos;
}

std::string data_yaml_value(const DataNode& node) {
  const DocumentNode& value = node.value;
  if (node.format == ConfigFormat::yaml && keeps_spelling(value)) return std::string(value.text);
  if (value.kind == NodeKind::string) return format_yaml_string(value.value);
  std::string text = data_json_value(value);
  // YAML 1.1 requires a point before an exponent, and its sign.
  if (const std::size_t at = text.find_first_of("eE");
      value.kind == NodeKind::number && is_json_literal(value) && at != std::string::npos) {
    if (text[at + 1] != '-' && text[at + 1] != '+') text.insert(at + 1, "+");
    if (!text.contains('.')) text.insert(at, ".0");
  }
  return text;
}

void append_data_yaml(std::string& out, const DataNode& node, std::size_t depth) {
  for (const DataNode& item : node.items) {
    out.append(2 * depth, ' ');
    if (node.value.kind == NodeKind::list) {
      out += '-';
    } else {
      out += (keeps_spelling(item.name) ? std::string(item.name.text) : format_yaml_string(item.name.text)) + ":";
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
  TRYV(merger.merge(documents, false));
  std::string out;
  if (output_format == ConfigFormat::json) {
    append_data_json(out, merger.root());
    return out + "\n";
  }
  if (merger.root().items.empty()) return data_yaml_value(merger.root()) + "\n";
  append_data_yaml(out, merger.root(), 0);
  return out;
}

Result<SnapshotValues> render_snapshot_values(std::span<const MergeInput> documents,
                                              const FlatKeyValues& unresolved_values,
                                              const FlatKeyValues& resolved_values) {
  DataMerger merger(unresolved_values, resolved_values);
  TRYV(merger.merge(documents, true));
  SnapshotValues out;
  append_data_json(out.values, merger.root());
  std::string pointer;
  append_annotations(out, merger.root(), pointer);
  out.literals = "{" + out.literals.erase(0, 1) + "}";
  out.formats = fmt::format(R"({{"":"{}"{}}})", to_string(merger.root().format), out.formats);
  return out;
}

}  // namespace cc
