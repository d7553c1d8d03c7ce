// YAML, by the events of libyaml.
#include <algorithm>
#include <charconv>
#include <new>
#include <string>
#include <unordered_map>
#include <vector>

#include <fmt/format.h>
#include <yaml.h>

#include "base/text/append_utf8.h"
#include "base/text/text.h"
#include "documents/formats/errors.h"
#include "documents/formats/format_check.h"
#include "documents/formats/yaml_escapes.h"

namespace cc {
namespace {

constexpr std::size_t kMaxTagDirectives = 100;  // libyaml compares each with all before it

std::string_view yaml_string(const yaml_char_t* text) {
  return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

// libyaml rejects surrogate pairs, which JSON writers produce and SnakeYAML and PyYAML accept. It gets them with an `e`
// in place of each `d`, as two private-use characters, so that no position changes.
class SurrogatePairs {
 public:
  explicit SurrogatePairs(std::string_view content) : content_(content) {
    for (std::size_t pos = content.find('\\'); pos != std::string_view::npos; pos = content.find('\\', pos + 2)) {
      if (!decode_surrogate_pair(content.substr(pos))) continue;
      if (masked_.empty()) masked_ = content;
      ++masked_[pos + 2];
      ++masked_[pos + kEscapedSurrogatePairLength / 2 + 2];
      offsets_.push_back(pos);
    }
  }

  std::string_view masked_content() const { return masked_.empty() ? content_ : masked_; }

  // Returns the real text of the scalar in `range`, or nullopt if it is `text`.
  std::optional<std::string> unmask(std::string_view text, TextRange range, bool has_escapes) const {
    auto pair = std::ranges::lower_bound(offsets_, range.begin);
    if (pair == offsets_.end() || *pair >= range.end) return std::nullopt;
    std::string out;
    for (; pair != offsets_.end() && *pair < range.end; ++pair) {
      std::string masked(masked_content().substr(*pair, kEscapedSurrogatePairLength));
      std::string real(content_.substr(*pair, kEscapedSurrogatePairLength));
      if (has_escapes) {
        const char32_t character = *decode_surrogate_pair(real);
        masked = real = "";
        append_utf8(masked, 0xE800 + ((character - 0x10000) >> 10));
        append_utf8(masked, 0xEC00 + (character & 0x3FF));
        append_utf8(real, character);
      }
      const std::size_t at = text.find(masked);
      if (at == std::string_view::npos) break;
      out.append(text.substr(0, at)).append(real);
      text.remove_prefix(at + masked.size());
    }
    return out.append(text);
  }

 private:
  std::string_view content_;
  std::string masked_;
  std::vector<std::size_t> offsets_;
};

class YamlParser {
 public:
  YamlParser(DocumentBuilder& builder, const ScalarResolver& resolve_scalar)
      : builder_(builder),
        resolve_scalar_(resolve_scalar),
        content_(builder.content()),
        surrogates_(content_),
        is_ascii_(std::ranges::all_of(content_, [](char c) { return static_cast<unsigned char>(c) < 0x80; })),
        cursor_offset_(builder.start()) {
    if (yaml_parser_initialize(&parser_) == 0) throw std::bad_alloc();
    const std::string_view body = surrogates_.masked_content().substr(builder.start());
    yaml_parser_set_encoding(&parser_, YAML_UTF8_ENCODING);
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(body.empty() ? "" : body.data()),
                                 body.size());
  }
  YamlParser(const YamlParser&) = delete;
  YamlParser& operator=(const YamlParser&) = delete;
  ~YamlParser() {
    yaml_event_delete(&event_);
    yaml_parser_delete(&parser_);
  }

  void parse() {
    while (!builder_.error() && event_.type != YAML_STREAM_END_EVENT) {
      yaml_event_delete(&event_);
      if (yaml_parser_parse(&parser_, &event_) == 0) return report_error();
      on_event();
    }
  }

 private:
  // libyaml counts code points. Successive marks are close to each other.
  std::size_t to_offset(const yaml_mark_t& mark) {
    if (is_ascii_) return std::min(mark.index, content_.size());
    const auto is_continuation = [this] {
      return cursor_offset_ < content_.size() && (static_cast<unsigned char>(content_[cursor_offset_]) & 0xC0) == 0x80;
    };
    for (; cursor_index_ < mark.index && cursor_offset_ < content_.size(); ++cursor_index_) {
      do
        ++cursor_offset_;
      while (is_continuation());
    }
    for (; cursor_index_ > mark.index; --cursor_index_) {
      do
        --cursor_offset_;
      while (is_continuation());
    }
    return cursor_offset_;
  }

  void on_event() {
    const std::size_t begin = to_offset(event_.start_mark);
    const TextRange range{begin, std::max(begin, to_offset(event_.end_mark))};
    switch (event_.type) {
      case YAML_DOCUMENT_START_EVENT:
        anchors_.clear();
        return builder_.document().yaml_document_offsets.push_back(begin);
      case YAML_SCALAR_EVENT:
        return on_scalar(range);
      case YAML_ALIAS_EVENT:
        return on_alias(yaml_string(event_.data.alias.anchor), range);
      case YAML_SEQUENCE_START_EVENT:
        return open(NodeKind::list, event_.data.sequence_start, range);
      case YAML_MAPPING_START_EVENT:
        return open(NodeKind::map, event_.data.mapping_start, range);
      case YAML_SEQUENCE_END_EVENT:
      case YAML_MAPPING_END_EVENT:
        // The end of a collection without brackets is reported at the next token.
        return remember(builder_.close(range.size() == 0 ? std::nullopt : std::optional(range.end)));
      default:
        return;
    }
  }

  // Sets the anchor and the tag of `node`, and takes them out of its range.
  void read_properties(DocumentNode& node, const yaml_char_t* anchor, const yaml_char_t* tag) {
    node.offset = static_cast<std::uint32_t>(node.range.begin);
    if (anchor == nullptr && tag == nullptr) return;
    constexpr std::string_view kCoreTag = "tag:yaml.org,2002:";
    std::string name(yaml_string(tag));
    if (name.starts_with(kCoreTag)) name.replace(0, kCoreTag.size(), "!!");
    NodeArena& arena = builder_.document().arena;
    node.properties = arena.make(YamlProperties{arena.copy(yaml_string(anchor)), arena.copy(name)});
    // The range of the event ends with them if the value is omitted.
    const std::string_view source = content_.substr(0, node.range.end);
    std::size_t& pos = node.range.begin;
    for (int count = (anchor != nullptr ? 1 : 0) + (tag != nullptr ? 1 : 0); count > 0 && pos < source.size();
         --count) {
      pos = source[pos] == '&' ? pos + 1 + node.properties->anchor.size() : source.find_first_of(" \t\r\n", pos);
      pos = source.find_first_not_of(" \t\r\n", pos);
      while (pos < source.size() && source[pos] == '#')
        pos = source.find_first_not_of(" \t\r\n", source.find_first_of("\r\n", pos));
    }
    pos = std::min(pos, source.size());
  }

  void on_scalar(TextRange range) {
    const auto& scalar = event_.data.scalar;
    DocumentNode head{.range = range};
    read_properties(head, scalar.anchor, scalar.tag);
    range = head.range;
    const bool is_block = scalar.style == YAML_LITERAL_SCALAR_STYLE || scalar.style == YAML_FOLDED_SCALAR_STYLE;
    if (is_block) {
      // The event includes the blank lines after the text.
      const std::size_t last = content_.substr(0, range.end).find_last_not_of(" \r\n");
      range.end = std::min(content_.find_first_of("\r\n", last), range.end);
    }
    const std::string_view text(reinterpret_cast<const char*>(scalar.value), scalar.length);
    const auto unmasked = surrogates_.unmask(text, range, scalar.style == YAML_DOUBLE_QUOTED_SCALAR_STYLE);
    const NodeStyle style = is_block                                  ? NodeStyle::block
                            : scalar.style == YAML_PLAIN_SCALAR_STYLE ? NodeStyle::plain
                                                                      : NodeStyle::quoted;
    DocumentNode node = builder_.make_scalar(range, style, unmasked ? *unmasked : text);
    node.offset = head.offset;
    node.properties = head.properties;
    if (!node.tag().empty()) {
      builder_.resolve(node, resolve_tagged_scalar(node.tag(), node.text, resolve_scalar_));
    } else if (style == NodeStyle::plain) {
      builder_.resolve(node, resolve_scalar_(node.text));
    }
    remember(builder_.add_scalar(node));
  }

  void on_alias(std::string_view name, TextRange range) {
    const auto anchor = anchors_.find(name);
    if (anchor == anchors_.end()) return builder_.fail(range.begin, errors::YamlUnknownAnchor{.name = name});
    if (anchor->second.node == nullptr) return builder_.fail(range.begin, errors::YamlRecursiveAlias{});
    builder_.add_alias(anchor->second, range);
  }

  void open(NodeKind kind, const auto& start, TextRange range) {
    DocumentNode node{.kind = kind, .style = NodeStyle::block, .range = range};
    read_properties(node, start.anchor, start.tag);
    // The single pair in [a: b] has no brackets of its own.
    if (node.range.size() == 1 && (content_[node.range.begin] == '[' || content_[node.range.begin] == '{'))
      node.style = NodeStyle::flow;
    if (start.anchor != nullptr) anchors_[node.properties->anchor] = {};
    builder_.open(node);
  }

  void remember(const DocumentBuilder::Subtree& added) {
    const YamlProperties* const properties = added.node != nullptr ? added.node->properties : nullptr;
    if (properties == nullptr || properties->anchor.empty()) return;
    // A collection does not take its name back from a node inside it.
    DocumentBuilder::Subtree& anchor = anchors_[properties->anchor];
    if (anchor.node == nullptr || !added.node->is_collection()) anchor = added;
  }

  // Says what to do where libyaml only says what it expected.
  void report_error() {
    if (parser_.error == YAML_MEMORY_ERROR) throw std::bad_alloc();
    if (parser_.error == YAML_READER_ERROR) {
      const std::size_t pos = builder_.start() + parser_.problem_offset;
      if (parser_.problem_value < 0x80) return builder_.fail(pos, control_character_error(content_[pos]));
      return builder_.fail(pos, errors::YamlForbiddenCharacter{});
    }
    const std::string_view problem = parser_.problem, context = parser_.context != nullptr ? parser_.context : "";
    const std::size_t start = to_offset(parser_.context_mark), pos = to_offset(parser_.problem_mark);
    const std::string_view found = character_at(content_, pos);
    const auto fail = [&](LocalizedMessage message) { builder_.fail(pos, std::move(message)); };
    if (found == "\t" || problem.contains("tab character")) return fail(errors::YamlTabIndentation{});
    if (context.ends_with("quoted scalar") && problem.contains("unexpected"))
      return builder_.fail(start, errors::YamlUnclosedQuote{});
    if (problem.ends_with("expected ':'")) return builder_.fail(start, errors::YamlExpectedColon{});
    if (context.contains("an anchor") || context.contains("an alias"))
      return builder_.fail(start, errors::YamlAnchorName{});
    if (problem.ends_with("expected key")) return fail(errors::YamlExpectedKey{});
    if (problem.ends_with("'-' indicator")) return fail(errors::YamlExpectedItem{});
    if (problem.contains("expected ',' or"))
      return fail(errors::YamlExpectedComma{.bracket = problem.substr(problem.size() - 2, 1)});
    if (problem.starts_with("mapping values")) return fail(errors::YamlMisplacedColon{});
    if (problem.contains("unknown escape")) return fail(errors::YamlUnknownEscape{});
    if (problem.ends_with("<document start>")) return fail(errors::YamlExpectedDocumentEnd{});
    if (problem.ends_with("start any token") || problem.ends_with("node content"))
      return fail(errors::YamlInvalidStartOfValue{});
    fail(errors::SyntaxByParser{.text =
                                    context.empty() ? std::string(problem) : fmt::format("{} {}", problem, context)});
  }

  DocumentBuilder& builder_;
  const ScalarResolver& resolve_scalar_;
  const std::string_view content_;
  const SurrogatePairs surrogates_;
  const bool is_ascii_;
  std::size_t cursor_offset_, cursor_index_ = 0;
  yaml_parser_t parser_{};
  yaml_event_t event_{};
  std::unordered_map<std::string_view, DocumentBuilder::Subtree> anchors_;  // without a node while it is open
};

}  // namespace

std::optional<char32_t> decode_surrogate_pair(std::string_view text) {
  const auto half = [&](std::size_t pos) -> std::uint32_t {
    if (text.substr(pos, 2) != "\\u") return 0;
    std::uint32_t value = 0;
    const char* const end = text.data() + pos + 6;
    return std::from_chars(text.data() + pos + 2, end, value, 16).ptr == end ? value : 0;
  };
  if (text.size() < kEscapedSurrogatePairLength) return std::nullopt;
  const std::uint32_t high = half(0), low = half(kEscapedSurrogatePairLength / 2);
  if (high < 0xD800 || high > 0xDBFF || low < 0xDC00 || low > 0xDFFF) return std::nullopt;
  return 0x10000 + ((high - 0xD800) << 10) + (low - 0xDC00);
}

void parse_yaml(DocumentBuilder& builder, const ScalarResolver& resolve_scalar) {
  const std::string_view content = builder.content();
  std::size_t directives = 0;
  for (std::size_t pos = content.find("%TAG"); pos != std::string_view::npos; pos = content.find("%TAG", pos + 1)) {
    const bool can_start_line = pos > 0 && (content[pos - 1] < ' ' || content[pos - 1] > '~');
    if (can_start_line && ++directives > kMaxTagDirectives)
      return builder.fail(pos, errors::YamlTooManyDirectives{.limit = kMaxTagDirectives});
  }
  YamlParser(builder, resolve_scalar).parse();
}

}  // namespace cc
