#include "documents/keys/nested_keys.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json.hpp>
#include <boost/unordered/unordered_flat_map.hpp>

#include "base/text/text.h"
#include "documents/keys/errors.h"
#include "documents/keys/quoted_string.h"

namespace cc {
namespace {

constexpr std::size_t kMaxLevels = 100;
// Cost of a placeholder, as the number of bytes of text that take the same time.
constexpr std::size_t kPlaceholderCost = 64;

class PlaceholderResolver {
 public:
  PlaceholderResolver(KeyLookup find_key, std::size_t max_bytes)
      : find_key_(std::move(find_key)), max_bytes_(max_bytes) {}

  std::string resolve(std::string_view text) {
    std::string out;
    size_ += text.size();  // all of it can be a part of the result: also unknown placeholders, and default values
    while (!text.empty() && size_ <= max_bytes_) {
      const std::size_t start = std::min(text.find("${"), text.size());
      const bool is_escaped = start != 0 && start != text.size() && text[start - 1] == '\\';
      out += text.substr(0, is_escaped ? start - 1 : start);
      size_ += kPlaceholderCost;
      text.remove_prefix(start);
      if (text.empty()) break;
      if (is_escaped) {
        out += "${";
        text.remove_prefix(2);
        continue;
      }
      const std::size_t end = find_closing_brace(text);
      if (end == std::string_view::npos) {
        out += text;
        break;
      }
      const std::string_view inside = text.substr(2, end - 2);
      out += resolve_placeholder(inside).value_or(std::string(text.substr(0, end + 1)));
      text.remove_prefix(end + 1);
    }
    return out;
  }

  // A placeholder that refers to its own key is kept.
  std::string resolve_value(const FlatKeyValue& entry) {
    resolving_.push_back(entry.key);
    std::string value = resolve(entry.value);
    resolving_.pop_back();
    return value;
  }

  bool is_too_large() const { return size_ > max_bytes_; }

 private:
  // The offset of the brace that closes the placeholder at the start of the text.
  static std::size_t find_closing_brace(std::string_view text) {
    std::size_t open = 0;
    for (std::size_t at = 0; at < text.size(); ++at) {
      if (text[at] == '{') ++open;
      if (text[at] == '}' && --open == 0) return at;
    }
    return std::string_view::npos;
  }

  std::optional<std::string> resolve_placeholder(std::string_view inside) {
    if (resolving_.size() == kMaxLevels) return std::nullopt;
    const std::string name = resolve_name(inside);
    if (auto known = find(name)) return known;
    const std::size_t colon = name.find(':');
    if (colon == std::string::npos) return std::nullopt;
    if (auto known = find(std::string_view(name).substr(0, colon))) return known;
    return name.substr(colon + 1);
  }

  // Placeholders in the name count as levels, too: each needs space on the stack.
  std::string resolve_name(std::string_view inside) {
    if (!inside.contains("${")) return std::string(inside);
    resolving_.push_back(inside);
    std::string name = resolve(inside);
    resolving_.pop_back();
    return name;
  }

  std::optional<std::string> find(std::string_view name) {
    const FlatKeyValue* const entry = find_key_(name);
    if (entry == nullptr || std::ranges::find(resolving_, entry->key) != resolving_.end()) return std::nullopt;
    return resolve_value(*entry);
  }

  KeyLookup find_key_;
  std::size_t max_bytes_;
  std::vector<std::string_view> resolving_;
  std::size_t size_ = 0;
};

struct NestedNode {
  std::size_t entry = 0;  // the index of its key, or of the first key below it
  bool is_value = false, is_list = false;
  std::vector<std::pair<std::string_view, std::unique_ptr<NestedNode>>> items{};
};
// By their parent and their name.
using NestedChildren = boost::unordered_flat_map<std::pair<const NestedNode*, std::string_view>, NestedNode*>;

struct KeyPart {
  std::string_view name;
  bool is_index = false;
};

// "a.b[0].c" becomes a, b, 0, c. A name in brackets that is not a number keeps the brackets. Returns at most
// kMaxLevels + 1 parts, because each one can take time for the rest of the key.
std::vector<KeyPart> split_key_parts(std::string_view key) {
  std::vector<KeyPart> parts;
  while (!key.empty() && parts.size() <= kMaxLevels) {
    if (key.front() == '[' && key.contains(']')) {
      const std::size_t end = key.find(']');
      const std::string_view inside = key.substr(1, end - 1);
      const bool is_index =
          !inside.empty() && inside.size() < 8 && inside.find_first_not_of("0123456789") == std::string_view::npos;
      parts.push_back({is_index ? inside : key.substr(0, end + 1), is_index});
      key.remove_prefix(end + 1);
    } else {
      const std::size_t end = std::min(key.find_first_of(".[", 1), key.size());
      parts.push_back({key.substr(0, end)});
      key.remove_prefix(end);
    }
    if (key.starts_with('.')) key.remove_prefix(1);
  }
  return parts;
}

// Returns false, and changes nothing, if the key conflicts with an existing one.
bool try_insert_nested(NestedNode& root, NestedChildren& children, const std::vector<KeyPart>& parts,
                       std::size_t entry) {
  if (parts.empty() || parts.size() > kMaxLevels) return false;
  NestedNode* node = &root;
  std::size_t known = 0;
  for (; known < parts.size(); ++known) {
    const auto next = children.find({node, parts[known].name});
    if (node->is_value || (node != &root && node->is_list != parts[known].is_index)) return false;
    if (next == children.end()) break;
    node = next->second;
  }
  if (known == parts.size() || (node == &root && parts[known].is_index)) return false;
  if (node->is_list && parts[known].name != std::to_string(node->items.size())) return false;
  for (std::size_t i = known + 1; i < parts.size(); ++i) {
    if (parts[i].is_index && parts[i].name != "0") return false;
  }
  for (; known < parts.size(); ++known) {
    node->is_list = parts[known].is_index;
    NestedNode* const child = node->items.emplace_back(parts[known].name, std::make_unique<NestedNode>()).second.get();
    children.try_emplace({node, parts[known].name}, child);
    node = child;
    node->entry = entry;
  }
  node->is_value = true;
  return true;
}

// The result points into `keys`. Of equal keys, the last one is used.
NestedNode nest(const std::vector<std::string_view>& keys) {
  boost::unordered_flat_map<std::string_view, std::size_t> last(keys.size());
  for (std::size_t i = 0; i < keys.size(); ++i)
    last[keys[i]] = i;
  // Where a part of the key has a value of its own, the rest stays with it.
  const auto split_key = [&](std::string_view key) {
    std::vector<KeyPart> parts = split_key_parts(key);
    for (std::size_t i = 0; i + 1 < parts.size(); ++i) {
      if (parts[i].is_index || !last.contains(std::string_view(key.begin(), parts[i].name.end()))) continue;
      parts[i].name = {parts[i].name.begin(), key.end()};
      parts.resize(i + 1);
    }
    return parts;
  };
  NestedNode root;
  NestedChildren children(keys.size());
  std::vector<std::size_t> postponed;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (last[keys[i]] == i && !try_insert_nested(root, children, split_key(keys[i]), i)) postponed.push_back(i);
  }
  // The items of a list can be written in any order.
  std::ranges::sort(postponed, {}, [&](std::size_t i) { return std::pair(keys[i].size(), keys[i]); });
  for (const std::size_t i : postponed) {
    if (!try_insert_nested(root, children, split_key(keys[i]), i))
      root.items.emplace_back(keys[i], std::make_unique<NestedNode>(NestedNode{.entry = i, .is_value = true}));
  }
  return root;
}

NestedNode nest(const FlatKeyValues& keys) {
  std::vector<std::string_view> names;
  for (const FlatKeyValue& entry : keys)
    names.emplace_back(entry.key);
  return nest(names);
}

const DocumentNode* to_document_node(const NestedNode& node, std::span<const ChildNode> entries, NodeArena& arena) {
  if (node.is_value) return entries[node.entry].value;
  std::vector<ChildNode> children;
  for (const auto& [name, item] : node.items) {
    DocumentNode key = *entries[item->entry].key;
    key.text = key.value = name;
    children.push_back({node.is_list ? nullptr : arena.make(key), to_document_node(*item, entries, arena)});
  }
  const DocumentNode& first = *entries[node.entry].key;
  return arena.make(DocumentNode{.kind = node.is_list ? NodeKind::list : NodeKind::map,
                                 .style = NodeStyle::block,
                                 .offset = first.offset,
                                 .range = first.range,
                                 .children = arena.copy(children)});
}

bool is_unquoted(const FlatKeyValue& entry) {
  return entry.type != FlatValueType::text && is_number_or_boolean(entry.value);
}

void append_json(std::string& out, const NestedNode& node, const FlatKeyValues& keys) {
  if (node.is_value) {
    const FlatKeyValue& entry = keys[node.entry];
    out += is_unquoted(entry) ? entry.value : boost::json::serialize(boost::json::string_view(entry.value));
    return;
  }
  out += node.is_list ? '[' : '{';
  bool first = true;
  for (const auto& [name, item] : node.items) {
    if (!std::exchange(first, false)) out += ',';
    if (!node.is_list) out += boost::json::serialize(boost::json::string_view(name)) + ":";
    append_json(out, *item, keys);
  }
  out += node.is_list ? ']' : '}';
}

void append_yaml(std::string& out, const NestedNode& node, const FlatKeyValues& keys, std::size_t depth) {
  for (const auto& [name, item] : node.items) {
    out.append(2 * depth, ' ');
    out += node.is_list ? "-" : format_yaml_string(name) + ":";
    if (item->is_value) {
      const FlatKeyValue& entry = keys[item->entry];
      out += " " + (is_unquoted(entry) ? entry.value : format_yaml_string(entry.value)) + "\n";
    } else {
      out += '\n';
      append_yaml(out, *item, keys, depth + 1);
    }
  }
}

}  // namespace

KeyLookup make_key_lookup(const FlatKeyValues& keys) {
  boost::unordered_flat_map<std::string_view, const FlatKeyValue*> by_name(keys.size());
  for (const FlatKeyValue& entry : keys)
    by_name.emplace(entry.key, &entry);
  return [by_name = std::move(by_name)](std::string_view key) {
    const auto it = by_name.find(key);
    return it == by_name.end() ? nullptr : it->second;
  };
}

Result<FlatKeyValues> resolve_placeholders(const FlatKeyValues& keys) {
  return resolve_placeholders(keys, make_key_lookup(keys));
}

Result<FlatKeyValues> resolve_placeholders(const FlatKeyValues& keys, const KeyLookup& lookup) {
  PlaceholderResolver resolver(lookup, kMaxFlattenedBytes);
  FlatKeyValues out;
  out.reserve(keys.size());
  for (const FlatKeyValue& entry : keys) {
    out.push_back({entry.key, resolver.resolve_value(entry), entry.type});
    if (resolver.is_too_large()) {
      return fail(errors::ResolvedValuesTooLarge{.mebibytes = kMaxFlattenedBytes >> 20});
    }
  }
  return out;
}

Result<std::string> resolve_text_placeholders(std::string_view text, const KeyLookup& lookup, std::size_t max_bytes) {
  PlaceholderResolver resolver(lookup, max_bytes);
  std::string out = resolver.resolve(text);
  if (!resolver.is_too_large()) return out;
  return fail(errors::ResolvedTextTooLarge{.limit = format_byte_size(max_bytes)});
}

Result<std::string> resolve_text_placeholders(std::string_view text, const FlatKeyValues& keys) {
  return resolve_text_placeholders(text, make_key_lookup(keys));
}

void nest_keys(Document& document) {
  if (!is_key_value_format(document.format)) return;
  for (const DocumentNode*& root : document.roots) {
    std::vector<std::string_view> names;
    for (const ChildNode& child : root->children)
      names.push_back(child.key->text);
    root = to_document_node(nest(names), root->children, document.arena);
  }
}

bool is_number_or_boolean(std::string_view text) {
  const Scalar scalar = resolve_spring_scalar(text);
  return scalar.value == text && (scalar.kind == NodeKind::number || scalar.kind == NodeKind::boolean);
}

std::string format_yaml_string(std::string_view text) {
  constexpr std::string_view kSafe = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./";
  const bool is_plain = !text.empty() && text.find_first_not_of(kSafe) == std::string_view::npos &&
                        ((text[0] | 0x20) >= 'a' && (text[0] | 0x20) <= 'z') && !equals_ignore_case(text, "y") &&
                        !equals_ignore_case(text, "n") && resolve_spring_scalar(text).kind == NodeKind::string;
  return is_plain ? std::string(text) : quote_string(text);
}

std::string to_flat_json(const FlatKeyValues& keys) {
  std::string out = "{";
  for (const auto& [key, value, type] : keys) {
    if (out.size() > 1) out += ',';
    out.append(boost::json::serialize(boost::json::string_view(key))).append(":");
    out += boost::json::serialize(boost::json::string_view(value));
  }
  return out += '}';
}

std::string to_nested_json(const FlatKeyValues& keys) {
  std::string out;
  append_json(out, nest(keys), keys);
  return out;
}

std::string to_nested_yaml(const FlatKeyValues& keys) {
  const NestedNode root = nest(keys);
  if (root.items.empty()) return "{}\n";
  std::string out;
  append_yaml(out, root, keys, 0);
  return out;
}

}  // namespace cc
