#include "documents/keys/flat_keys.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/keys/errors.h"
#include "documents/keys/flat_tree.h"
#include "documents/keys/written_keys.h"

namespace cc {
namespace {

constexpr std::string_view kActivate = "spring.config.activate.";

std::string java_text(const TreeNode& node);

// The result of Java's toString() for a list or a map that is used as a key.
std::string java_text_of_items(const TreeNode& node) {
  std::string out;
  for (const auto& [key, value] : node.items) {
    if (!out.empty()) out += ", ";
    if (key) out += java_text(*key) + "=";
    out += java_text(*value);
  }
  return out;
}

std::string java_text(const TreeNode& node) {
  if (node.kind == TreeKind::map) return "{" + java_text_of_items(node) + "}";
  if (node.kind == TreeKind::list) return "[" + java_text_of_items(node) + "]";
  return node.text;
}

Error too_many_flat_keys() {
  return errors::FlatKeysTooLarge{.mebibytes = kLargestFlatKeys >> 20};
}

ValueType value_type_of(const TreeNode& node) {
  if (node.kind == TreeKind::null) return ValueType::null;
  if (node.kind == TreeKind::list) return ValueType::empty_list;
  if (node.kind == TreeKind::map) return ValueType::empty_map;
  if (node.kind == TreeKind::text) return ValueType::text;
  if (node.text == "true" || node.text == "false") return ValueType::boolean;
  // Infinity, NaN, and numbers in other bases that are too long to be converted.
  const bool is_text =
      node.text.find_first_not_of("0123456789-.E") != std::string::npos ||
      (node.text.size() > 1 && !node.text.contains('.') && (node.text.starts_with('0') || node.text.starts_with("-0")));
  return is_text ? ValueType::text : ValueType::number;
}

// Flattens the documents of one config. The limit is for all of them together.
class Flattener {
 public:
  // With `paths`, it works for flatten_as_written(), and adds those of each document.
  explicit Flattener(std::vector<WrittenPaths>* paths) : paths_(paths) {}

  // `places`, if not null, receives the TreeNode::place of each value.
  Result<FlatKeys> flatten(const TreeNode& root, std::vector<std::size_t>* places) {
    places_ = places;
    path_.clear();
    written_path_.clear();
    if (paths_ != nullptr) paths_->emplace_back();
    if (root.kind == TreeKind::map) {
      if (paths_ != nullptr && !root.written.empty()) empty_maps_.push_back({"(tag)", root.written, ValueType::number});
      add_items(root);
    } else {
      written_path_ = path_ = "document";
      add(root, nullptr, false);
    }
    if (size_ > kLargestFlatKeys) return fail(too_many_flat_keys());
    return std::exchange(keys_, {});
  }
  FlatKeys take_empty_maps() { return std::exchange(empty_maps_, {}); }

 private:
  void add_items(const TreeNode& node) {
    const std::size_t length = path_.size(), written_length = written_path_.size();
    const bool is_top = path_.find_first_not_of(' ') == std::string::npos;
    std::size_t index = 0;
    for (const auto& [key, value] : node.items) {
      if (size_ > kLargestFlatKeys) return;
      if (is_top) path_.clear();
      if (node.kind == TreeKind::list) {
        path_ += fmt::format("[{}]", index++);
      } else {
        const std::string text = key_text(*key);
        if (!is_top && !text.starts_with('[')) path_ += '.';
        path_ += text;
      }
      if (paths_ != nullptr) written_path_ += key ? written_name(*key) : fmt::format("[{}]", index - 1);
      add(*value, key.get(), node.kind == TreeKind::list);
      path_.resize(length);
      written_path_.resize(written_length);
    }
  }

  std::string written_name(const TreeNode& key) const {
    const bool needs_quotes = key.kind == TreeKind::text && key.text.find_first_of(".[") != std::string::npos;
    const std::string& name = key.written.empty() ? key.text : key.written;
    return (written_path_.empty() ? "" : ".") + (needs_quotes ? '"' + name + '"' : name);
  }

  FlatKey value_of(const TreeNode& node, bool is_collection) {
    FlatKey flat{path_, node.text, value_type_of(node)};
    if (paths_ == nullptr) return flat;
    size_ += written_path_.size() + node.written.size();
    if (written_path_ != path_) paths_->back().insert_or_assign(path_, written_path_);
    if (node.written.empty()) return flat;
    flat.value = node.written;
    if (is_collection && node.items.empty()) flat.value += node.kind == TreeKind::list ? " []" : " {}";
    if (flat.type != ValueType::boolean) flat.type = ValueType::number;
    return flat;
  }

  void add(const TreeNode& node, const TreeNode* key, bool in_list) {
    // Also counts nodes without a key, so that repeated aliases reach the limit.
    size_ += path_.size() + node.text.size() + 1;
    const bool is_collection = node.kind == TreeKind::map || node.kind == TreeKind::list;
    if (is_collection && !node.items.empty()) {
      if (paths_ != nullptr && !node.written.empty()) empty_maps_.push_back(value_of(node, true));
      add_items(node);
    } else if (node.kind != TreeKind::map || in_list) {
      keys_.push_back(value_of(node, is_collection));
      // The parser puts a missing value at the next token.
      if (places_ != nullptr)
        places_->push_back(node.kind == TreeKind::null && key != nullptr ? key->place : node.place);
    } else {
      empty_maps_.push_back(value_of(node, true));
    }
  }

  std::vector<WrittenPaths>* const paths_;
  std::string path_, written_path_;
  std::size_t size_ = 0;
  FlatKeys keys_, empty_maps_;
  std::vector<std::size_t>* places_ = nullptr;
};

// Of equal keys the last value is kept, at the position of the first. `lines`: empty, or one for each key.
// `joins`: all values are kept, as one text.
void remove_repeated(FlatKeys& keys, std::vector<std::size_t>& lines, bool joins = false) {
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
    FlatKey &earlier = keys[order[first]], &later = keys[order[i]];
    if (joins && earlier.value != later.value) {
      earlier.value += ", then " + later.value;
      earlier.type = ValueType::text;
    } else {
      earlier.value = std::move(later.value);
      earlier.type = later.type;
    }
    if (!lines.empty()) lines[order[first]] = lines[order[i]];
    repeated[order[i]] = any = true;
  }
  if (!any) return;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (repeated[i]) continue;
    if (kept != i) keys[kept] = std::move(keys[i]);
    if (!lines.empty()) lines[kept] = lines[i];
    ++kept;
  }
  keys.resize(kept);
  if (!lines.empty()) lines.resize(kept);
}

// "onProfile[0]" becomes "onprofile", as Spring binds names.
std::string bound_name(std::string_view name) {
  std::string out;
  for (const char c : name.substr(0, name.find('['))) {
    if (c != '-' && c != '_') out.push_back(lower(c));
  }
  return out;
}

bool is_directive(std::string_view key) {
  const std::string_view name = key.substr(0, key.find('['));
  return name == "spring.profiles.include" || name == "spring.config.import" || name == "spring.profiles.group" ||
         name.starts_with("spring.profiles.group.");
}

FlatDocument document_of(FlatKeys keys, std::vector<std::size_t> lines, bool as_written) {
  remove_repeated(keys, lines, as_written);
  FlatDocument document{.keys = std::move(keys), .lines = std::move(lines)};
  std::vector<std::string> by_old_key;
  const auto add_expressions = [](std::vector<std::string>& expressions, std::string_view list) {
    if (trim(list).empty()) return;
    for (const std::string_view expression : split(list, ','))
      expressions.emplace_back(trim(expression));
  };
  for (const FlatKey& one : document.keys) {
    if (is_directive(one.key)) document.directives.push_back(one);
    if (is_old_profile_key(one.key)) add_expressions(by_old_key, one.value);
    if (!one.key.starts_with(kActivate)) continue;
    const std::string name = bound_name(std::string_view(one.key).substr(kActivate.size()));
    if (name == "oncloudplatform") document.never = true;
    if (name == "onprofile") add_expressions(document.on_profile, one.value);
  }
  document.has_old_profile_key = document.on_profile.empty() && !by_old_key.empty();
  if (document.has_old_profile_key) document.on_profile = std::move(by_old_key);
  return document;
}

// Evaluates: profile | !expression | (expression) | a & b | a | b. Expressions that mix both operators need
// parentheses.
class ProfileExpression {
 public:
  ProfileExpression(std::string_view text, std::span<const std::string> active) : rest_(text), active_(active) {}

  // Returns nullopt if the expression is invalid.
  std::optional<bool> evaluate() {
    const bool value = any_or_all(0);
    if (broken_ || peek() != '\0') return std::nullopt;
    return value;
  }

 private:
  static constexpr int kMaxNested = 100;

  char peek() {
    rest_ = trim(rest_);
    return rest_.empty() ? '\0' : rest_.front();
  }

  bool any_or_all(int depth) {
    bool value = one(depth);
    const char first = peek();
    while (!broken_ && (peek() == '&' || peek() == '|')) {
      if (rest_.front() != first) broken_ = true;
      rest_.remove_prefix(1);
      const bool next = one(depth);
      value = first == '&' ? value && next : value || next;
    }
    return value;
  }

  bool one(int depth) {
    const char first = peek();
    if (first == '\0' || first == ')' || first == '&' || first == '|' || depth > kMaxNested) {
      broken_ = true;
      return false;
    }
    if (first == '!') {
      rest_.remove_prefix(1);
      return !one(depth + 1);
    }
    if (first == '(') {
      rest_.remove_prefix(1);
      const bool value = any_or_all(depth + 1);
      if (peek() != ')') broken_ = true;
      if (!broken_) rest_.remove_prefix(1);
      return value;
    }
    const std::size_t end = std::min(rest_.find_first_of("()&|!"), rest_.size());
    const std::string_view name = trim(rest_.substr(0, end));
    rest_.remove_prefix(end);
    return std::ranges::find(active_, name) != active_.end();
  }

  std::string_view rest_;
  std::span<const std::string> active_;
  bool broken_ = false;
};

// `with_places`: FlatDocument::lines gets the TreeNode::place of each value. `paths`: see Flattener.
Result<FlatDocuments> flatten_documents(Format format, std::string_view content, bool with_places,
                                        std::vector<WrittenPaths>* paths) {
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  FlatDocuments documents;
  std::vector<std::size_t> places;
  std::vector<std::size_t>* const wanted_places = with_places ? &places : nullptr;
  if (has_only_texts(format)) {
    std::size_t size = 0, first = 0;
    for (FlatKeys& keys : flat_texts(format, content, wanted_places)) {
      for (const FlatKey& one : keys)
        size += one.key.size() + one.value.size();
      if (size > kLargestFlatKeys) return fail(too_many_flat_keys());
      const auto own = std::span(places).subspan(first, with_places ? keys.size() : 0);
      first += own.size();
      documents.push_back(document_of(std::move(keys), {own.begin(), own.end()}, paths != nullptr));
    }
    return documents;
  }
  std::vector<TreePtr> trees;
  if (format == Format::yaml) trees = yaml_trees(content);
  if (format == Format::json) trees.push_back(json_tree(content, with_places));
  if (format == Format::toml) trees.push_back(toml_tree(content));
  Flattener flattener(paths);
  for (const TreePtr& tree : trees) {
    if (!tree || tree->kind == TreeKind::null) continue;
    TRY(FlatKeys keys, flattener.flatten(*tree, wanted_places));
    documents.push_back(document_of(std::move(keys), std::exchange(places, {}), paths != nullptr));
    documents.back().empty_maps = flattener.take_empty_maps();
  }
  return documents;
}

Result<FlatDocuments> documents_with_lines(Format format, std::string_view content, std::vector<WrittenPaths>* paths) {
  TRY(FlatDocuments documents, flatten_documents(format, content, true, paths));
  if (content.starts_with(kByteOrderMark)) content.remove_prefix(kByteOrderMark.size());
  std::vector<std::size_t> starts{0};
  for (std::size_t at = content.find('\n'); at != std::string_view::npos; at = content.find('\n', at + 1))
    starts.push_back(at + 1);
  for (FlatDocument& document : documents) {
    for (std::size_t& place : document.lines) {
      place = format == Format::toml
                  ? std::max<std::size_t>(place >> 32, 1)
                  : static_cast<std::size_t>(std::ranges::upper_bound(starts, place) - starts.begin());
    }
  }
  return documents;
}

}  // namespace

std::string key_text(const TreeNode& key) {
  if (key.kind == TreeKind::text) return key.text;
  return "[" + (key.kind == TreeKind::null ? std::string("null") : java_text(key)) + "]";
}

Result<FlatDocuments> flatten(Format format, std::string_view content) {
  return flatten_documents(format, content, false, nullptr);
}

Result<FlatDocuments> flatten_with_lines(Format format, std::string_view content) {
  return documents_with_lines(format, content, nullptr);
}

Result<WrittenKeys> flatten_as_written(Format format, std::string_view content) {
  WrittenKeys written;
  TRY(written.documents, documents_with_lines(format, content, &written.paths));
  written.paths.resize(written.documents.size());
  return written;
}

bool is_old_profile_key(std::string_view key) {
  constexpr std::string_view kItem = "spring.profiles[";
  if (!key.starts_with(kItem)) return key == "spring.profiles";
  return key.ends_with(']') && key.find_first_not_of("0123456789", kItem.size()) == key.size() - 1;
}

Result<> check_profile_expressions(const FlatDocument& document) {
  for (const std::string& expression : document.on_profile) {
    if (ProfileExpression(expression, {}).evaluate().has_value()) continue;
    return fail(errors::ProfileExpressionInvalid{.expression = expression});
  }
  return {};
}

bool applies(const FlatDocument& document, std::span<const std::string> profiles) {
  if (document.never) return false;
  return document.on_profile.empty() || std::ranges::any_of(document.on_profile, [&](const std::string& expression) {
           return ProfileExpression(expression, profiles).evaluate().value_or(false);
         });
}

bool is_merged(const FlatDocument& document, std::span<const std::string> profiles) {
  return document.has_old_profile_key || applies(document, profiles);
}

void merge(FlatKeys& keys, std::span<const FlatDocument> documents, std::span<const std::string> profiles) {
  const bool is_first = keys.empty();
  std::size_t merged = 0;
  for (const FlatDocument& document : documents) {
    if (!is_merged(document, profiles)) continue;
    keys.insert(keys.end(), document.keys.begin(), document.keys.end());
    ++merged;
  }
  std::vector<std::size_t> no_lines;
  if (merged > 1 || !is_first) remove_repeated(keys, no_lines);
}

}  // namespace cc
