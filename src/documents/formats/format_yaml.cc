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
constexpr std::size_t kLargestExpansion = 10 * 1024 * 1024;

// Maximum number of items of one flow collection that yaml-cpp may read before it reports the collection. A collection
// at the position of a key may be a key until it is closed, and each waiting item takes about 280 bytes.
constexpr std::size_t kMaxItemsAhead = 200'000;

// An exception that passes through yaml-cpp, which has no other way to stop.
struct Stop {
  SyntaxError refusal;
};

class Checker : public YAML::EventHandler {
 public:
  Checker(std::string_view content, YamlVisitor* nodes)
      : content_(content),
        nodes_(nodes),
        has_directive_(content.starts_with('%') || content.contains("\n%") || content.contains("\r%")) {}

  const FlatSize& flat_size() const { return flat_; }
  // The parser has reported everything before this offset.
  std::size_t passed_until() const { return passed_until_; }

  void OnDocumentStart(const YAML::Mark& mark) override {
    const std::size_t at = offset(mark);
    if (documents_ > 0) check_directives(at);
    if (!begins_document(at)) {
      const std::string_view before = line_before(at);
      // The parser would treat the text after a document's only node as another document.
      if (documents_ > 0 && !before.starts_with("...")) {
        stop(at, errors::YamlExpectedDocumentEnd{});
      }
      if (before.starts_with('%')) stop(at, errors::YamlDirectiveWithoutDocument{});
    }
    // For a character that begins no node, such as a comma, the parser reports an empty document again and again,
    // without moving on.
    if (documents_ > 0 && at == document_) stop(at, errors::YamlInvalidStartOfValue{});
    document_ = at;
    ++documents_;
    anchors_.clear();
    if (nodes_ != nullptr) nodes_->document(at);
  }
  void OnDocumentEnd() override {}
  void OnAnchor(const YAML::Mark& mark, const std::string& name) override {
    if (nodes_ != nullptr) nodes_->anchor(name, offset(mark));
  }

  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const std::size_t at = offset(mark);
    if (!open_.empty()) not_forgotten(open_.back(), at);
    tell(YamlNode::Kind::null, at);
    scalar(at, anchor, std::nullopt);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& text) override {
    last_scalar_ = offset(mark);
    indented_by_blanks(last_scalar_);
    std::string decoded = scalar_text(text);
    tell(tag == "!" ? YamlNode::Kind::quoted : YamlNode::Kind::plain, last_scalar_, decoded, tag);
    scalar(last_scalar_, anchor, std::move(decoded));
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const std::size_t at = offset(mark);
    const auto found = anchors_.find(anchor);
    if (found == anchors_.end() || !found->second.complete) stop(at, errors::YamlRecursiveAlias{});
    const Anchored& target = found->second;
    tell(YamlNode::Kind::alias, at);
    added_ = std::min(added_ + target.size, kLargestExpansion + 1);
    if (added_ > kLargestExpansion) stop(at, errors::YamlAliasesTooLarge{.mebibytes = kLargestExpansion >> 20});
    if (open_.size() + target.depth > kDeepest) stop(at, errors::YamlAliasesTooDeep{.limit = kDeepest});
    if (target.is_scalar) {
      node(at, target.size, target.flat, 0, target.text, true);
    } else {
      node(at, target.size, target.flat, target.depth, std::nullopt, false);
    }
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value style) override {
    begin(offset(mark), anchor, tag, false, style == YAML::EmitterStyle::Flow);
  }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value style) override {
    begin(offset(mark), anchor, tag, true, style == YAML::EmitterStyle::Flow);
  }
  void OnSequenceEnd() override { end(); }
  void OnMapEnd() override { end(); }

  // The parser treats each line that begins with % as a directive, and skips it. But a directive is only valid after
  // "..." and before "---". `end`: the end of the content, or the start of the next document.
  void check_directives(std::size_t end) const {
    if (!has_directive_) return;
    bool may_follow = documents_ == 0;
    std::size_t line = may_follow ? 0 : content_.find_first_of("\r\n", after_last_scalar());
    std::optional<std::size_t> open;
    for (; line < end; line = content_.find_first_of("\r\n", line)) {
      line = content_.find_first_not_of("\r\n", line);
      if (line >= end) break;
      const std::string_view rest = content_.substr(line);
      if (rest.starts_with("...")) may_follow = true;
      if (begins_document(line)) {
        may_follow = false;
        open.reset();
      } else if (rest.starts_with('%')) {
        open = line;
        if (!may_follow) break;
      }
    }
    if (open && (!may_follow || end == content_.size())) stop(*open, errors::YamlMisplacedDirective{});
  }

  // The parser accepts the end of the text in place of a closing quotation mark. Only the last scalar can lack it.
  void check_last_quotation_mark() const { after_last_scalar(); }

 private:
  using Key = std::optional<std::string>;  // nullopt for null

  struct Anchored {
    bool complete = false;
    bool is_scalar = false;
    Key text;
    std::size_t size = 0, depth = 0;
    FlatSize flat{};
  };
  struct Open {
    std::size_t offset;
    YAML::anchor_t anchor;
    bool is_map, is_flow;
    bool key_is_next = true;
    std::size_t key_offset = std::string_view::npos;  // offset of the last key that is not null
    std::map<Key, std::size_t> keys{};                // key → offset
    std::size_t size = 1, depth = 1;                  // including expanded aliases, so far
    FlatSize flat{};
    std::size_t key_size = FlatSize::kIndex;  // of the next value
  };

  std::size_t offset(const YAML::Mark& mark) {
    const std::size_t at = std::min(static_cast<std::size_t>(std::max(mark.pos, 0)), content_.size());
    passed_until_ = std::max(passed_until_, at);
    return at;
  }

  void tell(YamlNode::Kind kind, std::size_t at, std::string_view text = {}, std::string_view tag = {},
            bool has_brackets = false) const {
    if (nodes_ == nullptr) return;
    const Open* const around = open_.empty() ? nullptr : &open_.back();
    nodes_->node({.kind = kind,
                  .offset = at,
                  .is_key = around != nullptr && around->is_map && around->key_is_next,
                  .is_in_flow = has_brackets || (around != nullptr && around->is_flow),
                  .text = text,
                  .tag = tag == "?" || tag == "!" ? std::string_view() : tag});
  }

  [[noreturn]] static void stop(std::size_t at, Phrase problem) { throw Stop{{at, std::move(problem)}}; }

  bool begins_document(std::size_t at) const {
    const std::string_view rest = content_.substr(at);
    return rest.starts_with("---") && (rest.size() == 3 || std::string_view(" \t\r\n").contains(rest[3])) &&
           (at == 0 || content_[at - 1] == '\n' || content_[at - 1] == '\r');
  }

  // The offset after its closing quotation mark; for an unquoted scalar the offset of its start.
  std::size_t after_last_scalar() const {
    const std::size_t at = skip_properties(content_, last_scalar_);
    if (!begins_quoted(content_, at)) return at;
    const std::size_t end = find_end_of_quoted(content_, at);
    if (end == std::string_view::npos) stop(at, errors::YamlUnclosedQuote{});
    return end;
  }

  // The last line before the line of `at` that contains more than a comment.
  std::string_view line_before(std::size_t at) const {
    std::size_t end = content_.substr(0, at).rfind('\n');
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
  void indented_by_blanks(std::size_t at) const {
    if (!open_.empty() && open_.back().is_flow) return;
    bool has_tab = false;
    for (std::size_t i = at; i > 0; --i) {
      const char before = content_[i - 1];
      if (before == '\n' || before == '\r') break;
      if (before != ' ' && before != '\t') return;
      has_tab = has_tab || before == '\t';
    }
    if (has_tab) stop(at, errors::YamlTabIndentation{});
  }

  // Rejects omitted nodes where YAML does not allow them; the parser reports null there.
  void not_forgotten(const Open& around, std::size_t at) const {
    const bool is_value = around.is_map && !around.key_is_next;
    if (around.is_flow) {
      if (!is_value && at < content_.size() && content_[at] == ',') stop(at, errors::YamlNothingBeforeComma{});
    } else if (is_value && around.key_offset == at) {
      stop(at, errors::YamlExpectedColon{});
    }
  }

  void scalar(std::size_t at, YAML::anchor_t anchor, Key text) {
    const std::size_t size = 1 + (text ? text->size() : 0);
    const FlatSize flat{.bytes = FlatSize::kPerKey + size};
    if (anchor != YAML::NullAnchor) anchors_[anchor] = {true, true, text, size, 0, flat};
    node(at, size, flat, 0, std::move(text), true);
  }

  // Called for each complete node: counts it in the collection around it, and checks whether a key is a duplicate.
  void node(std::size_t at, std::size_t size, const FlatSize& flat, std::size_t depth, Key text, bool is_scalar) {
    if (open_.empty()) {
      flat_.bytes += flat.bytes + 2 * FlatSize::kPerKey;  // a document has its own lists
      return;
    }
    Open& around = open_.back();
    around.size = std::min(around.size + size, kLargestExpansion + 1);
    around.depth = std::max(around.depth, depth + 1);
    if (around.is_map && around.key_is_next) {
      around.key_offset = is_scalar && !text ? std::string_view::npos : at;
      around.key_size = size;
      if (!is_scalar) around.flat.add(FlatSize::kIndex, flat);  // the keys of a !!set become the items of a list
    } else {
      around.flat.add(around.key_size, flat);
    }
    if (around.is_map && around.key_is_next && is_scalar) {
      const auto [first, is_new] = around.keys.try_emplace(std::move(text), at);
      if (!is_new) stop(at, duplicate_key(content_, first->first.value_or("null"), first->second));
    }
    around.key_is_next = !around.key_is_next;
  }

  void begin(std::size_t at, YAML::anchor_t anchor, std::string_view tag, bool is_map, bool is_flow) {
    indented_by_blanks(at);
    if (open_.size() == kDeepest) stop(at, too_deep());
    tell(is_map ? YamlNode::Kind::map : YamlNode::Kind::list, at, {}, tag, is_flow);
    if (anchor != YAML::NullAnchor) anchors_[anchor] = {};
    open_.push_back({.offset = at,
                     .anchor = anchor,
                     .is_map = is_map,
                     .is_flow = is_flow || (!open_.empty() && open_.back().is_flow)});
  }

  void end() {
    const Open closed = std::move(open_.back());
    open_.pop_back();
    if (closed.anchor != YAML::NullAnchor) {
      anchors_[closed.anchor] = {true, false, std::nullopt, closed.size, closed.depth, closed.flat};
    }
    node(closed.offset, closed.size, closed.flat, closed.depth, std::nullopt, false);
    if (nodes_ != nullptr) nodes_->end();
  }

  std::string_view content_;
  YamlVisitor* nodes_;
  bool has_directive_;
  std::size_t passed_until_ = 0;
  std::size_t documents_ = 0;
  std::size_t document_ = 0;  // start of the current document
  std::size_t last_scalar_ = 0;
  std::vector<Open> open_;
  std::map<YAML::anchor_t, Anchored> anchors_;
  std::size_t added_ = 0;  // size added by aliases
  FlatSize flat_;          // of the complete documents
};

// Passes the content to the parser in pieces, and stops the parser if it has read too far ahead of its events. The
// count includes brackets and commas inside strings: so a string with a bracket and very many commas is wrongly
// rejected.
class Feed : public std::streambuf {
 public:
  // `blanks`: offsets of blanks that are passed as tabs, in order.
  Feed(std::string_view content, const Checker& checker, const std::vector<std::size_t>& blanks)
      : content_(content), checker_(checker), blanks_(blanks) {}

 protected:
  int_type underflow() override {
    if (at_ >= content_.size()) return traits_type::eof();
    for (; passed_until_ < checker_.passed_until() / kPiece; ++passed_until_) {
      items_ -= pieces_[passed_until_].items;
      brackets_ -= pieces_[passed_until_].brackets;
    }
    if (items_ > kMaxItemsAhead && brackets_ > 0) {
      throw Stop{{checker_.passed_until(), errors::YamlTooManyItems{.limit = kMaxItemsAhead}}};
    }
    piece_ = content_.substr(at_, kPiece);
    join_halves(piece_, content_, at_);
    end_lines(piece_, at_ + kPiece < content_.size() ? content_[at_ + kPiece] : '\0');
    for (std::size_t i = piece_.find('?'); i != std::string::npos; i = piece_.find('?', i + 1)) {
      if (is_in_text(content_, at_ + i)) piece_[i] = kQuestionMark;
    }
    for (auto blank = std::ranges::lower_bound(blanks_, at_); blank != blanks_.end() && *blank < at_ + piece_.size();
         ++blank)
      piece_[*blank - at_] = '\t';
    at_ += piece_.size();
    const auto brackets = std::ranges::count_if(piece_, [](char c) { return c == '[' || c == '{'; });
    const auto commas = std::ranges::count(piece_, ',');
    pieces_.push_back({static_cast<std::size_t>(brackets + commas), static_cast<std::size_t>(brackets)});
    items_ += pieces_.back().items;
    brackets_ += pieces_.back().brackets;
    setg(piece_.data(), piece_.data(), piece_.data() + piece_.size());
    return traits_type::to_int_type(piece_.front());
  }

  static constexpr std::size_t kPiece = 2048;
  struct Piece {
    std::size_t items, brackets;
  };
  std::string_view content_;
  const Checker& checker_;
  const std::vector<std::size_t>& blanks_;
  std::string piece_;
  std::size_t at_ = 0;
  std::vector<Piece> pieces_;
  std::size_t passed_until_ = 0;          // offset up to which pieces were passed
  std::size_t items_ = 0, brackets_ = 0;  // in the remaining content
};

// Finds U+0080 to U+009F except the line end U+0085, U+FFFE and U+FFFF: all readers reject them.
std::size_t find_refused_character(std::string_view content) {
  for (std::size_t at = content.find('\xC2'); at != std::string_view::npos; at = content.find('\xC2', at + 1)) {
    const auto next = static_cast<unsigned char>(content[at + 1]);
    if (next < 0xA0 && next != 0x85) return at;
  }
  return std::min(content.find("\xEF\xBF\xBE"), content.find("\xEF\xBF\xBF"));
}

// Replaces messages of the parser that are hard to understand.
Phrase clearer(const std::string& reason) {
  const auto is = [&](std::string_view start) { return reason.starts_with(start); };
  if (is("end of map not found")) return errors::YamlExpectedKey{};
  if (is("end of sequence not found")) return errors::YamlExpectedItem{};
  if (is("end of map flow not found")) return errors::YamlExpectedComma{.bracket = "}"};
  if (is("end of sequence flow not found")) return errors::YamlExpectedComma{.bracket = "]"};
  if (is("illegal map value")) return errors::YamlMisplacedColon{};
  if (is("unknown token")) return errors::YamlInvalidStartOfValue{};
  if (is("unknown escape character")) return errors::YamlUnknownEscape{};
  return errors::SyntaxByParser{.text = printable(reason)};
}

// `blanks`: see Feed.
SyntaxResult check_nodes(std::string_view content, FlatSize& flat, YamlVisitor* nodes,
                         const std::vector<std::size_t>& blanks) {
  try {
    Checker checker(content, nodes);
    Feed feed(content, checker, blanks);
    std::istream stream(&feed);
    YAML::Parser parser(stream);
    while (parser.HandleNextDocument(checker)) {
    }
    checker.check_last_quotation_mark();
    checker.check_directives(content.size());
    flat = checker.flat_size();
  } catch (const Stop& stop) {
    return stop.refusal;
  } catch (const YAML::DeepRecursion& error) {
    return SyntaxError{static_cast<std::size_t>(std::max(error.mark.pos, 0)), too_deep()};
  } catch (const YAML::Exception& error) {
    return SyntaxError{error.mark.is_null() ? content.size() : static_cast<std::size_t>(error.mark.pos),
                       clearer(error.msg)};
  }
  return std::nullopt;
}

}  // namespace

SyntaxResult check_yaml(std::string_view content, FlatSize& flat, YamlVisitor* nodes) {
  // YAML allows no control characters; yaml-cpp would treat U+0004 as the end, and U+0000 as another encoding.
  if (const std::size_t at = find_control_character(content); at != std::string_view::npos) {
    return SyntaxError{at, control_character(content[at])};
  }
  if (const std::size_t at = find_refused_character(content); at != std::string_view::npos) {
    return SyntaxError{at, errors::YamlForbiddenCharacter{}};
  }
  const std::vector<std::size_t> blanks = blanks_before_block_texts(content);
  if (blanks.empty()) return check_nodes(content, flat, nodes, blanks);
  // Tabs in the middle of a text do not matter to find out which of the blanks are before a node.
  BlanksBeforeNodes before_nodes(blanks);
  if (auto wrong = check_nodes(content, flat, &before_nodes, blanks)) return wrong;
  return check_nodes(content, flat, nodes, before_nodes.found());
}

}  // namespace cc
