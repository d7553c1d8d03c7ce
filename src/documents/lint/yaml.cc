// YAML: documents, keys, anchors and texts.
#include <algorithm>
#include <cstdint>
#include <set>
#include <unordered_map>

#include <boost/unordered/unordered_flat_set.hpp>
#include <fmt/compile.h>
#include <fmt/format.h>

#include "base/text/append_utf8.h"
#include "base/text/text.h"
#include "documents/formats/yaml_escapes.h"
#include "documents/lint/file_kind_detector.h"
#include "documents/lint/format_rules.h"
#include "documents/lint/spring_key.h"
#include "documents/lint/yaml_plain_scalar.h"
#include "documents/lint/yaml_rules.h"
#include "documents/lint/yaml_tagged_scalar.h"
#include "documents/lint/yaml_tags.h"
#include "documents/lint/yaml_values.h"
#include "documents/lint/yaml_whitespace.h"

namespace cc::lint {
namespace {

constexpr std::uint64_t kEmptyPath = 0xCBF29CE484222325;

// Hashes the name so that names of the same Spring Boot property are equal: my-key and myKey.
std::uint64_t hash_path_segment(std::uint64_t path, std::string_view name) {
  char before = 0;
  for (char c : name) {
    if (c != '-') {
      const bool is_hump = c >= 'A' && c <= 'Z' && before >= 'a' && before <= 'z';
      path = (path ^ static_cast<unsigned char>(is_hump ? to_ascii_lower(c) : c)) * 0x100000001B3;
    }
    before = c;
  }
  return path;
}

class YamlLinter {
 public:
  explicit YamlLinter(ProblemCollector& problems)
      : problems_(problems),
        content_(problems.content()),
        has_unusual_whitespace_(has_unusual_whitespace(content_)),
        spring_boot_(std::ranges::find(problems.parsers(), "spring-boot", &ParserSpec::name) !=
                     problems.parsers().end()) {}

  void check(const Document& document) {
    for (const DocumentNode* root : document.roots) {
      check_root(*root);
      visit(*root, {});
      check_duplicate_properties();
      anchors_.clear();
      same_values_.clear();
    }
    if (document.yaml_document_offsets.size() > 1 &&
        (problems_.has_explicit_parsers() || !tool_.supports_multiple_documents()))
      problems_.add(kMultipleDocuments, document.yaml_document_offsets[1]);
    tags_.finish();
    if (last_is_block_ && !content_.ends_with('\n') && !content_.ends_with('\r'))
      problems_.add(kBlockScalarWithoutFinalNewline, content_.size());
    if (content_.starts_with("%YAML") || content_.contains("\n%YAML "))
      problems_.add(kUnsupportedDirective, content_.find("%YAML"));
    if (has_unusual_whitespace_) lint_yaml_whitespace(problems_, texts_, brackets_);
    lint_yaml_byte_order_marks(problems_);
    if (problems_.has_explicit_parsers()) return;
    problems_.filter_for_file_kind(tool_);
    if (letter_ && tool_.parses_y_n_as_boolean()) problems_.add(kSingleLetterBoolean, *letter_);
  }

 private:
  // Where a node is.
  struct Place {
    const DocumentNode* parent = nullptr;
    const DocumentNode* key = nullptr;  // the node itself, or the key whose value it is
    std::size_t depth = 0;
    std::uint64_t path = kEmptyPath;
    bool is_in_flow = false, is_in_list = false;
  };

  void visit(const DocumentNode& node, const Place& place) {
    const bool is_key = place.key == &node;
    last_is_block_ = false;
    if (is_key) key_offset_ = node.range.begin;
    if (node.alias_target != nullptr) {
      if (is_key && content_.substr(node.range.end).starts_with(':')) problems_.add(kAliasAsKey, node.offset);
    } else {
      if (node.properties != nullptr) check_properties(node, is_key);
      if (node.is_collection()) {
        visit_collection(node, place);
      } else if (node.style == NodeStyle::block) {
        check_block(node);
      } else if (node.style == NodeStyle::quoted) {
        check_quoted(node, place);
      } else if (node.kind != NodeKind::null || !node.tag().empty()) {
        check_plain(node, place);
      } else if (!is_key) {
        check_null(node, place);
      } else if (place.is_in_list) {
        problems_.add(kNonStringListKey, node.range.begin);
      }
    }
    if (spring_boot_ && !is_key && place.parent != nullptr && !is_collection_or_merged(node, place))
      names_.emplace_back(place.path, (place.key != nullptr ? place.key : &node)->range.begin);
  }

  static bool is_merge_key(const DocumentNode* key) {
    return key != nullptr && key->text == "<<" && key->style == NodeStyle::plain;
  }
  static bool is_collection_or_merged(const DocumentNode& node, const Place& place) {
    return (node.is_collection() && node.alias_target == nullptr) || is_merge_key(place.key);
  }

  void visit_collection(const DocumentNode& node, const Place& place) {
    if (place.key == &node) problems_.add(kCollectionAsKey, node.range.begin);
    if (node.style == NodeStyle::flow && !place.is_in_flow) {
      if (has_unusual_whitespace_) brackets_.push_back({node.range.begin, node.range.end});
      check_continuation_lines(node, place);
    }
    Place inner{.parent = &node,
                .depth = place.depth + 1,
                .is_in_flow = place.is_in_flow || node.style == NodeStyle::flow,
                .is_in_list = place.is_in_list || node.kind == NodeKind::list};
    const std::uint64_t prefix = place.path == kEmptyPath ? kEmptyPath : hash_path_segment(place.path, ".");
    std::size_t index = 0;
    for (const auto& [key, value] : node.written_children) {
      inner.key = key;
      inner.path = key != nullptr ? hash_path_segment(prefix, key->text)
                                  : hash_path_segment(place.path, fmt::format(FMT_COMPILE("[{}]"), index++));
      if (key != nullptr) visit(*key, inner);
      if (is_merge_key(key)) check_merge_value(*key, *value);
      visit(*value, inner);
    }
  }

  void check_properties(const DocumentNode& node, bool is_key) {
    if (!node.tag().empty()) tags_.on_node(node, is_key);
    const std::string_view anchor = node.properties->anchor;
    if (anchor.empty()) return;
    if (!anchors_.insert(anchor).second) problems_.add(kDuplicateAnchor, node.offset);
    const bool follows_directly = node.range.size() != 0 && node.range.begin == node.offset + 1 + anchor.size();
    if (follows_directly) problems_.add(kColonInAnchorName, node.offset);
  }

  void check_duplicate_properties() {
    boost::unordered_flat_set<std::uint64_t> seen(names_.size());
    for (const auto [path, offset] : names_) {
      if (!seen.insert(path).second) problems_.add(kDuplicateProperty, offset);
    }
    names_.clear();
  }

  void check_root(const DocumentNode& root) {
    is_top_list_ = root.kind == NodeKind::list;
    if (!root.is_collection()) problems_.add(kColonWithoutSpace, root.range.begin);
    if (!is_top_list_ || root.tag() == "!!set") return;
    // A list of mappings at the top level is intentional.
    if (problems_.has_explicit_parsers() || (!root.children.empty() && root.children[0].value->kind != NodeKind::map))
      problems_.add(kTopLevelList, root.range.begin);
  }

  // The value of a merge key must be a mapping, or a list of mappings.
  void check_merge_value(const DocumentNode& key, const DocumentNode& value) {
    if (value.kind == NodeKind::null && value.alias_target == nullptr)
      return problems_.add(kMergeKeyWithNull, key.range.begin);
    if (!value.is_collection()) problems_.add(kMergeKeyWithScalar, value.range.begin);
    if (value.kind != NodeKind::list) return;
    for (const ChildNode& item : value.written_children) {
      if (!item.value->is_collection()) problems_.add(kMergeKeyWithScalar, item.value->range.begin);
    }
  }

  void check_plain(const DocumentNode& node, const Place& place) {
    const std::string_view text = node.text;
    const std::size_t pos = node.range.begin;
    const bool is_key = place.key == &node;
    if (text.size() == 1 && !letter_ && node.tag().empty() && std::string_view("yYnN").contains(text)) letter_ = pos;
    if (is_key) {
      if (text != "<<") lint_spring_key(problems_, text, pos);
      if (text.starts_with("\xC2\xA0") || text.starts_with("\xE3\x80\x80")) problems_.add(kUnicodeSpace, pos);
      if (problems_.has_explicit_parsers() && text == "1" && place.parent->written_children[0].key == &node)
        problems_.add(kListNotZeroBased, pos);
      if (place.depth <= 3) tool_.on_key(text, place.depth, is_top_list_);
      if (text == "<<") problems_.add(kUnsupportedMergeKey, pos);
      check_equivalent_keys(node, *place.parent);
      if (place.is_in_list && spring_boot_) check_list_key(text, pos);
    } else if (text.starts_with('-') && text.contains(" -") && text[1] != ' ' && text[1] != '-' &&
               !text.contains('=') &&  // options of a command
               content_.substr(pos, text.size()).find_first_of("\r\n") != std::string_view::npos) {
      problems_.add(kDashWithoutSpace, pos);
    }
    if (!node.tag().empty()) return;
    if (text == "<<" && !is_key) return problems_.add(kMergeKeyAsValue, pos, make_quoting_fix(content_, text, pos));
    if (text == "=" && is_key) return;
    if (might_parsers_disagree(text)) return lint_ambiguous_scalar(problems_, node, is_key, key_offset_);
    if (text.ends_with('0') && looks_like_version(content_, text, key_offset_)) problems_.add(kTrailingZero, pos);
  }

  void check_quoted(const DocumentNode& node, const Place& place) {
    const auto [pos, end] = node.range;
    if (has_unusual_whitespace_) texts_.push_back({pos, end, true});
    if (end < content_.size() && content_[end] == '#')
      problems_.add(kCommentWithoutSpace, end, Replacement{end, 0, " "});
    if (place.key == &node) lint_spring_key(problems_, node.text, pos);
    if (content_[pos] == '"') check_escapes(content_.substr(pos, end - pos), pos);
    if (!place.is_in_flow) check_continuation_lines(node, place);
  }

  void check_escapes(std::string_view source, std::size_t pos) {
    for (std::size_t i = source.find('\\'); i != std::string_view::npos; i = source.find('\\', i + 2)) {
      const std::string_view rest = source.substr(i);
      if (rest.starts_with("\\/")) {
        problems_.add(kEscapedSlash, pos + i, Replacement{pos + i, 2, "/"});
      } else if (const std::optional<char32_t> character = decode_surrogate_pair(rest)) {
        std::string utf8;
        append_utf8(utf8, *character);
        problems_.add(kEscapedSurrogatePair, pos + i, Replacement{pos + i, kEscapedSurrogatePairLength, utf8});
        i += kEscapedSurrogatePairLength - 2;
      }
    }
  }

  void check_block(const DocumentNode& node) {
    last_is_block_ = true;
    const auto [pos, end] = node.range;
    const bool has_header = pos + 1 < content_.size() && content_[pos + 1] != '\n' && content_[pos + 1] != '\r';
    if (node.text.empty() && has_header) problems_.add(kEmptyBlockScalar, pos);
    if (has_unusual_whitespace_) texts_.push_back({pos, end});
  }

  // A value with several lines. js-yaml 5 requires each to be indented more than the key.
  void check_continuation_lines(const DocumentNode& node, const Place& place) {
    const auto [pos, end] = node.range;
    if (place.parent == nullptr || !content_.substr(pos, end - pos).contains('\n')) return;
    const std::size_t min_column =
        column_at(content_, place.key != nullptr ? place.key->offset : content_.rfind('-', node.offset));
    for (std::size_t line = find_next_line(content_, pos); line < end; line = find_next_line(content_, line)) {
      const std::size_t first = content_.find_first_not_of(" \t", line);
      if (first >= end || content_[first] == '\n' || content_[first] == '\r') continue;
      const std::size_t indent = content_.find_first_not_of(' ', line) - line;
      if (indent <= min_column && line + indent == first) return problems_.add(kInsufficientIndentation, first);
      if (indent <= min_column)  // a tab is no indentation
        return problems_.add(kInsufficientIndentation, first,
                             Replacement{line, first - line, std::string(min_column + 2, ' ')});
    }
  }

  void check_null(const DocumentNode& node, const Place& place) {
    if (is_merge_key(place.key)) return;
    if (node.properties != nullptr) return problems_.add(kAnchorWithoutValue, node.offset);
    if (place.key == nullptr) return;
    if (place.is_in_flow) {
      if (place.key->style == NodeStyle::plain && place.key->text.contains(':'))
        problems_.add(kFlowColonWithoutSpace, key_offset_);
      return;
    }
    if (node.range.size() != 0) return;  // null or ~
    const std::size_t line_end = std::min(content_.find_first_of("\r\n", node.range.end), content_.size());
    const std::size_t pos = std::min(content_.find_first_not_of(" \t", node.range.end), line_end);
    if (pos < line_end && content_[pos] != '#') return;
    // A single word, as a#x in a password; "# x" and "#see below" are comments.
    if (pos + 1 < line_end && std::string_view("#!-=").find(content_[pos + 1]) == std::string_view::npos &&
        content_.substr(pos, line_end - pos).find_first_of(" \t") == std::string_view::npos)
      return problems_.add(kCommentAsValue, pos);
    const std::size_t column = column_at(content_, key_offset_);
    const std::size_t next = find_next_line(content_, line_end);
    const std::size_t hash = content_.find_first_not_of(" \t", next);
    if (hash == std::string_view::npos || content_[hash] != '#' || hash - next <= column) return;
    const std::size_t comment_end = std::min(content_.find_first_of("\r\n", hash), content_.size());
    const std::string_view comment = content_.substr(hash, comment_end - hash);
    const std::size_t colon = comment.find(':');
    if (colon != std::string_view::npos && (colon + 1 == comment.size() || comment[colon + 1] == ' ') &&
        comment.substr(0, colon).find_first_not_of("# ") != std::string_view::npos && !comment.contains("- ")) {
      problems_.add(kCommentedOutMapping, key_offset_);
    }
  }

  void check_list_key(std::string_view text, std::size_t pos) {
    static const ParserSpec boot = *resolve_parser("spring-boot");
    if (text.size() > 5 && text[0] >= 'A') return;
    if (is_boolean_literal(text) || !interpret_plain_scalar(boot, text).starts_with('"'))
      problems_.add(kNonStringListKey, pos);
  }

  // 1 and 0x1, true and True; for Spring Boot also yes and true.
  void check_equivalent_keys(const DocumentNode& node, const DocumentNode& map) {
    static const ParserSpec boot = *resolve_parser("spring-boot");
    const std::string_view text = node.text;
    if (text.empty() || !(std::string_view("0123456789-+.").contains(text[0]) ||
                          (text.size() <= 5 && (might_parsers_disagree(text) || is_boolean_literal(text)))))
      return;
    const std::string value = interpret_key(boot, text);
    if (value.starts_with('"')) return;
    const auto [same, is_new] = same_values_.try_emplace(fmt::format("{} {}", fmt::ptr(&map), value), text);
    if (is_new) return;
    const std::string& first = same->second;
    std::vector<ParserInterpretation> interpretations =
        problems_.group_parsers_by_interpretation([&](const ParserSpec& parser) -> std::string {
          if (!are_equivalent_keys(parser, first, text)) return "";
          return parser.name == "pyyaml" ? kParsedAsDuplicateKey : kParsedAsInvalid;
        });
    if (interpretations.empty()) return;
    static const ParserSpec script = *resolve_parser("js-yaml");
    const Severity severity = are_equivalent_keys(boot, first, text) && are_equivalent_keys(script, first, text)
                                  ? Severity::error
                                  : Severity::warning;
    constexpr std::string_view kCode = "yaml-same-key";
    if (problems_.has_reached_problem_limit(severity, kCode)) return;
    const LocalizedMessage summary = append_interpretations(
        errors::LintSameKey{.text = truncate_for_message(text), .first = truncate_for_message(first)}, interpretations);
    problems_.add(with_message({.severity = severity,
                                .code = kCode,
                                .offset = node.range.begin,
                                .interpretations = std::move(interpretations)},
                               summary, errors::FixQuoteString{}));
  }

  ProblemCollector& problems_;
  std::string_view content_;
  YamlTagLinter tags_{problems_};
  bool has_unusual_whitespace_;  // whitespace that parsers treat differently, such as tabs
  bool spring_boot_;
  std::vector<YamlNodeRange> texts_, brackets_;  // only with such whitespace
  std::set<std::string_view> anchors_;
  std::vector<std::pair<std::uint64_t, std::size_t>> names_;  // hash of the value's path, its offset
  std::unordered_map<std::string, std::string> same_values_;  // canonical key → the first key with it
  std::size_t key_offset_ = 0;
  FileKindDetector tool_;
  std::optional<std::size_t> letter_;  // the first y or n
  bool is_top_list_ = false, last_is_block_ = false;
};

}  // namespace

void lint_yaml(const Document& document, ProblemCollector& problems) {
  YamlLinter(problems).check(document);
}

}  // namespace cc::lint
