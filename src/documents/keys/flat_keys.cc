#include "documents/keys/flat_keys.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/keys/errors.h"
#include "documents/keys/tree_node.h"
#include "documents/keys/verbatim_keys.h"

namespace cc {
namespace {

constexpr std::string_view kActivatePrefix = "spring.config.activate.";

std::string to_java_string(const TreeNode& node);

// The result of Java's toString() for a list or a map that is used as a key.
std::string items_to_java_string(const TreeNode& node) {
  std::string out;
  for (const auto& [key, value] : node.children) {
    if (!out.empty()) out += ", ";
    if (key) out += to_java_string(*key) + "=";
    out += to_java_string(*value);
  }
  return out;
}

std::string to_java_string(const TreeNode& node) {
  if (node.kind == TreeNodeKind::map) return "{" + items_to_java_string(node) + "}";
  if (node.kind == TreeNodeKind::list) return "[" + items_to_java_string(node) + "]";
  return node.text;
}

Error flattened_too_large_error() {
  return errors::FlatKeysTooLarge{.mebibytes = kMaxFlattenedBytes >> 20};
}

FlatValueType node_value_type(const TreeNode& node) {
  if (node.kind == TreeNodeKind::null) return FlatValueType::null;
  if (node.kind == TreeNodeKind::list) return FlatValueType::empty_list;
  if (node.kind == TreeNodeKind::map) return FlatValueType::empty_map;
  if (node.kind == TreeNodeKind::string) return FlatValueType::text;
  if (node.text == "true" || node.text == "false") return FlatValueType::boolean;
  // Infinity, NaN, and numbers in other bases that are too long to be converted.
  const bool is_text =
      node.text.find_first_not_of("0123456789-.E") != std::string::npos ||
      (node.text.size() > 1 && !node.text.contains('.') && (node.text.starts_with('0') || node.text.starts_with("-0")));
  return is_text ? FlatValueType::text : FlatValueType::number;
}

// Flattens the documents of one config. The limit is for all of them together.
class Flattener {
 public:
  // With `paths`, it works for flatten_verbatim(), and adds those of each document.
  explicit Flattener(std::vector<QuotedPathsByKey>* paths) : paths_(paths) {}

  // `positions`, if not null, receives the TreeNode::position of each value.
  Result<FlatKeyValues> flatten_config(const TreeNode& root, std::vector<std::size_t>* positions) {
    positions_ = positions;
    path_.clear();
    verbatim_path_.clear();
    if (paths_ != nullptr) paths_->emplace_back();
    if (root.kind == TreeNodeKind::map) {
      if (paths_ != nullptr && !root.source_text.empty())
        empty_maps_.push_back({"(tag)", root.source_text, FlatValueType::number});
      add_items(root);
    } else {
      verbatim_path_ = path_ = "document";
      add(root, nullptr, false);
    }
    if (size_ > kMaxFlattenedBytes) return fail(flattened_too_large_error());
    return std::exchange(keys_, {});
  }
  FlatKeyValues take_empty_maps() { return std::exchange(empty_maps_, {}); }

 private:
  void add_items(const TreeNode& node) {
    const std::size_t length = path_.size(), written_length = verbatim_path_.size();
    const bool is_top = path_.find_first_not_of(' ') == std::string::npos;
    std::size_t index = 0;
    for (const auto& [key, value] : node.children) {
      if (size_ > kMaxFlattenedBytes) return;
      if (is_top) path_.clear();
      if (node.kind == TreeNodeKind::list) {
        path_ += fmt::format("[{}]", index++);
      } else {
        const std::string text = format_key_segment(*key);
        if (!is_top && !text.starts_with('[')) path_ += '.';
        path_ += text;
      }
      if (paths_ != nullptr) verbatim_path_ += key ? verbatim_name(*key) : fmt::format("[{}]", index - 1);
      add(*value, key.get(), node.kind == TreeNodeKind::list);
      path_.resize(length);
      verbatim_path_.resize(written_length);
    }
  }

  std::string verbatim_name(const TreeNode& key) const {
    const bool needs_quotes = key.kind == TreeNodeKind::string && key.text.find_first_of(".[") != std::string::npos;
    const std::string& name = key.source_text.empty() ? key.text : key.source_text;
    return (verbatim_path_.empty() ? "" : ".") + (needs_quotes ? '"' + name + '"' : name);
  }

  FlatKeyValue make_entry(const TreeNode& node, bool is_collection) {
    FlatKeyValue flat{path_, node.text, node_value_type(node)};
    if (paths_ == nullptr) return flat;
    size_ += verbatim_path_.size() + node.source_text.size();
    if (verbatim_path_ != path_) paths_->back().insert_or_assign(path_, verbatim_path_);
    if (node.source_text.empty()) return flat;
    flat.value = node.source_text;
    if (is_collection && node.children.empty()) flat.value += node.kind == TreeNodeKind::list ? " []" : " {}";
    if (flat.type != FlatValueType::boolean) flat.type = FlatValueType::number;
    return flat;
  }

  void add(const TreeNode& node, const TreeNode* key, bool in_list) {
    // Also counts nodes without a key, so that repeated aliases reach the limit.
    size_ += path_.size() + node.text.size() + 1;
    const bool is_collection = node.kind == TreeNodeKind::map || node.kind == TreeNodeKind::list;
    if (is_collection && !node.children.empty()) {
      if (paths_ != nullptr && !node.source_text.empty()) empty_maps_.push_back(make_entry(node, true));
      add_items(node);
    } else if (node.kind != TreeNodeKind::map || in_list) {
      keys_.push_back(make_entry(node, is_collection));
      // The parser puts a missing value at the next token.
      if (positions_ != nullptr)
        positions_->push_back(node.kind == TreeNodeKind::null && key != nullptr ? key->source_position
                                                                                : node.source_position);
    } else {
      empty_maps_.push_back(make_entry(node, true));
    }
  }

  std::vector<QuotedPathsByKey>* const paths_;
  std::string path_, verbatim_path_;
  std::size_t size_ = 0;
  FlatKeyValues keys_, empty_maps_;
  std::vector<std::size_t>* positions_ = nullptr;
};

// Of equal keys the last value is kept, at the position of the first. `lines`: empty, or one for each key.
// `join_values`: all values are kept, as one text.
void deduplicate_keys(FlatKeyValues& keys, std::vector<std::size_t>& lines, bool join_values = false) {
  std::vector<std::size_t> order(keys.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [&](std::size_t i) { return std::pair(std::string_view(keys[i].key), i); });
  std::vector<bool> repeated(keys.size());
  bool any = false;
  for (std::size_t i = 0, first = 0; i < order.size(); ++i) {
    if (i == 0 || keys[order[i]].key != keys[order[first]].key) {
      first = i;
      continue;
    }
    FlatKeyValue &earlier = keys[order[first]], &later = keys[order[i]];
    if (join_values && earlier.value != later.value) {
      earlier.value += ", then " + later.value;
      earlier.type = FlatValueType::text;
    } else {
      earlier.value = std::move(later.value);
      earlier.type = later.type;
    }
    if (!lines.empty()) lines[order[first]] = lines[order[i]];
    repeated[order[i]] = any = true;
  }
  if (!any) return;
  std::size_t count = 0;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (repeated[i]) continue;
    if (count != i) keys[count] = std::move(keys[i]);
    if (!lines.empty()) lines[count] = lines[i];
    ++count;
  }
  keys.resize(count);
  if (!lines.empty()) lines.resize(count);
}

// "onProfile[0]" becomes "onprofile", as Spring binds names.
std::string to_spring_binding_name(std::string_view name) {
  std::string out;
  for (const char c : name.substr(0, name.find('['))) {
    if (c != '-' && c != '_') out.push_back(to_ascii_lower(c));
  }
  return out;
}

bool is_directive(std::string_view key) {
  const std::string_view name = key.substr(0, key.find('['));
  return name == "spring.profiles.include" || name == "spring.config.import" || name == "spring.profiles.group" ||
         name.starts_with("spring.profiles.group.");
}

FlatDocument make_flat_document(FlatKeyValues keys, std::vector<std::size_t> lines, bool verbatim) {
  deduplicate_keys(keys, lines, verbatim);
  FlatDocument document{.keys = std::move(keys), .line_numbers = std::move(lines)};
  std::vector<std::string> by_old_key;
  const auto add_expressions = [](std::vector<std::string>& expressions, std::string_view list) {
    if (trim(list).empty()) return;
    for (const std::string_view expression : split(list, ','))
      expressions.emplace_back(trim(expression));
  };
  for (const FlatKeyValue& entry : document.keys) {
    if (is_directive(entry.key)) document.import_directives.push_back(entry);
    if (is_legacy_spring_profile_key(entry.key)) add_expressions(by_old_key, entry.value);
    if (!entry.key.starts_with(kActivatePrefix)) continue;
    const std::string name = to_spring_binding_name(std::string_view(entry.key).substr(kActivatePrefix.size()));
    if (name == "oncloudplatform") document.requires_cloud_platform = true;
    if (name == "onprofile") add_expressions(document.profile_expressions, entry.value);
  }
  document.has_legacy_profile_key = document.profile_expressions.empty() && !by_old_key.empty();
  if (document.has_legacy_profile_key) document.profile_expressions = std::move(by_old_key);
  return document;
}

// Evaluates: profile | !expression | (expression) | a & b | a | b. Expressions that mix both operators need
// parentheses.
class ProfileExpression {
 public:
  ProfileExpression(std::string_view text, std::span<const std::string> active) : rest_(text), active_(active) {}

  // Returns nullopt if the expression is invalid.
  std::optional<bool> evaluate() {
    const bool value = parse_binary(0);
    if (invalid_ || peek() != '\0') return std::nullopt;
    return value;
  }

 private:
  static constexpr int kMaxDepth = 100;

  char peek() {
    rest_ = trim(rest_);
    return rest_.empty() ? '\0' : rest_.front();
  }

  bool parse_binary(int depth) {
    bool value = parse_unary(depth);
    const char first = peek();
    while (!invalid_ && (peek() == '&' || peek() == '|')) {
      if (rest_.front() != first) invalid_ = true;
      rest_.remove_prefix(1);
      const bool next = parse_unary(depth);
      value = first == '&' ? value && next : value || next;
    }
    return value;
  }

  bool parse_unary(int depth) {
    const char first = peek();
    if (first == '\0' || first == ')' || first == '&' || first == '|' || depth > kMaxDepth) {
      invalid_ = true;
      return false;
    }
    if (first == '!') {
      rest_.remove_prefix(1);
      return !parse_unary(depth + 1);
    }
    if (first == '(') {
      rest_.remove_prefix(1);
      const bool value = parse_binary(depth + 1);
      if (peek() != ')') invalid_ = true;
      if (!invalid_) rest_.remove_prefix(1);
      return value;
    }
    const std::size_t end = std::min(rest_.find_first_of("()&|!"), rest_.size());
    const std::string_view name = trim(rest_.substr(0, end));
    rest_.remove_prefix(end);
    return std::ranges::find(active_, name) != active_.end();
  }

  std::string_view rest_;
  std::span<const std::string> active_;
  bool invalid_ = false;
};

// `with_positions`: FlatDocument::line_numbers gets the TreeNode::position of each value. `paths`: see Flattener.
Result<FlatDocuments> flatten_documents(ConfigFormat format, std::string_view content, bool with_positions,
                                        std::vector<QuotedPathsByKey>* paths) {
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  FlatDocuments documents;
  std::vector<std::size_t> positions;
  std::vector<std::size_t>* const positions_out = with_positions ? &positions : nullptr;
  if (is_key_value_format(format)) {
    std::size_t size = 0, first = 0;
    for (FlatKeyValues& keys : parse_key_value_documents(format, content, positions_out)) {
      for (const FlatKeyValue& entry : keys)
        size += entry.key.size() + entry.value.size();
      if (size > kMaxFlattenedBytes) return fail(flattened_too_large_error());
      const auto key_positions = std::span(positions).subspan(first, with_positions ? keys.size() : 0);
      first += key_positions.size();
      documents.push_back(
          make_flat_document(std::move(keys), {key_positions.begin(), key_positions.end()}, paths != nullptr));
    }
    return documents;
  }
  std::vector<TreeNodePtr> trees;
  if (format == ConfigFormat::yaml) trees = parse_yaml_trees(content);
  if (format == ConfigFormat::json) trees.push_back(parse_json_tree(content, with_positions));
  if (format == ConfigFormat::toml) trees.push_back(parse_toml_tree(content));
  Flattener flattener(paths);
  for (const TreeNodePtr& tree : trees) {
    if (!tree || tree->kind == TreeNodeKind::null) continue;
    TRY(FlatKeyValues keys, flattener.flatten_config(*tree, positions_out));
    documents.push_back(make_flat_document(std::move(keys), std::exchange(positions, {}), paths != nullptr));
    documents.back().empty_maps = flattener.take_empty_maps();
  }
  return documents;
}

Result<FlatDocuments> flatten_and_number_lines(ConfigFormat format, std::string_view content,
                                               std::vector<QuotedPathsByKey>* paths) {
  TRY(FlatDocuments documents, flatten_documents(format, content, true, paths));
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  std::vector<std::size_t> starts{0};
  for (std::size_t at = content.find('\n'); at != std::string_view::npos; at = content.find('\n', at + 1))
    starts.push_back(at + 1);
  for (FlatDocument& document : documents) {
    for (std::size_t& position : document.line_numbers) {
      position = format == ConfigFormat::toml
                     ? std::max<std::size_t>(position >> 32, 1)
                     : static_cast<std::size_t>(std::ranges::upper_bound(starts, position) - starts.begin());
    }
  }
  return documents;
}

}  // namespace

std::string format_key_segment(const TreeNode& key) {
  if (key.kind == TreeNodeKind::string) return key.text;
  return "[" + (key.kind == TreeNodeKind::null ? std::string("null") : to_java_string(key)) + "]";
}

Result<FlatDocuments> flatten_config(ConfigFormat format, std::string_view content) {
  return flatten_documents(format, content, false, nullptr);
}

Result<FlatDocuments> flatten_config_with_lines(ConfigFormat format, std::string_view content) {
  return flatten_and_number_lines(format, content, nullptr);
}

Result<VerbatimFlatConfig> flatten_verbatim(ConfigFormat format, std::string_view content) {
  VerbatimFlatConfig written;
  TRY(written.documents, flatten_and_number_lines(format, content, &written.quoted_paths));
  written.quoted_paths.resize(written.documents.size());
  return written;
}

bool is_legacy_spring_profile_key(std::string_view key) {
  constexpr std::string_view kItem = "spring.profiles[";
  if (!key.starts_with(kItem)) return key == "spring.profiles";
  return key.ends_with(']') && key.find_first_not_of("0123456789", kItem.size()) == key.size() - 1;
}

Result<> check_profile_expressions(const FlatDocument& document) {
  for (const std::string& expression : document.profile_expressions) {
    if (ProfileExpression(expression, {}).evaluate().has_value()) continue;
    return fail(errors::ProfileExpressionInvalid{.expression = expression});
  }
  return {};
}

bool matches_profiles(const FlatDocument& document, std::span<const std::string> profiles) {
  if (document.requires_cloud_platform) return false;
  return document.profile_expressions.empty() ||
         std::ranges::any_of(document.profile_expressions, [&](const std::string& expression) {
           return ProfileExpression(expression, profiles).evaluate().value_or(false);
         });
}

bool should_merge_document(const FlatDocument& document, std::span<const std::string> profiles) {
  return document.has_legacy_profile_key || matches_profiles(document, profiles);
}

void merge_documents_into(FlatKeyValues& keys, std::span<const FlatDocument> documents,
                          std::span<const std::string> profiles) {
  const bool is_first = keys.empty();
  std::size_t merged = 0;
  for (const FlatDocument& document : documents) {
    if (!should_merge_document(document, profiles)) continue;
    keys.insert(keys.end(), document.keys.begin(), document.keys.end());
    ++merged;
  }
  std::vector<std::size_t> no_lines;
  if (merged > 1 || !is_first) deduplicate_keys(keys, no_lines);
}

}  // namespace cc
