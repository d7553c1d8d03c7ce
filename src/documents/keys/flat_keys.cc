#include "documents/keys/flat_keys.h"

#include <algorithm>
#include <optional>
#include <utility>

#include <boost/unordered/unordered_flat_map.hpp>

#include "base/text/text.h"
#include "documents/formats/char_set.h"
#include "documents/formats/line_index.h"
#include "documents/keys/errors.h"
#include "documents/keys/key_patterns.h"
#include "documents/keys/key_positions.h"
#include "documents/keys/verbatim_keys.h"

namespace cc {
namespace {

constexpr std::string_view kActivatePrefix = "spring.config.activate.";

enum class FlatForm { written, spring, verbatim };

// The keys of a document, with repeated ones.
struct RawFlatDocument {
  FlatKeyValues keys, empty_maps;
  std::vector<std::size_t> lines;
  QuotedPathsByKey quoted_paths;
  bool differs_for_spring = false, has_tags = false;
};

// Flattens the documents of one config. The limit is for all of them together.
class Flattener {
 public:
  // `lines`: null if they are not needed.
  static Result<std::vector<RawFlatDocument>> flatten(const Document& document, FlatForm form, const LineIndex* lines) {
    Flattener flattener(document, form, lines);
    for_each_key(document, form == FlatForm::spring ? KeyWalk::spring : KeyWalk::expanded,
                 [&](const KeyPosition& position) { flattener.add(position); });
    if (flattener.size_ > kMaxFlattenedBytes)
      return fail(errors::FlatKeysTooLarge{.mebibytes = kMaxFlattenedBytes >> 20});
    return std::move(flattener.documents_);
  }

 private:
  Flattener(const Document& document, FlatForm form, const LineIndex* lines)
      : document_(document), format_(document.format), form_(form), lines_(lines) {}

  void add(const KeyPosition& position) {
    const DocumentNode& node = *position.value;
    size_ += position.path.size() + node.text.size() + 1;
    if (size_ > kMaxFlattenedBytes || (position.depth == 0 && node.kind == NodeKind::null)) return;
    if (position.depth == 0) documents_.emplace_back();
    RawFlatDocument& out = documents_.back();
    // Other forms are kept in caches, where the room for the collections would be wasted.
    if (position.depth == 0 && form_ == FlatForm::verbatim && document_.roots.size() == 1)
      out.keys.reserve(document_.flat_key_count);
    if (form_ == FlatForm::written && !out.differs_for_spring)
      out.differs_for_spring = differs_for_spring(node) || (position.key && differs_for_spring(*position.key));
    if (!explicit_tag(node).empty()) out.has_tags = true;
    if (form_ == FlatForm::verbatim && !is_key_value_format(format_)) extend_quoted_path(position);
    const bool is_root_map = position.depth == 0 && node.kind == NodeKind::map;
    if (is_root_map || !node.children.empty()) {
      if (form_ != FlatForm::verbatim || explicit_tag(node).empty()) return;
      out.empty_maps.push_back(is_root_map ? FlatKeyValue{"(tag)", std::string(node.tag()), FlatValueType::number}
                                           : make_entry(position));
    } else if (node.kind == NodeKind::map && position.key != nullptr) {
      out.empty_maps.push_back(make_entry(position));
    } else {
      out.keys.push_back(make_entry(position));
      if (lines_ != nullptr) out.lines.push_back(line_of(position));
    }
  }

  std::size_t line_of(const KeyPosition& position) const {
    return lines_->line_at(is_key_value_format(format_) ? position.offset() : position.value->definition().offset);
  }

  bool differs_for_spring(const DocumentNode& node) const {
    constexpr std::size_t kMaxKeywordSize = 5;
    const bool is_plain_word = node.kind == NodeKind::string && node.text.size() > kMaxKeywordSize &&
                               node.text[0] >= 'A' && format_ == ConfigFormat::yaml;
    if (is_plain_word || node.is_collection() || node.kind == NodeKind::null || is_key_value_format(format_))
      return false;
    const Scalar spring = to_spring_scalar(format_, node);
    return spring.kind != node.kind || spring.value != node.text;
  }

  // Not those that only confirm what a node is.
  static std::string_view explicit_tag(const DocumentNode& node) {
    const std::string_view tag = node.tag();
    if (tag.empty()) return tag;
    return tag == "!" || tag == "!!str" || tag == "!!seq" || tag == "!!map" || tag == "!!bool" || tag == "!!null" ? ""
                                                                                                                  : tag;
  }

  FlatKeyValue make_entry(const KeyPosition& position) {
    const DocumentNode& node = *position.value;
    FlatKeyValue flat{std::string(position.path), std::string(node.kind == NodeKind::null ? "" : node.text),
                      to_flat_type(node.kind)};
    if (form_ == FlatForm::spring) {
      Scalar spring = to_spring_scalar(format_, node);
      const bool is_text = spring.kind == NodeKind::number && spring.value.find_first_of("IN") != std::string::npos;
      flat.type = is_text ? FlatValueType::text : to_flat_type(spring.kind);
      flat.value = std::move(spring.value);
    }
    if (form_ == FlatForm::verbatim && format_ == ConfigFormat::env && flat.value.contains('$')) {
      const std::string unquoted = "=" + flat.value;
      if (split_env_value(document_.slice(node.range)).size() < split_env_value(unquoted).size())
        flat.type = FlatValueType::number;
    }
    if (form_ != FlatForm::verbatim || is_key_value_format(format_)) return flat;
    size_ += quoted_path_.size();
    if (quoted_path_ != flat.key) documents_.back().quoted_paths.insert_or_assign(flat.key, quoted_path_);
    if (const std::string_view tag = explicit_tag(node); !tag.empty()) {
      const std::string_view empty = node.kind == NodeKind::list ? " []" : " {}";
      flat.value = std::string(tag).append(!node.is_collection()   ? " " + flat.value
                                           : node.children.empty() ? empty
                                                                   : "");
      flat.type = FlatValueType::number;
    } else if (node.kind == NodeKind::string && node.style == NodeStyle::plain && node.tag().empty() &&
               (format_ == ConfigFormat::toml || !is_safe_unquoted_string(node.text))) {
      const bool is_boolean = resolve_spring_scalar(node.text).kind == NodeKind::boolean;
      flat.type = is_boolean ? FlatValueType::boolean : FlatValueType::number;
    }
    return flat;
  }

  void extend_quoted_path(const KeyPosition& position) {
    quoted_lengths_.resize(position.depth);
    quoted_path_.resize(position.depth == 0 ? 0 : quoted_lengths_.back());
    if (const DocumentNode* const key = position.key) {
      static constexpr CharSet kPathSeparators(".[");
      const bool needs_quotes = key->kind == NodeKind::string && kPathSeparators.occurs_in(key->text);
      if (!quoted_path_.empty()) quoted_path_ += '.';
      if (needs_quotes) quoted_path_ += '"';
      quoted_path_ += key->text;
      if (needs_quotes) quoted_path_ += '"';
    } else {
      quoted_path_ += position.path.substr(position.segment_offset);
    }
    quoted_lengths_.push_back(quoted_path_.size());
  }

  const Document& document_;
  const ConfigFormat format_;
  const FlatForm form_;
  const LineIndex* const lines_;
  std::size_t size_ = 0;
  std::string quoted_path_;
  std::vector<std::size_t> quoted_lengths_;  // by depth
  std::vector<RawFlatDocument> documents_;
};

// Of equal keys the last value is kept, at the position of the first. `lines`: empty, or one for each key.
// `join_values`: all values are kept, as one text.
void deduplicate_keys(FlatKeyValues& keys, std::vector<std::size_t>& lines, bool join_values = false) {
  std::vector<bool> repeated(keys.size());
  boost::unordered_flat_map<std::string_view, std::size_t> first_indexes(keys.size());
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const auto [first, is_new] = first_indexes.try_emplace(keys[i].key, i);
    if (is_new) continue;
    FlatKeyValue &earlier = keys[first->second], &later = keys[i];
    if (join_values && earlier.value != later.value) {
      earlier.value += ", then " + later.value;
      earlier.type = FlatValueType::text;
    } else {
      earlier.value = std::move(later.value);
      earlier.type = later.type;
    }
    if (!lines.empty()) lines[first->second] = lines[i];
    repeated[i] = true;
  }
  if (first_indexes.size() == keys.size()) return;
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

bool is_directive(std::string_view key) {
  const std::string_view name = key.substr(0, key.find('['));
  return name == "spring.profiles.include" || name == "spring.config.import" || name == "spring.profiles.group" ||
         name.starts_with("spring.profiles.group.");
}

void find_spring_directives(FlatDocument& document) {
  std::vector<std::string> by_old_key;
  const auto add_expressions = [](std::vector<std::string>& expressions, std::string_view list) {
    if (trim(list).empty()) return;
    for (const std::string_view expression : split(list, ','))
      expressions.emplace_back(trim(expression));
  };
  for (const FlatKeyValue& entry : document.spring_keys ? *document.spring_keys : document.keys) {
    if (!entry.key.starts_with("spring.")) continue;
    if (is_directive(entry.key)) document.import_directives.push_back(entry);
    if (is_legacy_spring_profile_key(entry.key)) add_expressions(by_old_key, entry.value);
    if (!entry.key.starts_with(kActivatePrefix)) continue;
    const std::string_view condition = std::string_view(entry.key).substr(kActivatePrefix.size());
    const std::string name = to_relaxed_name(condition.substr(0, condition.find('[')));
    if (name == "oncloudplatform") document.requires_cloud_platform = true;
    if (name == "onprofile") add_expressions(document.profile_expressions, entry.value);
  }
  document.has_legacy_profile_key = document.profile_expressions.empty() && !by_old_key.empty();
  if (document.has_legacy_profile_key) document.profile_expressions = std::move(by_old_key);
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

Result<VerbatimFlatConfig> flatten_as(const Document& document, FlatForm form, bool with_lines) {
  const auto lines = with_lines ? std::optional(LineIndex(document.content)) : std::nullopt;
  TRY(std::vector<RawFlatDocument> raw, Flattener::flatten(document, form, lines ? &*lines : nullptr));
  std::vector<RawFlatDocument> spring;
  if (form == FlatForm::written && std::ranges::any_of(raw, &RawFlatDocument::differs_for_spring)) {
    TRY(spring, Flattener::flatten(document, FlatForm::spring, nullptr));
  }
  VerbatimFlatConfig out;
  for (std::size_t i = 0; i < raw.size(); ++i) {
    const std::size_t count = raw[i].keys.size();
    deduplicate_keys(raw[i].keys, raw[i].lines, form == FlatForm::verbatim);
    if (raw[i].has_tags || raw[i].keys.size() != count) out.has_extended_values = true;
    FlatDocument& flat = out.documents.emplace_back(FlatDocument{.keys = std::move(raw[i].keys),
                                                                 .line_numbers = std::move(raw[i].lines),
                                                                 .empty_maps = std::move(raw[i].empty_maps)});
    if (!spring.empty() && raw[i].differs_for_spring)
      deduplicate_keys(flat.spring_keys.emplace(std::move(spring[i].keys)), spring[i].lines);
    if (document.format == ConfigFormat::env && form != FlatForm::verbatim) {
      for (const auto& [name, value] : document.roots[i]->children)
        flat.env_literals.push_back({std::string(name->text), std::string(document.slice(value->range))});
    }
    find_spring_directives(flat);
    out.quoted_paths.push_back(std::move(raw[i].quoted_paths));
  }
  return out;
}

}  // namespace

FlatValueType to_flat_type(NodeKind kind) {
  constexpr FlatValueType kTypes[] = {FlatValueType::null, FlatValueType::boolean,    FlatValueType::number,
                                      FlatValueType::text, FlatValueType::empty_list, FlatValueType::empty_map};
  return kTypes[std::to_underlying(kind)];
}

Result<FlatDocuments> flatten_document(const Document& document) {
  TRY(VerbatimFlatConfig flat, flatten_as(document, FlatForm::written, false));
  return std::move(flat.documents);
}

Result<FlatDocuments> flatten_config(ConfigFormat format, std::string_view content) {
  if (!can_flatten(format)) return FlatDocuments();
  TRY(const Document document, parse_document(format, content));
  return flatten_document(document);
}

Result<FlatDocuments> flatten_config_with_lines(ConfigFormat format, std::string_view content) {
  TRY(const Document document, parse_document(format, content));
  TRY(VerbatimFlatConfig flat, flatten_as(document, FlatForm::written, true));
  return std::move(flat.documents);
}

Result<VerbatimFlatConfig> flatten_verbatim(ConfigFormat format, std::string_view content) {
  TRY(const Document document, parse_document(format, content));
  return flatten_as(document, FlatForm::verbatim, true);
}

Result<VerbatimFlatConfig> flatten_document_verbatim(const Document& document) {
  return flatten_as(document, FlatForm::verbatim, false);
}

const FlatKeyValues& KeyReader::read(const FlatDocument& document) {
  if (document.env_literals.empty())
    return spelling_ == Spelling::spring && document.spring_keys ? *document.spring_keys : document.keys;
  FlatKeyValues& keys = expanded_.emplace_back();
  for (const FlatKeyValue& variable : document.env_literals)
    keys.push_back({variable.key, expander_.define(variable.key, variable.value)});
  std::vector<std::size_t> no_lines;
  deduplicate_keys(keys, no_lines);
  return keys;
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
                          std::span<const std::string> profiles, Spelling spelling) {
  KeyReader reader(spelling);
  const bool is_first = keys.empty();
  std::size_t merged = 0;
  for (const FlatDocument& document : documents) {
    if (!should_merge_document(document, profiles)) continue;
    std::ranges::copy(reader.read(document), std::back_inserter(keys));
    ++merged;
  }
  std::vector<std::size_t> no_lines;
  if (merged > 1 || !is_first) deduplicate_keys(keys, no_lines);
}

}  // namespace cc
