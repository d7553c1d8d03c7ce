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
#include "documents/lint/format_rules.h"
#include "documents/lint/spring_key.h"
#include "documents/lint/tool_files.h"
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
std::uint64_t with_name(std::uint64_t path, std::string_view name) {
  char before = 0;
  for (char c : name) {
    if (c != '-') {
      const bool is_hump = c >= 'A' && c <= 'Z' && before >= 'a' && before <= 'z';
      path = (path ^ static_cast<unsigned char>(is_hump ? lower(c) : c)) * 0x100000001B3;
    }
    before = c;
  }
  return path;
}

class Linter : public YamlVisitor {
 public:
  explicit Linter(Problems& problems)
      : problems_(problems),
        content_(problems.content()),
        has_blanks_(has_unusual_blanks(content_)),
        spring_boot_(std::ranges::find(problems.readers(), "spring-boot", &Reader::name) != problems.readers().end()),
        is_named_(std::ranges::any_of(problems.readers(), &Reader::is_named)) {}

  void document(std::size_t offset) override {
    if (++documents_ == 2) second_document_ = offset;
    anchors_.clear();
    tags_.document(offset);
    same_properties();
    same_values_.clear();
  }

  void anchor(std::string_view name, std::size_t offset) override {
    has_anchor_ = true;
    const auto other =
        std::ranges::find_if(name, [](unsigned char c) { return std::isalnum(c) == 0 && c != '-' && c != '_'; });
    if (other != name.end()) {
      const bool has_value = *other == ':' && other != name.begin() && std::next(other) != name.end();
      const bool is_mark = name.find_first_of(":./*&") != std::string_view::npos;
      problems_.add(has_value ? kAnchorColon : is_mark ? kAnchorMark : kAnchorName, offset);
    }
    const auto [anchor, is_new] = anchors_.try_emplace(std::string(name));
    if (!is_new) problems_.add(kAnchorTwice, offset);
    anchored_ = &anchor->second;
  }

  void node(const YamlNode& node) override {
    const bool has_anchor = std::exchange(has_anchor_, false);
    if (has_anchor) *anchored_ = node.kind;
    const bool has_properties = has_anchor || !node.tag.empty();
    const std::size_t at =
        has_properties && node.kind != Kind::null ? skip_properties(content_, node.offset) : node.offset;
    last_is_block_ = false;
    structure_.node(node, has_properties);
    if (open_.empty()) {
      root(node, at);
    } else if (open_.size() == 1 && !open_[0].is_map && open_[0].items == 0) {
      first_item(node);
    }
    if (!node.tag.empty()) tags_.node(node);
    const bool is_merged = is_merge_key_ && !node.is_key;
    if (is_merged || (!open_.empty() && open_.back().is_merged)) merged(node, at);
    // With a tag, texts in quotation marks and block texts are reported as plain ones.
    const bool has_mark = !node.tag.empty() && !node.text.empty() && at < content_.size() &&
                          std::string_view("\"'|>").contains(content_[at]);
    switch (has_mark && node.kind == Kind::plain ? Kind::quoted : node.kind) {
      case Kind::plain:
        plain(node, at);
        break;
      case Kind::quoted:
        text(node, at);
        break;
      case Kind::null:
        if (!node.is_key) nothing(node, has_anchor);
        break;
      case Kind::alias:
        if (node.is_key && content_[std::min(content_.find_first_of(" \t\r\n", at), content_.size()) - 1] == ':')
          problems_.add(kAliasKey, at);
        break;
      case Kind::list:
      case Kind::map:
        if (node.is_key) problems_.add(kCollectionKey, at);
        if (!node.is_in_flow || (!open_.empty() && open_.back().is_flow)) break;
        brackets(at);
        break;
    }
    place(node, at);
    if (is_merged && node.kind == Kind::list) open_.back().is_merged = true;
  }

  void end() override {
    open_.pop_back();
    structure_.end();
  }

  void finish() {
    same_properties();
    if (documents_ > 1 && (is_named_ || !tool_.takes_documents())) problems_.add(kYamlDocuments, second_document_);
    tags_.finish();
    if (last_is_block_ && !content_.ends_with('\n') && !content_.ends_with('\r'))
      problems_.add(kBlockEnd, content_.size());
    if (content_.starts_with("%YAML") || content_.contains("\n%YAML "))
      problems_.add(kDirective, content_.find("%YAML"));
    unknown_directives();
    if (has_blanks_) lint_yaml_blanks(problems_, texts_, brackets_);
    lint_yaml_marks(problems_);
    if (is_named_) return;
    problems_.keep_for(tool_);
    if (letter_ && tool_.reads_letters()) problems_.add(kLetter, *letter_);
  }

 private:
  struct Open {
    bool is_map, is_flow;
    std::size_t offset;
    std::uint64_t path;
    std::uint64_t key_path;  // path of the next value
    std::size_t items = 0;
    bool is_in_list = false;  // or a list itself
    bool is_merged = false;   // the list of a merge key
  };

  void same_properties() {
    std::ranges::sort(names_);
    for (std::size_t i = 1; i < names_.size(); ++i) {
      if (names_[i].first == names_[i - 1].first) problems_.add(kSameProperty, names_[i].second);
    }
    names_.clear();
  }

  void root(const YamlNode& node, std::size_t at) {
    if (node.kind == Kind::list && is_named_) problems_.add(kTopList, at);
    if (node.kind == Kind::plain || node.kind == Kind::quoted) problems_.add(kNoMapping, at);
  }

  // A list of mappings at the top level is intentional.
  void first_item(const YamlNode& node) {
    if (node.kind != Kind::map && !is_named_) problems_.add(kTopList, open_[0].offset);
  }

  void unknown_directives() {
    for (std::size_t line = 0; line < content_.size() && std::string_view("#%\r\n").contains(content_[line]);
         line = next_line(content_, line)) {
      const std::string_view rest = content_.substr(line);
      if (rest.starts_with('%') && !rest.starts_with("%YAML") && !rest.starts_with("%TAG"))
        problems_.add(kUnknownDirective, line);
    }
  }

  // The value of a merge key must be a mapping, or a list of mappings. A missing value is reported by nothing().
  void merged(const YamlNode& node, std::size_t at) {
    Kind kind = node.kind;
    if (kind == Kind::alias) {
      const std::size_t end = std::min(content_.find_first_of(" \t\r\n,]}", at), content_.size());
      const auto anchor = anchors_.find(content_.substr(at + 1, end - at - 1));
      kind = anchor == anchors_.end() ? Kind::map : anchor->second;
    } else if (kind == Kind::null) {
      return;
    }
    if (kind != Kind::map && kind != Kind::list) problems_.add(kMergeScalar, at);
  }

  void plain(const YamlNode& node, std::size_t at) {
    const std::string_view text = node.text;
    if (text.size() == 1 && !letter_ && node.tag.empty() && std::string_view("yYnN").contains(text)) letter_ = at;
    if (node.is_key) {
      if (is_named_ && text != "<<") lint_spring_key(problems_, text, at);
      if (text.size() > 1024) problems_.add(kLongKey, at);
      if (text.starts_with("\xC2\xA0") || text.starts_with("\xE3\x80\x80")) problems_.add(kWideBlank, at);
      key_offset_ = at;
      has_tight_colon_ = node.is_in_flow && text.contains(':');
      if (is_named_ && text == "1" && open_.back().items == 0) problems_.add(kListBegin, at);
      if (open_.size() <= 3) tool_.key(text, open_.size(), !open_[0].is_map);
      is_merge_key_ = text == "<<";
      if (is_merge_key_) problems_.add(kMergeKey, at);
    } else if (text.starts_with('-') && text.contains(" -") && text[1] != ' ' && text[1] != '-' &&
               !text.contains('=') &&  // options of a command
               content_.substr(at, text.size()).find_first_of("\r\n") != std::string_view::npos) {
      problems_.add(kDash, at);
    }
    if (node.is_in_flow && text.starts_with(':')) problems_.add(kFlowText, at);
    if (!node.tag.empty()) return;
    if (text == "<<" && !node.is_key) return problems_.add(kMergeText, at, values_.quotes(text, at));
    if (text == "=" && node.is_key) return;
    if (may_differ(text)) return values_.check(node, at, key_offset_);
    if (text.ends_with('0') && values_.looks_like_version(text, key_offset_)) problems_.add(kTrailingZero, at);
  }

  void text(const YamlNode& node, std::size_t at) {
    if (at >= content_.size()) return;
    const char mark = content_[at];
    if (mark == '|' || mark == '>') return block(node, at);
    if (mark != '"' && mark != '\'') return;
    const std::size_t end = end_of_quoted(content_, at);
    if (has_blanks_) texts_.push_back({at, end, true});
    if (end < content_.size() && content_[end] == '#') problems_.add(kTightComment, end, Replacement{end, 0, " "});
    const std::string_view source = content_.substr(at, end - at);
    if (node.is_key) {
      key_offset_ = at;
      has_tight_colon_ = is_merge_key_ = false;
      if (is_named_) lint_spring_key(problems_, node.text, at);
    }
    if (mark == '"') escapes(source, at);
    if (!node.is_in_flow && !open_.empty()) lines(at, end);
  }

  void escapes(std::string_view source, std::size_t at) {
    for (std::size_t i = source.find('\\'); i != std::string_view::npos; i = source.find('\\', i + 2)) {
      const std::string_view rest = source.substr(i);
      if (rest.starts_with("\\/")) {
        problems_.add(kEscapedSlash, at + i, Replacement{at + i, 2, "/"});
      } else if (rest.starts_with("\\'")) {
        problems_.add(kEscapedApostrophe, at + i, Replacement{at + i, 2, "'"});
      } else if (const std::optional<char32_t> character = character_of_halves(rest)) {
        std::string utf8;
        append_utf8(utf8, *character);
        problems_.add(kSurrogates, at + i, Replacement{at + i, kHalves, utf8});
        i += kHalves - 2;
      }
    }
  }

  void block(const YamlNode& node, std::size_t at) {
    last_is_block_ = true;
    const std::size_t line_end = std::min(content_.find_first_of("\r\n", at), content_.size());
    const std::string_view header = content_.substr(at + 1, line_end - at - 1);
    const std::size_t rest = header.find_first_not_of("+-0123456789 \t");
    if (rest != std::string_view::npos && header[rest] != '#') return problems_.add(kBlockHeader, at);
    if (node.text.empty() && !header.empty()) return problems_.add(kEmptyBlock, at);
    std::size_t longest = 0;
    for (std::size_t line = next_line(content_, at); line < content_.size();) {
      const std::size_t first = std::min(content_.find_first_not_of(' ', line), content_.size());
      if (first < content_.size() && content_[first] != '\n' && content_[first] != '\r') {
        const bool has_indentation = header.find_first_of("123456789") != std::string_view::npos;
        if (longest > first - line && !has_indentation) problems_.add(kBlockBlanks, at);
        if (content_[first] == '\t' && !has_indentation) problems_.add(kBlockTab, first);
        break;
      }
      longest = std::max(longest, first - line);
      line = next_line(content_, first);
    }
    if (!has_blanks_) return;
    // "|2": the first line can be indented more than the others.
    const std::size_t digit = header.substr(0, header.find_first_of(" \t")).find_first_of("123456789");
    const std::size_t around = open_.empty() ? 0 : column_of(content_, open_.back().offset);
    const std::size_t indentation =
        digit == std::string_view::npos ? 0 : around + static_cast<std::size_t>(header[digit] - '0');
    texts_.push_back({at, end_of_block(content_, at, indentation)});
  }

  // A value with several lines. js-yaml 5 requires each to be indented more than the key.
  void lines(std::size_t at, std::size_t end) {
    const std::size_t least = column_of(content_, open_.back().offset);
    for (std::size_t line = next_line(content_, at); line < end; line = next_line(content_, line)) {
      const std::size_t first = content_.find_first_not_of(" \t", line);
      if (first >= end || content_[first] == '\n' || content_[first] == '\r') continue;
      const std::size_t blanks = content_.find_first_not_of(' ', line) - line;
      if (blanks <= least && line + blanks == first) return problems_.add(kIndentation, first);
      if (blanks <= least)  // a tab is no indentation
        return problems_.add(kIndentation, first, Replacement{line, first - line, std::string(least + 2, ' ')});
    }
  }

  void brackets(std::size_t at) {
    if (open_.empty() && !has_blanks_) return;
    const std::size_t end = end_of_brackets(content_, at);
    if (has_blanks_) brackets_.push_back({at, end});
    if (!open_.empty()) lines(at, end);
  }

  void nothing(const YamlNode& node, bool has_anchor) {
    if (std::exchange(is_merge_key_, false)) return problems_.add(kMergeNothing, key_offset_);
    if (has_anchor) return problems_.add(kOnlyAnchor, node.offset);
    if (open_.empty() || !open_.back().is_map) return;
    if (node.is_in_flow) {
      if (std::exchange(has_tight_colon_, false)) return problems_.add(kFlowKey, key_offset_);
      if (node.offset > 0 && node.offset < content_.size() && content_[node.offset - 1] == ':')
        problems_.add(kFlowColon, node.offset - 1);
      return;
    }
    // The value begins after the colon of the key.
    std::size_t at = key_offset_;
    if (begins_quoted(content_, at)) at = end_of_quoted(content_, at);
    const std::size_t line_end = std::min(content_.find_first_of("\r\n", at), content_.size());
    for (; at < line_end; ++at) {
      if (content_[at] == ':' && (at + 1 == line_end || content_[at + 1] == ' ' || content_[at + 1] == '\t')) break;
    }
    at = std::min(content_.find_first_not_of(" \t", std::min(at + 1, line_end)), line_end);
    if (at < line_end && content_[at] != '#') return;  // null or ~
    // A single word, as a#x in a password; "# x" and "#see below" are comments.
    if (at + 1 < line_end && std::string_view("#!-=").find(content_[at + 1]) == std::string_view::npos &&
        content_.substr(at, line_end - at).find_first_of(" \t") == std::string_view::npos)
      return problems_.add(kOnlyComment, at);
    const std::size_t column = column_of(content_, key_offset_);
    const std::size_t next = next_line(content_, line_end);
    const std::size_t hash = content_.find_first_not_of(" \t", next);
    if (hash == std::string_view::npos || content_[hash] != '#' || hash - next <= column) return;
    const std::size_t comment_end = std::min(content_.find_first_of("\r\n", hash), content_.size());
    const std::string_view comment = content_.substr(hash, comment_end - hash);
    const std::size_t colon = comment.find(':');
    if (colon != std::string_view::npos && (colon + 1 == comment.size() || comment[colon + 1] == ' ') &&
        comment.substr(0, colon).find_first_not_of("# ") != std::string_view::npos && !comment.contains("- ")) {
      problems_.add(kOnlyComments, key_offset_);
    }
  }

  // Finds keys that are the same Spring Boot property, and keys with the same number.
  void place(const YamlNode& node, std::size_t at) {
    const bool is_collection = node.kind == Kind::list || node.kind == Kind::map;
    std::uint64_t path = kEmptyPath;
    if (!open_.empty()) {
      Open& around = open_.back();
      if (node.is_key) {
        around.key_path = with_name(around.path == kEmptyPath ? kEmptyPath : with_name(around.path, "."), node.text);
        if (node.kind == Kind::plain) {
          same_value(node, at);
          if (around.is_in_list && spring_boot_) key_in_list(node.text, at);
        } else if (node.kind == Kind::null && around.is_in_list) {
          problems_.add(kListKey, at);
        }
        ++around.items;
      } else {
        if (!around.is_map) around.key_path = with_name(around.path, fmt::format("[{}]", around.items++));
        is_merge_key_ = false;
      }
      path = around.key_path;
      if (spring_boot_ && !is_collection && !node.is_key) {
        names_.push_back({path, around.is_map ? key_offset_ : at});
      }
    }
    if (is_collection) {
      const bool is_map = node.kind == Kind::map;
      open_.push_back({.is_map = is_map,
                       .is_flow = node.is_in_flow,
                       .offset = at,
                       .path = path,
                       .key_path = path,
                       .is_in_list = !is_map || (!open_.empty() && open_.back().is_in_list)});
    }
  }

  void key_in_list(std::string_view text, std::size_t at) {
    static const Reader boot = *parse_reader("spring-boot");
    if (is_true_or_false(text) || !read_plain(boot, text).starts_with('"')) problems_.add(kListKey, at);
  }

  // 1 and 0x1, true and True; for Spring Boot also yes and true.
  void same_value(const YamlNode& node, std::size_t at) {
    static const Reader boot = *parse_reader("spring-boot");
    const std::string_view text = node.text;
    if (text.empty() || !(std::string_view("0123456789-+.").contains(text[0]) ||
                          (text.size() <= 5 && (may_differ(text) || is_true_or_false(text)))))
      return;
    const std::string value = read_key(boot, text);
    if (value.starts_with('"')) return;
    const auto [same, is_new] = same_values_.try_emplace(fmt::format("{} {}", open_.back().offset, value), text);
    if (is_new) return;
    const std::string& first = same->second;
    std::vector<Reading> read = problems_.readings([&](const Reader& reader) -> std::string {
      if (!is_one_key(reader, first, text)) return "";
      return reader.name == "pyyaml" ? kReadsSameKey : kReadsRefused;
    });
    if (read.empty()) return;
    static const Reader script = *parse_reader("js-yaml");
    const Severity severity =
        is_one_key(boot, first, text) && is_one_key(script, first, text) ? Severity::error : Severity::warning;
    constexpr std::string_view kCode = "yaml-same-key";
    if (problems_.is_full(severity, kCode)) return;
    const Phrase what = with_readings(errors::LintSameKey{.text = shortened(text), .first = shortened(first)}, read);
    problems_.add(explained({.severity = severity, .code = kCode, .offset = at, .readings = std::move(read)}, what,
                            errors::FixQuoteString{}));
  }

  Problems& problems_;
  std::string_view content_;
  YamlStructureLint structure_{problems_};
  YamlTagLint tags_{problems_};
  YamlValueLint values_{problems_};
  bool has_blanks_;  // whitespace that parsers treat differently, such as tabs
  bool spring_boot_, is_named_;
  std::vector<Open> open_;
  std::vector<Range> texts_, brackets_;  // only with such whitespace
  std::size_t documents_ = 0;
  std::map<std::string, Kind, std::less<>> anchors_;          // each with the kind of its node
  Kind* anchored_ = nullptr;                                  // kind of the last anchor
  std::vector<std::pair<std::uint64_t, std::size_t>> names_;  // hash of the value's path, its offset
  std::unordered_map<std::string, std::string> same_values_;  // canonical key → the first key with it
  std::size_t key_offset_ = 0;
  KnownTool tool_;
  std::size_t second_document_ = 0;
  std::optional<std::size_t> letter_;  // the first y or n
  bool has_anchor_ = false, is_merge_key_ = false, has_tight_colon_ = false, last_is_block_ = false;
};

}  // namespace

Result<> lint_yaml(Problems& problems) {
  Linter linter(problems);
  TRYV(visit_yaml(problems.content(), linter));
  linter.finish();
  return {};
}

}  // namespace cc::lint
