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
#include "documents/keys/flat_tree.h"

namespace cc {
namespace {

constexpr std::size_t kMaxLevels = 100;
constexpr std::size_t kCostOfOne = 64;  // cost of a placeholder, as the number of bytes of text that take the same time

class PlaceholderResolver {
 public:
  PlaceholderResolver(FindKey find_key, std::size_t max) : find_key_(std::move(find_key)), max_(max) {}

  std::string resolve(std::string_view text) {
    std::string out;
    size_ += text.size();  // all of it can be a part of the result: also unknown placeholders, and default values
    while (!text.empty() && size_ <= max_) {
      const std::size_t start = std::min(text.find("${"), text.size());
      const bool is_escaped = start != 0 && start != text.size() && text[start - 1] == '\\';
      out += text.substr(0, is_escaped ? start - 1 : start);
      size_ += kCostOfOne;
      text.remove_prefix(start);
      if (text.empty()) break;
      if (is_escaped) {
        out += "${";
        text.remove_prefix(2);
        continue;
      }
      const std::size_t end = end_of(text);
      if (end == std::string_view::npos) {
        out += text;
        break;
      }
      const std::string_view inside = text.substr(2, end - 2);
      out += value_of(inside).value_or(std::string(text.substr(0, end + 1)));
      text.remove_prefix(end + 1);
    }
    return out;
  }

  // A placeholder that refers to its own key is kept.
  std::string resolve_value(const FlatKey& one) {
    resolving_.push_back(one.key);
    std::string value = resolve(one.value);
    resolving_.pop_back();
    return value;
  }

  bool is_too_large() const { return size_ > max_; }

 private:
  // The offset of the brace that closes the placeholder at the start of the text.
  static std::size_t end_of(std::string_view text) {
    std::size_t open = 0;
    for (std::size_t at = 0; at < text.size(); ++at) {
      if (text[at] == '{') ++open;
      if (text[at] == '}' && --open == 0) return at;
    }
    return std::string_view::npos;
  }

  std::optional<std::string> value_of(std::string_view inside) {
    if (resolving_.size() == kMaxLevels) return std::nullopt;
    const std::string name = resolved_name(inside);
    if (auto known = find(name)) return known;
    const std::size_t colon = name.find(':');
    if (colon == std::string::npos) return std::nullopt;
    if (auto known = find(std::string_view(name).substr(0, colon))) return known;
    return name.substr(colon + 1);
  }

  // Placeholders in the name count as levels, too: each needs space on the stack.
  std::string resolved_name(std::string_view inside) {
    if (!inside.contains("${")) return std::string(inside);
    resolving_.push_back(inside);
    std::string name = resolve(inside);
    resolving_.pop_back();
    return name;
  }

  std::optional<std::string> find(std::string_view name) {
    const FlatKey* const one = find_key_(name);
    if (one == nullptr || std::ranges::find(resolving_, one->key) != resolving_.end()) return std::nullopt;
    return resolve_value(*one);
  }

  FindKey find_key_;
  std::size_t max_;
  std::vector<std::string_view> resolving_;
  std::size_t size_ = 0;
};

FindKey finder_of(const FlatKeys& keys) {
  std::map<std::string_view, const FlatKey*> by_name;
  for (const FlatKey& one : keys)
    by_name.emplace(one.key, &one);
  return [by_name = std::move(by_name)](std::string_view key) {
    const auto at = by_name.find(key);
    return at == by_name.end() ? nullptr : at->second;
  };
}

struct NestedNode {
  std::optional<std::string_view> value;  // nullopt for a list or a map
  bool is_text = true;                    // of a value
  bool is_list = false;
  std::uint64_t place = 0;
  std::vector<std::pair<std::string, std::unique_ptr<NestedNode>>> items;
  std::map<std::string, NestedNode*, std::less<>> by_name;
};

struct KeyPart {
  std::string name;
  bool is_index = false;
};

// "a.b[0].c" becomes a, b, 0, c. A name in brackets that is not a number keeps the brackets. Returns at most
// kMaxLevels + 1 parts, because each one can take time for the rest of the key.
std::vector<KeyPart> parts_of_key(std::string_view key) {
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
bool put_nested(NestedNode& root, const FlatKey& one, std::uint64_t place) {
  const std::vector<KeyPart> parts = parts_of_key(one.key);
  if (parts.empty() || parts.size() > kMaxLevels) return false;
  NestedNode* at = &root;
  std::size_t known = 0;
  for (; known < parts.size(); ++known) {
    const auto next = at->by_name.find(parts[known].name);
    if (at->value || (at != &root && at->is_list != parts[known].is_index)) return false;
    if (next == at->by_name.end()) break;
    at = next->second;
  }
  if (known == parts.size() || (at == &root && parts[known].is_index)) return false;
  if (at->is_list && parts[known].name != std::to_string(at->items.size())) return false;
  for (std::size_t i = known + 1; i < parts.size(); ++i) {
    if (parts[i].is_index && parts[i].name != "0") return false;
  }
  for (; known < parts.size(); ++known) {
    at->is_list = parts[known].is_index;
    auto& [name, made] = at->items.emplace_back(parts[known].name, std::make_unique<NestedNode>());
    at->by_name.emplace(name, made.get());
    at = made.get();
    at->place = place;
  }
  at->value = one.value;
  at->is_text = one.type == ValueType::text;
  return true;
}

void add_nested(NestedNode& root, const FlatKey& one, std::uint64_t place = 0) {
  if (put_nested(root, one, place)) return;
  NestedNode& made = *root.items.emplace_back(one.key, std::make_unique<NestedNode>()).second;
  made.value = one.value;
  made.is_text = one.type == ValueType::text;
  made.place = place;
}

NestedNode nested_of(const FlatKeys& keys) {
  NestedNode root;
  for (const FlatKey& one : keys)
    add_nested(root, one);
  return root;
}

TreePtr tree_of_nested(const NestedNode& node) {
  if (node.value) return text_node(std::string(*node.value), node.place);
  TreeNode out{.kind = node.is_list ? TreeKind::list : TreeKind::map, .place = node.place};
  for (const auto& [name, item] : node.items)
    out.items.emplace_back(node.is_list ? nullptr : text_node(name, item->place), tree_of_nested(*item));
  return std::make_shared<const TreeNode>(std::move(out));
}

bool is_unquoted(const NestedNode& node) {
  return !node.is_text && is_literal_value(*node.value);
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
    out += node.is_list ? "-" : yaml_string(name) + ":";
    if (item->value) {
      out += " " + (is_unquoted(*item) ? std::string(*item->value) : yaml_string(*item->value)) + "\n";
    } else {
      out += '\n';
      append_yaml(out, *item, depth + 1);
    }
  }
}

}  // namespace

Result<FlatKeys> resolve_placeholders(const FlatKeys& keys) {
  return resolve_placeholders(keys, finder_of(keys));
}

Result<FlatKeys> resolve_placeholders(const FlatKeys& keys, const FindKey& find) {
  PlaceholderResolver resolver(find, kLargestFlatKeys);
  FlatKeys out;
  out.reserve(keys.size());
  for (const FlatKey& one : keys) {
    out.push_back({one.key, resolver.resolve_value(one), one.type});
    if (resolver.is_too_large()) {
      return fail(errors::ResolvedValuesTooLarge{.mebibytes = kLargestFlatKeys >> 20});
    }
  }
  return out;
}

Result<std::string> resolve_placeholders_in(std::string_view text, const FindKey& find, std::size_t max) {
  PlaceholderResolver resolver(find, max);
  std::string out = resolver.resolve(text);
  if (!resolver.is_too_large()) return out;
  return fail(errors::ResolvedTextTooLarge{.limit = format_size(max)});
}

Result<std::string> resolve_placeholders_in(std::string_view text, const FlatKeys& keys) {
  return resolve_placeholders_in(text, finder_of(keys));
}

TreePtr nested_tree(const FlatKeys& keys, std::span<const std::size_t> offsets) {
  std::unordered_map<std::string_view, std::size_t> last;
  for (std::size_t i = 0; i < keys.size(); ++i)
    last[keys[i].key] = i;
  NestedNode root;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (last[keys[i].key] == i) add_nested(root, keys[i], offsets[i]);
  }
  return tree_of_nested(root);
}

bool is_literal_value(std::string_view text) {
  const TreePtr node = plain_node(text);
  // Infinity, NaN, and numbers in other bases that are too long to be converted.
  const std::string_view digits = text.substr(text.starts_with('-') ? 1 : 0);
  const bool is_other = text.ends_with('y') || text == "NaN" || text.starts_with('+') ||
                        (digits.size() > 1 && digits[0] == '0' && digits[1] != '.');
  return node->kind == TreeKind::value && node->text == text && !is_other;
}

std::string yaml_string(std::string_view text) {
  constexpr std::string_view kSafe = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./";
  const bool is_plain = !text.empty() && text.find_first_not_of(kSafe) == std::string_view::npos &&
                        ((text[0] | 0x20) >= 'a' && (text[0] | 0x20) <= 'z') && !equal_ignoring_case(text, "y") &&
                        !equal_ignoring_case(text, "n") && plain_node(text)->kind == TreeKind::text;
  return is_plain ? std::string(text) : boost::json::serialize(boost::json::value(text));
}

std::string flat_json(const FlatKeys& keys) {
  std::string out = "{";
  for (const auto& [key, value, type] : keys) {
    if (out.size() > 1) out += ',';
    out.append(boost::json::serialize(boost::json::string_view(key))).append(":");
    out += boost::json::serialize(boost::json::string_view(value));
  }
  return out += '}';
}

std::string nested_json(const FlatKeys& keys) {
  std::string out;
  append_json(out, nested_of(keys));
  return out;
}

std::string nested_yaml(const FlatKeys& keys) {
  const NestedNode root = nested_of(keys);
  if (root.items.empty()) return "{}\n";
  std::string out;
  append_yaml(out, root, 0);
  return out;
}

}  // namespace cc
