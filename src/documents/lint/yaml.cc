// YAML: documents, keys, anchors and texts.
#include <algorithm>
#include <cstdint>
#include <map>
#include <unordered_map>

#include <fmt/format.h>

#include "base/text/append_utf8.h"
#include "base/text/text.h"
#include "documents/formats/yaml_cpp_workarounds.h"
#include "documents/formats/yaml_visitor.h"
#include "documents/lint/file_kind_detector.h"
#include "documents/lint/format_rules.h"
#include "documents/lint/spring_key.h"
#include "documents/lint/yaml_plain_scalar.h"
#include "documents/lint/yaml_rules.h"
#include "documents/lint/yaml_structure.h"
#include "documents/lint/yaml_tagged_scalar.h"
#include "documents/lint/yaml_tags.h"
#include "documents/lint/yaml_text_scan.h"
#include "documents/lint/yaml_values.h"
#include "documents/lint/yaml_whitespace.h"

namespace cc::lint {
namespace {

using Kind = YamlNode::Kind;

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

class YamlLinter : public YamlVisitor {
 public:
  explicit YamlLinter(ProblemCollector& problems)
      : problems_(problems),
        content_(problems.content()),
        has_unusual_whitespace_(has_unusual_whitespace(content_)),
        spring_boot_(std::ranges::find(problems.parsers(), "spring-boot", &ParserSpec::name) !=
                     problems.parsers().end()),
        has_explicit_parsers_(std::ranges::any_of(problems.parsers(), &ParserSpec::is_user_specified)) {}

  void on_document(std::size_t offset) override {
    if (++documents_ == 2) second_document_ = offset;
    anchors_.clear();
    tags_.on_document(offset);
    check_duplicate_properties();
    same_values_.clear();
  }

  void on_anchor(std::string_view name, std::size_t offset) override {
    has_anchor_ = true;
    const auto other =
        std::ranges::find_if(name, [](unsigned char c) { return std::isalnum(c) == 0 && c != '-' && c != '_'; });
    if (other != name.end()) {
      const bool has_value = *other == ':' && other != name.begin() && std::next(other) != name.end();
      const bool is_mark = name.find_first_of(":./*&") != std::string_view::npos;
      problems_.add(has_value ? kColonInAnchorName
                    : is_mark ? kPunctuationInAnchorName
                              : kNonPortableAnchorName,
                    offset);
    }
    const auto [anchor, is_new] = anchors_.try_emplace(std::string(name));
    if (!is_new) problems_.add(kDuplicateAnchor, offset);
    anchored_ = &anchor->second;
  }

  void on_node(const YamlNode& node) override {
    const bool has_anchor = std::exchange(has_anchor_, false);
    if (has_anchor) *anchored_ = node.kind;
    const bool has_anchor_or_tag = has_anchor || !node.tag.empty();
    const std::size_t pos =
        has_anchor_or_tag && node.kind != Kind::null ? skip_anchor_and_tag(content_, node.offset) : node.offset;
    last_is_block_ = false;
    structure_.on_node(node, has_anchor_or_tag);
    if (open_.empty()) {
      check_root(node, pos);
    } else if (open_.size() == 1 && !open_[0].is_map && open_[0].items == 0) {
      check_first_item(node);
    }
    if (!node.tag.empty()) tags_.on_node(node);
    const bool is_merged = is_merge_key_ && !node.is_key;
    if (is_merged || (!open_.empty() && open_.back().is_merged)) check_merge_value(node, pos);
    // With a tag, texts in quotation marks and block texts are reported as plain ones.
    const bool has_mark = !node.tag.empty() && !node.text.empty() && pos < content_.size() &&
                          std::string_view("\"'|>").contains(content_[pos]);
    switch (has_mark && node.kind == Kind::plain ? Kind::quoted : node.kind) {
      case Kind::plain:
        check_plain(node, pos);
        break;
      case Kind::quoted:
        check_quoted(node, pos);
        break;
      case Kind::null:
        if (!node.is_key) check_null(node, has_anchor);
        break;
      case Kind::alias:
        if (node.is_key && content_[std::min(content_.find_first_of(" \t\r\n", pos), content_.size()) - 1] == ':')
          problems_.add(kAliasAsKey, pos);
        break;
      case Kind::list:
      case Kind::map:
        if (node.is_key) problems_.add(kCollectionAsKey, pos);
        if (!node.is_in_flow || (!open_.empty() && open_.back().is_flow)) break;
        check_flow_collection(pos);
        break;
    }
    track_path(node, pos);
    if (is_merged && node.kind == Kind::list) open_.back().is_merged = true;
  }

  void on_collection_end() override {
    open_.pop_back();
    structure_.on_collection_end();
  }

  void finish() {
    check_duplicate_properties();
    if (documents_ > 1 && (has_explicit_parsers_ || !tool_.supports_multiple_documents()))
      problems_.add(kMultipleDocuments, second_document_);
    tags_.finish();
    if (last_is_block_ && !content_.ends_with('\n') && !content_.ends_with('\r'))
      problems_.add(kBlockScalarWithoutFinalNewline, content_.size());
    if (content_.starts_with("%YAML") || content_.contains("\n%YAML "))
      problems_.add(kUnsupportedDirective, content_.find("%YAML"));
    check_directives();
    if (has_unusual_whitespace_) lint_yaml_whitespace(problems_, texts_, brackets_);
    lint_yaml_byte_order_marks(problems_);
    if (has_explicit_parsers_) return;
    problems_.filter_for_file_kind(tool_);
    if (letter_ && tool_.parses_y_n_as_boolean()) problems_.add(kSingleLetterBoolean, *letter_);
  }

 private:
  struct OpenCollection {
    bool is_map, is_flow;
    std::size_t offset;
    std::uint64_t path;
    std::uint64_t key_path;  // path of the next value
    std::size_t items = 0;
    bool is_in_list = false;  // or a list itself
    bool is_merged = false;   // the list of a merge key
  };

  void check_duplicate_properties() {
    std::ranges::sort(names_);
    for (std::size_t i = 1; i < names_.size(); ++i) {
      if (names_[i].first == names_[i - 1].first) problems_.add(kDuplicateProperty, names_[i].second);
    }
    names_.clear();
  }

  void check_root(const YamlNode& node, std::size_t pos) {
    if (node.kind == Kind::list && has_explicit_parsers_) problems_.add(kTopLevelList, pos);
    if (node.kind == Kind::plain || node.kind == Kind::quoted) problems_.add(kColonWithoutSpace, pos);
  }

  // A list of mappings at the top level is intentional.
  void check_first_item(const YamlNode& node) {
    if (node.kind != Kind::map && !has_explicit_parsers_) problems_.add(kTopLevelList, open_[0].offset);
  }

  void check_directives() {
    for (std::size_t line = 0; line < content_.size() && std::string_view("#%\r\n").contains(content_[line]);
         line = find_next_line(content_, line)) {
      const std::string_view rest = content_.substr(line);
      if (rest.starts_with('%') && !rest.starts_with("%YAML") && !rest.starts_with("%TAG"))
        problems_.add(kUnknownDirective, line);
    }
  }

  // The value of a merge key must be a mapping, or a list of mappings. A missing value is reported by check_null().
  void check_merge_value(const YamlNode& node, std::size_t pos) {
    Kind kind = node.kind;
    if (kind == Kind::alias) {
      const std::size_t end = std::min(content_.find_first_of(" \t\r\n,]}", pos), content_.size());
      const auto anchor = anchors_.find(content_.substr(pos + 1, end - pos - 1));
      kind = anchor == anchors_.end() ? Kind::map : anchor->second;
    } else if (kind == Kind::null) {
      return;
    }
    if (kind != Kind::map && kind != Kind::list) problems_.add(kMergeKeyWithScalar, pos);
  }

  void check_plain(const YamlNode& node, std::size_t pos) {
    const std::string_view text = node.text;
    if (text.size() == 1 && !letter_ && node.tag.empty() && std::string_view("yYnN").contains(text)) letter_ = pos;
    if (node.is_key) {
      if (has_explicit_parsers_ && text != "<<") lint_spring_key(problems_, text, pos);
      if (text.size() > 1024) problems_.add(kLongKey, pos);
      if (text.starts_with("\xC2\xA0") || text.starts_with("\xE3\x80\x80")) problems_.add(kUnicodeSpace, pos);
      key_offset_ = pos;
      has_tight_colon_ = node.is_in_flow && text.contains(':');
      if (has_explicit_parsers_ && text == "1" && open_.back().items == 0) problems_.add(kListNotZeroBased, pos);
      if (open_.size() <= 3) tool_.on_key(text, open_.size(), !open_[0].is_map);
      is_merge_key_ = text == "<<";
      if (is_merge_key_) problems_.add(kUnsupportedMergeKey, pos);
    } else if (text.starts_with('-') && text.contains(" -") && text[1] != ' ' && text[1] != '-' &&
               !text.contains('=') &&  // options of a command
               content_.substr(pos, text.size()).find_first_of("\r\n") != std::string_view::npos) {
      problems_.add(kDashWithoutSpace, pos);
    }
    if (node.is_in_flow && text.starts_with(':')) problems_.add(kFlowScalarLeadingColon, pos);
    if (!node.tag.empty()) return;
    if (text == "<<" && !node.is_key) return problems_.add(kMergeKeyAsValue, pos, values_.make_quoting_fix(text, pos));
    if (text == "=" && node.is_key) return;
    if (might_parsers_disagree(text)) return values_.check_scalar(node, pos, key_offset_);
    if (text.ends_with('0') && values_.looks_like_version(text, key_offset_)) problems_.add(kTrailingZero, pos);
  }

  void check_quoted(const YamlNode& node, std::size_t pos) {
    if (pos >= content_.size()) return;
    const char mark = content_[pos];
    if (mark == '|' || mark == '>') return check_block(node, pos);
    if (mark != '"' && mark != '\'') return;
    const std::size_t end = skip_quoted(content_, pos);
    if (has_unusual_whitespace_) texts_.push_back({pos, end, true});
    if (end < content_.size() && content_[end] == '#')
      problems_.add(kCommentWithoutSpace, end, Replacement{end, 0, " "});
    const std::string_view source = content_.substr(pos, end - pos);
    if (node.is_key) {
      key_offset_ = pos;
      has_tight_colon_ = is_merge_key_ = false;
      if (has_explicit_parsers_) lint_spring_key(problems_, node.text, pos);
    }
    if (mark == '"') check_escapes(source, pos);
    if (!node.is_in_flow && !open_.empty()) check_continuation_lines(pos, end);
  }

  void check_escapes(std::string_view source, std::size_t pos) {
    for (std::size_t i = source.find('\\'); i != std::string_view::npos; i = source.find('\\', i + 2)) {
      const std::string_view rest = source.substr(i);
      if (rest.starts_with("\\/")) {
        problems_.add(kEscapedSlash, pos + i, Replacement{pos + i, 2, "/"});
      } else if (rest.starts_with("\\'")) {
        problems_.add(kEscapedApostrophe, pos + i, Replacement{pos + i, 2, "'"});
      } else if (const std::optional<char32_t> character = decode_surrogate_pair(rest)) {
        std::string utf8;
        append_utf8(utf8, *character);
        problems_.add(kEscapedSurrogatePair, pos + i, Replacement{pos + i, kEscapedSurrogatePairLength, utf8});
        i += kEscapedSurrogatePairLength - 2;
      }
    }
  }

  void check_block(const YamlNode& node, std::size_t pos) {
    last_is_block_ = true;
    const std::size_t line_end = std::min(content_.find_first_of("\r\n", pos), content_.size());
    const std::string_view header = content_.substr(pos + 1, line_end - pos - 1);
    const std::size_t rest = header.find_first_not_of("+-0123456789 \t");
    if (rest != std::string_view::npos && header[rest] != '#') return problems_.add(kTextAfterBlockScalarHeader, pos);
    if (node.text.empty() && !header.empty()) return problems_.add(kEmptyBlockScalar, pos);
    std::size_t max_indent = 0;
    for (std::size_t line = find_next_line(content_, pos); line < content_.size();) {
      const std::size_t first = std::min(content_.find_first_not_of(' ', line), content_.size());
      if (first < content_.size() && content_[first] != '\n' && content_[first] != '\r') {
        const bool has_indentation = header.find_first_of("123456789") != std::string_view::npos;
        if (max_indent > first - line && !has_indentation) problems_.add(kBlockScalarLeadingSpaces, pos);
        if (content_[first] == '\t' && !has_indentation) problems_.add(kBlockScalarLeadingTab, first);
        break;
      }
      max_indent = std::max(max_indent, first - line);
      line = find_next_line(content_, first);
    }
    if (!has_unusual_whitespace_) return;
    // "|2": the first line can be indented more than the others.
    const std::size_t digit = header.substr(0, header.find_first_of(" \t")).find_first_of("123456789");
    const std::size_t parent_column = open_.empty() ? 0 : column_at(content_, open_.back().offset);
    const std::size_t indentation =
        digit == std::string_view::npos ? 0 : parent_column + static_cast<std::size_t>(header[digit] - '0');
    texts_.push_back({pos, skip_block_scalar(content_, pos, indentation)});
  }

  // A value with several lines. js-yaml 5 requires each to be indented more than the key.
  void check_continuation_lines(std::size_t pos, std::size_t end) {
    const std::size_t min_column = column_at(content_, open_.back().offset);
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

  void check_flow_collection(std::size_t pos) {
    if (open_.empty() && !has_unusual_whitespace_) return;
    const std::size_t end = find_flow_collection_end(content_, pos);
    if (has_unusual_whitespace_) brackets_.push_back({pos, end});
    if (!open_.empty()) check_continuation_lines(pos, end);
  }

  void check_null(const YamlNode& node, bool has_anchor) {
    if (std::exchange(is_merge_key_, false)) return problems_.add(kMergeKeyWithNull, key_offset_);
    if (has_anchor) return problems_.add(kAnchorWithoutValue, node.offset);
    if (open_.empty() || !open_.back().is_map) return;
    if (node.is_in_flow) {
      if (std::exchange(has_tight_colon_, false)) return problems_.add(kFlowColonWithoutSpace, key_offset_);
      if (node.offset > 0 && node.offset < content_.size() && content_[node.offset - 1] == ':')
        problems_.add(kFlowColonWithoutValue, node.offset - 1);
      return;
    }
    // The value begins after the colon of the key.
    std::size_t pos = key_offset_;
    if (is_quote_at(content_, pos)) pos = skip_quoted(content_, pos);
    const std::size_t line_end = std::min(content_.find_first_of("\r\n", pos), content_.size());
    for (; pos < line_end; ++pos) {
      if (content_[pos] == ':' && (pos + 1 == line_end || content_[pos + 1] == ' ' || content_[pos + 1] == '\t')) break;
    }
    pos = std::min(content_.find_first_not_of(" \t", std::min(pos + 1, line_end)), line_end);
    if (pos < line_end && content_[pos] != '#') return;  // null or ~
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

  // Finds keys that are the same Spring Boot property, and keys with the same number.
  void track_path(const YamlNode& node, std::size_t pos) {
    const bool is_collection = node.kind == Kind::list || node.kind == Kind::map;
    std::uint64_t path = kEmptyPath;
    if (!open_.empty()) {
      OpenCollection& parent = open_.back();
      if (node.is_key) {
        parent.key_path =
            hash_path_segment(parent.path == kEmptyPath ? kEmptyPath : hash_path_segment(parent.path, "."), node.text);
        if (node.kind == Kind::plain) {
          check_equivalent_keys(node, pos);
          if (parent.is_in_list && spring_boot_) check_list_key(node.text, pos);
        } else if (node.kind == Kind::null && parent.is_in_list) {
          problems_.add(kNonStringListKey, pos);
        }
        ++parent.items;
      } else {
        if (!parent.is_map) parent.key_path = hash_path_segment(parent.path, fmt::format("[{}]", parent.items++));
        is_merge_key_ = false;
      }
      path = parent.key_path;
      if (spring_boot_ && !is_collection && !node.is_key) {
        names_.push_back({path, parent.is_map ? key_offset_ : pos});
      }
    }
    if (is_collection) {
      const bool is_map = node.kind == Kind::map;
      open_.push_back({.is_map = is_map,
                       .is_flow = node.is_in_flow,
                       .offset = pos,
                       .path = path,
                       .key_path = path,
                       .is_in_list = !is_map || (!open_.empty() && open_.back().is_in_list)});
    }
  }

  void check_list_key(std::string_view text, std::size_t pos) {
    static const ParserSpec boot = *resolve_parser("spring-boot");
    if (is_boolean_literal(text) || !interpret_plain_scalar(boot, text).starts_with('"'))
      problems_.add(kNonStringListKey, pos);
  }

  // 1 and 0x1, true and True; for Spring Boot also yes and true.
  void check_equivalent_keys(const YamlNode& node, std::size_t pos) {
    static const ParserSpec boot = *resolve_parser("spring-boot");
    const std::string_view text = node.text;
    if (text.empty() || !(std::string_view("0123456789-+.").contains(text[0]) ||
                          (text.size() <= 5 && (might_parsers_disagree(text) || is_boolean_literal(text)))))
      return;
    const std::string value = interpret_key(boot, text);
    if (value.starts_with('"')) return;
    const auto [same, is_new] = same_values_.try_emplace(fmt::format("{} {}", open_.back().offset, value), text);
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
    problems_.add(with_message(
        {.severity = severity, .code = kCode, .offset = pos, .interpretations = std::move(interpretations)}, summary,
        errors::FixQuoteString{}));
  }

  ProblemCollector& problems_;
  std::string_view content_;
  YamlStructureLinter structure_{problems_};
  YamlTagLinter tags_{problems_};
  YamlValueLinter values_{problems_};
  bool has_unusual_whitespace_;  // whitespace that parsers treat differently, such as tabs
  bool spring_boot_, has_explicit_parsers_;
  std::vector<OpenCollection> open_;
  std::vector<YamlNodeRange> texts_, brackets_;  // only with such whitespace
  std::size_t documents_ = 0;
  std::map<std::string, Kind, std::less<>> anchors_;          // each with the kind of its node
  Kind* anchored_ = nullptr;                                  // kind of the last anchor
  std::vector<std::pair<std::uint64_t, std::size_t>> names_;  // hash of the value's path, its offset
  std::unordered_map<std::string, std::string> same_values_;  // canonical key → the first key with it
  std::size_t key_offset_ = 0;
  FileKindDetector tool_;
  std::size_t second_document_ = 0;
  std::optional<std::size_t> letter_;  // the first y or n
  bool has_anchor_ = false, is_merge_key_ = false, has_tight_colon_ = false, last_is_block_ = false;
};

}  // namespace

Result<> lint_yaml(ProblemCollector& problems) {
  YamlLinter linter(problems);
  TRYV(visit_yaml(problems.content(), linter));
  linter.finish();
  return {};
}

}  // namespace cc::lint
