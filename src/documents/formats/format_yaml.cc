// Checks YAML with the events of yaml-cpp, never with its tree: the size of aliases is computed, they are not expanded.
#include <algorithm>
#include <istream>
#include <map>
#include <streambuf>
#include <vector>

#include <yaml-cpp/depthguard.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/parser.h>

#include "base/text/text.h"
#include "documents/formats/errors.h"
#include "documents/formats/format_check.h"
#include "documents/formats/text_scan.h"
#include "documents/formats/yaml_cpp_workarounds.h"
#include "documents/formats/yaml_visitor.h"

namespace cc {
namespace {

// Maximum growth of a file when a client expands its aliases, for all documents together, in nodes and bytes of text.
constexpr std::size_t kMaxExpansion = 10 * 1024 * 1024;

// Maximum number of items of one flow collection that yaml-cpp may read before it reports the collection. A collection
// at the position of a key may be a key until it is closed, and each waiting item takes about 280 bytes.
constexpr std::size_t kMaxItemsAhead = 200'000;

// An exception that passes through yaml-cpp, which has no other way to stop.
struct StopParsing {
  SyntaxError error;
};

class YamlChecker : public YAML::EventHandler {
 public:
  YamlChecker(std::string_view content, YamlVisitor* visitor)
      : content_(content),
        visitor_(visitor),
        has_directive_(content.starts_with('%') || content.contains("\n%") || content.contains("\r%")) {}

  const FlattenedSize& flat_size() const { return flat_; }
  // The parser has reported everything before this offset.
  std::size_t parsed_offset() const { return parsed_offset_; }

  void OnDocumentStart(const YAML::Mark& mark) override {
    const std::size_t pos = offset(mark);
    if (documents_ > 0) check_directives(pos);
    if (!begins_document(pos)) {
      const std::string_view before = line_before(pos);
      // The parser would treat the text after a document's only node as another document.
      if (documents_ > 0 && !before.starts_with("...")) {
        stop(pos, errors::YamlExpectedDocumentEnd{});
      }
      if (before.starts_with('%')) stop(pos, errors::YamlDirectiveWithoutDocument{});
    }
    // For a character that begins no node, such as a comma, the parser reports an empty document again and again,
    // without moving on.
    if (documents_ > 0 && pos == document_) stop(pos, errors::YamlInvalidStartOfValue{});
    document_ = pos;
    ++documents_;
    anchors_.clear();
    if (visitor_ != nullptr) visitor_->on_document(pos);
  }
  void OnDocumentEnd() override {}
  void OnAnchor(const YAML::Mark& mark, const std::string& name) override {
    if (visitor_ != nullptr) visitor_->on_anchor(name, offset(mark));
  }

  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const std::size_t pos = offset(mark);
    if (!open_.empty()) reject_omitted_node(open_.back(), pos);
    notify_visitor(YamlNode::Kind::null, pos);
    add_scalar(pos, anchor, std::nullopt);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    last_scalar_ = offset(mark);
    reject_tab_indentation(last_scalar_);
    std::string decoded = postprocess_yaml_scalar(text);
    notify_visitor(tag == "!" ? YamlNode::Kind::quoted : YamlNode::Kind::plain, last_scalar_, decoded, tag);
    add_scalar(last_scalar_, anchor, std::move(decoded));
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const std::size_t pos = offset(mark);
    const auto found = anchors_.find(anchor);
    if (found == anchors_.end() || !found->second.complete) stop(pos, errors::YamlRecursiveAlias{});
    const AnchorInfo& target = found->second;
    notify_visitor(YamlNode::Kind::alias, pos);
    expansion_size_ = std::min(expansion_size_ + target.size, kMaxExpansion + 1);
    if (expansion_size_ > kMaxExpansion) stop(pos, errors::YamlAliasesTooLarge{.mebibytes = kMaxExpansion >> 20});
    if (open_.size() + target.depth > kMaxNestingDepth)
      stop(pos, errors::YamlAliasesTooDeep{.limit = kMaxNestingDepth});
    if (target.is_scalar) {
      add_node(pos, target.size, target.flat_size, 0, target.text, true);
    } else {
      add_node(pos, target.size, target.flat_size, target.depth, std::nullopt, false);
    }
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value style) override {
    begin_collection(offset(mark), anchor, tag, false, style == YAML::EmitterStyle::Flow);
  }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value style) override {
    begin_collection(offset(mark), anchor, tag, true, style == YAML::EmitterStyle::Flow);
  }
  void OnSequenceEnd() override { end_collection(); }
  void OnMapEnd() override { end_collection(); }

  // The parser treats each line that begins with % as a directive, and skips it. But a directive is only valid after
  // "..." and before "---". `end`: the end of the content, or the start of the next document.
  void check_directives(std::size_t end) const {
    if (!has_directive_) return;
    bool can_follow = documents_ == 0;
    std::size_t line = can_follow ? 0 : content_.find_first_of("\r\n", after_last_scalar());
    std::optional<std::size_t> open;
    for (; line < end; line = content_.find_first_of("\r\n", line)) {
      line = content_.find_first_not_of("\r\n", line);
      if (line >= end) break;
      const std::string_view rest = content_.substr(line);
      if (rest.starts_with("...")) can_follow = true;
      if (begins_document(line)) {
        can_follow = false;
        open.reset();
      } else if (rest.starts_with('%')) {
        open = line;
        if (!can_follow) break;
      }
    }
    if (open && (!can_follow || end == content_.size())) stop(*open, errors::YamlMisplacedDirective{});
  }

  // The parser accepts the end of the text in place of a closing quotation mark. Only the last scalar can lack it.
  void check_last_quote_closed() const { after_last_scalar(); }

 private:
  using Key = std::optional<std::string>;  // nullopt for null

  struct AnchorInfo {
    bool complete = false;
    bool is_scalar = false;
    Key text;
    std::size_t size = 0, depth = 0;
    FlattenedSize flat_size{};
  };
  struct OpenCollection {
    std::size_t offset;
    YAML::anchor_t anchor;
    bool is_map, is_flow;
    bool key_is_next = true;
    std::size_t key_offset = std::string_view::npos;  // offset of the last key that is not null
    std::map<Key, std::size_t> keys{};                // key → offset
    std::size_t size = 1, depth = 1;                  // including expanded aliases, so far
    FlattenedSize flat_size{};
    std::size_t key_size = FlattenedSize::kTypicalListIndexLength;  // of the next value
  };

  std::size_t offset(const YAML::Mark& mark) {
    const std::size_t pos = std::min(static_cast<std::size_t>(std::max(mark.pos, 0)), content_.size());
    parsed_offset_ = std::max(parsed_offset_, pos);
    return pos;
  }

  void notify_visitor(YamlNode::Kind kind, std::size_t pos, std::string_view text = {}, std::string_view tag = {},
                      bool has_brackets = false) const {
    if (visitor_ == nullptr) return;
    const OpenCollection* const parent = open_.empty() ? nullptr : &open_.back();
    visitor_->on_node({.kind = kind,
                       .offset = pos,
                       .is_key = parent != nullptr && parent->is_map && parent->key_is_next,
                       .is_in_flow = has_brackets || (parent != nullptr && parent->is_flow),
                       .text = text,
                       .tag = tag == "?" || tag == "!" ? std::string_view() : tag});
  }

  [[noreturn]] static void stop(std::size_t pos, LocalizedMessage problem) {
    throw StopParsing{{pos, std::move(problem)}};
  }

  bool begins_document(std::size_t pos) const {
    const std::string_view rest = content_.substr(pos);
    return rest.starts_with("---") && (rest.size() == 3 || std::string_view(" \t\r\n").contains(rest[3])) &&
           (pos == 0 || content_[pos - 1] == '\n' || content_[pos - 1] == '\r');
  }

  // The offset after its closing quotation mark; for an unquoted scalar the offset of its start.
  std::size_t after_last_scalar() const {
    const std::size_t pos = skip_anchor_and_tag(content_, last_scalar_);
    if (!is_quote_at(content_, pos)) return pos;
    const std::size_t end = find_quoted_string_end(content_, pos);
    if (end == std::string_view::npos) stop(pos, errors::YamlUnclosedQuote{});
    return end;
  }

  // The last line before the line of `pos` that contains more than a comment.
  std::string_view line_before(std::size_t pos) const {
    std::size_t end = content_.substr(0, pos).rfind('\n');
    while (end != std::string_view::npos) {
      const std::size_t newline = end == 0 ? std::string_view::npos : content_.rfind('\n', end - 1);
      const std::size_t start = newline == std::string_view::npos ? 0 : newline + 1;
      const std::string_view line = content_.substr(start, end - start);
      const std::size_t first = line.find_first_not_of(" \t\r");
      if (first != std::string_view::npos && line[first] != '#') return line;
      end = newline;
    }
    return {};
  }

  // Rejects tabs as indentation, which the parser accepts.
  void reject_tab_indentation(std::size_t pos) const {
    if (!open_.empty() && open_.back().is_flow) return;
    bool has_tab = false;
    for (std::size_t i = pos; i > 0; --i) {
      const char before = content_[i - 1];
      if (before == '\n' || before == '\r') break;
      if (before != ' ' && before != '\t') return;
      has_tab = has_tab || before == '\t';
    }
    if (has_tab) stop(pos, errors::YamlTabIndentation{});
  }

  // Rejects omitted nodes where YAML does not allow them; the parser reports null there.
  void reject_omitted_node(const OpenCollection& parent, std::size_t pos) const {
    const bool is_value = parent.is_map && !parent.key_is_next;
    if (parent.is_flow) {
      if (!is_value && pos < content_.size() && content_[pos] == ',') stop(pos, errors::YamlNothingBeforeComma{});
    } else if (is_value && parent.key_offset == pos) {
      stop(pos, errors::YamlExpectedColon{});
    }
  }

  void add_scalar(std::size_t pos, YAML::anchor_t anchor, Key text) {
    const std::size_t size = 1 + (text ? text->size() : 0);
    const FlattenedSize flat_size{.bytes = FlattenedSize::kKeyOverheadBytes + size};
    if (anchor != YAML::NullAnchor) anchors_[anchor] = {true, true, text, size, 0, flat_size};
    add_node(pos, size, flat_size, 0, std::move(text), true);
  }

  // Called for each complete node: counts it in the collection around it, and checks whether a key is a duplicate.
  void add_node(std::size_t pos, std::size_t size, const FlattenedSize& flat_size, std::size_t depth, Key text,
                bool is_scalar) {
    if (open_.empty()) {
      flat_.key_count += flat_size.key_count;
      flat_.bytes += flat_size.bytes + 2 * FlattenedSize::kKeyOverheadBytes;  // a document has its own lists
      return;
    }
    OpenCollection& parent = open_.back();
    parent.size = std::min(parent.size + size, kMaxExpansion + 1);
    parent.depth = std::max(parent.depth, depth + 1);
    if (parent.is_map && parent.key_is_next) {
      parent.key_offset = is_scalar && !text ? std::string_view::npos : pos;
      parent.key_size = size;
      if (!is_scalar)
        parent.flat_size.add(FlattenedSize::kTypicalListIndexLength,
                             flat_size);  // the keys of a !!set become the items of a list
    } else {
      parent.flat_size.add(parent.key_size, flat_size);
    }
    if (parent.is_map && parent.key_is_next && is_scalar) {
      const auto [first, is_new] = parent.keys.try_emplace(std::move(text), pos);
      if (!is_new) stop(pos, duplicate_key_error(content_, first->first.value_or("null"), first->second));
    }
    parent.key_is_next = !parent.key_is_next;
  }

  void begin_collection(std::size_t pos, YAML::anchor_t anchor, std::string_view tag, bool is_map, bool is_flow) {
    reject_tab_indentation(pos);
    if (open_.size() == kMaxNestingDepth) stop(pos, nesting_too_deep_error());
    notify_visitor(is_map ? YamlNode::Kind::map : YamlNode::Kind::list, pos, {}, tag, is_flow);
    if (anchor != YAML::NullAnchor) anchors_[anchor] = {};
    open_.push_back({.offset = pos,
                     .anchor = anchor,
                     .is_map = is_map,
                     .is_flow = is_flow || (!open_.empty() && open_.back().is_flow)});
  }

  void end_collection() {
    const OpenCollection closed = std::move(open_.back());
    open_.pop_back();
    if (closed.anchor != YAML::NullAnchor) {
      anchors_[closed.anchor] = {true, false, std::nullopt, closed.size, closed.depth, closed.flat_size};
    }
    add_node(closed.offset, closed.size, closed.flat_size, closed.depth, std::nullopt, false);
    if (visitor_ != nullptr) visitor_->on_collection_end();
  }

  std::string_view content_;
  YamlVisitor* visitor_;
  bool has_directive_;
  std::size_t parsed_offset_ = 0;
  std::size_t documents_ = 0;
  std::size_t document_ = 0;  // start of the current document
  std::size_t last_scalar_ = 0;
  std::vector<OpenCollection> open_;
  std::map<YAML::anchor_t, AnchorInfo> anchors_;
  std::size_t expansion_size_ = 0;  // size added by aliases
  FlattenedSize flat_;              // of the complete documents
};

// Passes the content to the parser in chunks, and stops the parser if it has read too far ahead of its events. The
// count includes brackets and commas inside strings: so a string with a bracket and very many commas is wrongly
// rejected.
class YamlInputBuffer : public std::streambuf {
 public:
  // `space_offsets`: offsets of spaces that are passed as tabs, in order.
  YamlInputBuffer(std::string_view content, const YamlChecker& checker, const std::vector<std::size_t>& space_offsets)
      : content_(content), checker_(checker), space_offsets_(space_offsets) {}

 protected:
  int_type underflow() override {
    if (pos_ >= content_.size()) return traits_type::eof();
    for (; parsed_chunks_ < checker_.parsed_offset() / kChunkSize; ++parsed_chunks_) {
      items_ -= chunks_[parsed_chunks_].items;
      brackets_ -= chunks_[parsed_chunks_].brackets;
    }
    if (items_ > kMaxItemsAhead && brackets_ > 0) {
      throw StopParsing{{checker_.parsed_offset(), errors::YamlTooManyItems{.limit = kMaxItemsAhead}}};
    }
    chunk_ = content_.substr(pos_, kChunkSize);
    join_surrogate_pairs(chunk_, content_, pos_);
    replace_lone_carriage_returns(chunk_, pos_ + kChunkSize < content_.size() ? content_[pos_ + kChunkSize] : '\0');
    for (std::size_t i = chunk_.find('?'); i != std::string::npos; i = chunk_.find('?', i + 1)) {
      if (is_question_mark_in_scalar(content_, pos_ + i)) chunk_[i] = kYamlQuestionMarkPlaceholder;
    }
    for (auto blank = std::ranges::lower_bound(space_offsets_, pos_);
         blank != space_offsets_.end() && *blank < pos_ + chunk_.size(); ++blank)
      chunk_[*blank - pos_] = '\t';
    pos_ += chunk_.size();
    const auto brackets = std::ranges::count_if(chunk_, [](char c) { return c == '[' || c == '{'; });
    const auto commas = std::ranges::count(chunk_, ',');
    chunks_.push_back({static_cast<std::size_t>(brackets + commas), static_cast<std::size_t>(brackets)});
    items_ += chunks_.back().items;
    brackets_ += chunks_.back().brackets;
    setg(chunk_.data(), chunk_.data(), chunk_.data() + chunk_.size());
    return traits_type::to_int_type(chunk_.front());
  }

  static constexpr std::size_t kChunkSize = 2048;
  struct Chunk {
    std::size_t items, brackets;
  };
  std::string_view content_;
  const YamlChecker& checker_;
  const std::vector<std::size_t>& space_offsets_;
  std::string chunk_;
  std::size_t pos_ = 0;
  std::vector<Chunk> chunks_;
  std::size_t parsed_chunks_ = 0;         // offset up to which chunks were passed
  std::size_t items_ = 0, brackets_ = 0;  // in the remaining content
};

// Finds U+0080 to U+009F except the line end U+0085, U+FFFE and U+FFFF: all parsers reject them.
std::size_t find_forbidden_character(std::string_view content) {
  for (std::size_t pos = content.find('\xC2'); pos != std::string_view::npos; pos = content.find('\xC2', pos + 1)) {
    const auto next = static_cast<unsigned char>(content[pos + 1]);
    if (next < 0xA0 && next != 0x85) return pos;
  }
  return std::min(content.find("\xEF\xBF\xBE"), content.find("\xEF\xBF\xBF"));
}

// Replaces messages of the parser that are hard to understand.
LocalizedMessage translate_parser_error(const std::string& reason) {
  const auto is = [&](std::string_view start) { return reason.starts_with(start); };
  if (is("end of map not found")) return errors::YamlExpectedKey{};
  if (is("end of sequence not found")) return errors::YamlExpectedItem{};
  if (is("end of map flow not found")) return errors::YamlExpectedComma{.bracket = "}"};
  if (is("end of sequence flow not found")) return errors::YamlExpectedComma{.bracket = "]"};
  if (is("illegal map value")) return errors::YamlMisplacedColon{};
  if (is("unknown token")) return errors::YamlInvalidStartOfValue{};
  if (is("unknown escape character")) return errors::YamlUnknownEscape{};
  return errors::SyntaxByParser{.text = escape_unprintable(reason)};
}

// The spaces at `space_offsets` are passed to the parser as tabs.
SyntaxCheckResult check_nodes(std::string_view content, FlattenedSize& flat_size, YamlVisitor* visitor,
                              const std::vector<std::size_t>& space_offsets) {
  try {
    YamlChecker checker(content, visitor);
    YamlInputBuffer buffer(content, checker, space_offsets);
    std::istream stream(&buffer);
    YAML::Parser parser(stream);
    while (parser.HandleNextDocument(checker)) {
    }
    checker.check_last_quote_closed();
    checker.check_directives(content.size());
    flat_size = checker.flat_size();
  } catch (const StopParsing& stop) {
    return stop.error;
  } catch (const YAML::DeepRecursion& error) {
    return SyntaxError{static_cast<std::size_t>(std::max(error.mark.pos, 0)), nesting_too_deep_error()};
  } catch (const YAML::Exception& error) {
    return SyntaxError{error.mark.is_null() ? content.size() : static_cast<std::size_t>(error.mark.pos),
                       translate_parser_error(error.msg)};
  }
  return std::nullopt;
}

}  // namespace

SyntaxCheckResult check_yaml_syntax(std::string_view content, FlattenedSize& flat_size, YamlVisitor* visitor) {
  // YAML allows no control characters; yaml-cpp would treat U+0004 as the end, and U+0000 as another encoding.
  if (const std::size_t pos = find_control_character(content); pos != std::string_view::npos) {
    return SyntaxError{pos, control_character_error(content[pos])};
  }
  if (const std::size_t pos = find_forbidden_character(content); pos != std::string_view::npos) {
    return SyntaxError{pos, errors::YamlForbiddenCharacter{}};
  }
  const std::vector<std::size_t> space_offsets = find_spaces_before_block_scalars(content);
  if (space_offsets.empty()) return check_nodes(content, flat_size, visitor, space_offsets);
  // Tabs in the middle of a text do not matter to find out which of the spaces are before a node.
  YamlLeadingSpaceFinder before_nodes(space_offsets);
  if (auto error = check_nodes(content, flat_size, &before_nodes, space_offsets)) return error;
  return check_nodes(content, flat_size, visitor, before_nodes.matched_offsets());
}

}  // namespace cc
