#include "documents/keys/nested_keys.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/json.hpp>

#include "base/text/text.h"
#include "documents/keys/errors.h"
#include "documents/keys/tree_node.h"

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

KeyLookup make_key_lookup(const FlatKeyValues& keys) {
  std::map<std::string_view, const FlatKeyValue*> by_name;
  for (const FlatKeyValue& entry : keys)
    by_name.emplace(entry.key, &entry);
  return [by_name = std::move(by_name)](std::string_view key) {
    const auto it = by_name.find(key);
    return it == by_name.end() ? nullptr : it->second;
  };
}

struct NestedNode {
  std::optional<std::string_view> value;  // nullopt for a list or a map
  bool is_text = true;                    // of a value
  bool is_list = false;
  std::uint64_t position = 0;
  std::vector<std::pair<std::string, std::unique_ptr<NestedNode>>> items;
  std::map<std::string, NestedNode*, std::less<>> by_name;
};

struct KeyPart {
  std::string name;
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
      parts.push_back({std::string(is_index ? inside : key.substr(0, end + 1)), is_index});
      key.remove_prefix(end + 1);
      if (key.starts_with('.')) key.remove_prefix(1);
    } else {
      const std::size_t end = std::min(key.find_first_of(".[", 1), key.size());
      parts.push_back({std::string(key.substr(0, end))});
      key.remove_prefix(end);
      if (key.starts_with('.')) key.remove_prefix(1);
    }
  }
  return parts;
}

// Returns false, and changes nothing, if the key conflicts with an existing one.
bool try_insert_nested(NestedNode& root, const FlatKeyValue& entry, std::uint64_t position) {
  const std::vector<KeyPart> parts = split_key_parts(entry.key);
  if (parts.empty() || parts.size() > kMaxLevels) return false;
  NestedNode* node = &root;
  std::size_t known = 0;
  for (; known < parts.size(); ++known) {
    const auto next = node->by_name.find(parts[known].name);
    if (node->value || (node != &root && node->is_list != parts[known].is_index)) return false;
    if (next == node->by_name.end()) break;
    node = next->second;
  }
  if (known == parts.size() || (node == &root && parts[known].is_index)) return false;
  if (node->is_list && parts[known].name != std::to_string(node->items.size())) return false;
  for (std::size_t i = known + 1; i < parts.size(); ++i) {
    if (parts[i].is_index && parts[i].name != "0") return false;
  }
  for (; known < parts.size(); ++known) {
    node->is_list = parts[known].is_index;
    auto& [name, child] = node->items.emplace_back(parts[known].name, std::make_unique<NestedNode>());
    node->by_name.emplace(name, child.get());
    node = child.get();
    node->position = position;
  }
  node->value = entry.value;
  node->is_text = entry.type == FlatValueType::text;
  return true;
}

void add_nested(NestedNode& root, const FlatKeyValue& entry, std::uint64_t position = 0) {
  if (try_insert_nested(root, entry, position)) return;
  NestedNode& child = *root.items.emplace_back(entry.key, std::make_unique<NestedNode>()).second;
  child.value = entry.value;
  child.is_text = entry.type == FlatValueType::text;
  child.position = position;
}

NestedNode nest_keys(const FlatKeyValues& keys) {
  NestedNode root;
  for (const FlatKeyValue& entry : keys)
    add_nested(root, entry);
  return root;
}

TreeNodePtr nested_to_tree(const NestedNode& node) {
  if (node.value) return make_string_node(std::string(*node.value), node.position);
  TreeNode out{.kind = node.is_list ? TreeNodeKind::list : TreeNodeKind::map, .source_position = node.position};
  for (const auto& [name, item] : node.items)
    out.children.emplace_back(node.is_list ? nullptr : make_string_node(name, item->position), nested_to_tree(*item));
  return std::make_shared<const TreeNode>(std::move(out));
}

bool is_unquoted(const NestedNode& node) {
  return !node.is_text && is_number_or_boolean(*node.value);
}

void append_json(std::string& out, const NestedNode& node) {
  if (node.value) {
    out += is_unquoted(node) ? std::string(*node.value) : boost::json::serialize(boost::json::value(*node.value));
    return;
  }
  out += node.is_list ? '[' : '{';
  bool first = true;
  for (const auto& [name, item] : node.items) {
    if (!std::exchange(first, false)) out += ',';
    if (!node.is_list) out += boost::json::serialize(boost::json::value(name)) + ":";
    append_json(out, *item);
  }
  out += node.is_list ? ']' : '}';
}

void append_yaml(std::string& out, const NestedNode& node, std::size_t depth) {
  for (const auto& [name, item] : node.items) {
    out.append(2 * depth, ' ');
    out += node.is_list ? "-" : format_yaml_string(name) + ":";
    if (item->value) {
      out += " " + (is_unquoted(*item) ? std::string(*item->value) : format_yaml_string(*item->value)) + "\n";
    } else {
      out += '\n';
      append_yaml(out, *item, depth + 1);
    }
  }
}

}  // namespace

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

TreeNodePtr build_nested_tree(const FlatKeyValues& keys, std::span<const std::size_t> key_offsets) {
  std::unordered_map<std::string_view, std::size_t> last;
  for (std::size_t i = 0; i < keys.size(); ++i)
    last[keys[i].key] = i;
  NestedNode root;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (last[keys[i].key] == i) add_nested(root, keys[i], key_offsets[i]);
  }
  return nested_to_tree(root);
}

bool is_number_or_boolean(std::string_view text) {
  const TreeNodePtr node = resolve_plain_scalar(text);
  // Infinity, NaN, and numbers in other bases that are too long to be converted.
  const std::string_view digits = text.substr(text.starts_with('-') ? 1 : 0);
  const bool is_other = text.ends_with('y') || text == "NaN" || text.starts_with('+') ||
                        (digits.size() > 1 && digits[0] == '0' && digits[1] != '.');
  return node->kind == TreeNodeKind::number_or_bool && node->text == text && !is_other;
}

std::string format_yaml_string(std::string_view text) {
  constexpr std::string_view kSafe = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./";
  const bool is_plain = !text.empty() && text.find_first_not_of(kSafe) == std::string_view::npos &&
                        ((text[0] | 0x20) >= 'a' && (text[0] | 0x20) <= 'z') && !equals_ignore_case(text, "y") &&
                        !equals_ignore_case(text, "n") && resolve_plain_scalar(text)->kind == TreeNodeKind::string;
  return is_plain ? std::string(text) : boost::json::serialize(boost::json::value(text));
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
  append_json(out, nest_keys(keys));
  return out;
}

std::string to_nested_yaml(const FlatKeyValues& keys) {
  const NestedNode root = nest_keys(keys);
  if (root.items.empty()) return "{}\n";
  std::string out;
  append_yaml(out, root, 0);
  return out;
}

}  // namespace cc
