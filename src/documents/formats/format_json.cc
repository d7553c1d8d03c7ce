// RFC 8259 with comments and trailing commas, as .NET and TypeScript read it, by Boost.JSON.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include <boost/json/basic_parser_impl.hpp>

#include "documents/formats/char_set.h"
#include "documents/formats/errors.h"
#include "documents/formats/format_check.h"

namespace cc {
namespace {

namespace json = boost::json;

class JsonHandler {
 public:
  static constexpr std::size_t max_object_size = SIZE_MAX;
  static constexpr std::size_t max_array_size = SIZE_MAX;
  static constexpr std::size_t max_key_size = SIZE_MAX;
  static constexpr std::size_t max_string_size = SIZE_MAX;
  using Text = json::string_view;
  using Code = json::error_code;

  explicit JsonHandler(DocumentBuilder& builder) : builder_(builder), pos_(builder.start()) {}

  bool on_document_begin(Code&) { return true; }
  bool on_document_end(Code&) { return true; }
  bool on_object_begin(Code& code) { return open(NodeKind::map, code); }
  bool on_object_end(std::size_t, Code& code) { return close(code); }
  bool on_array_begin(Code& code) { return open(NodeKind::list, code); }
  bool on_array_end(std::size_t, Code& code) { return close(code); }
  bool on_key_part(Text part, std::size_t size, Code& code) { return on_string_part(part, size, code); }
  bool on_key(Text part, std::size_t size, Code& code) { return on_string(part, size, code); }
  bool on_string_part(Text part, std::size_t, Code&) {
    text_.append(part.data(), part.size());
    return true;
  }
  bool on_string(Text part, std::size_t, Code& code) {
    text_.append(part.data(), part.size());
    builder_.add_scalar(builder_.make_scalar(next_token(), NodeStyle::quoted, text_));
    text_.clear();
    return check(code);
  }
  bool on_number_part(Text, Code&) { return true; }
  bool on_int64(std::int64_t, Text, Code& code) { return add_literal(NodeKind::number, code); }
  bool on_uint64(std::uint64_t, Text, Code& code) { return add_literal(NodeKind::number, code); }
  bool on_double(double, Text, Code& code) { return add_literal(NodeKind::number, code); }
  bool on_bool(bool, Code& code) { return add_literal(NodeKind::boolean, code); }
  bool on_null(Code& code) { return add_literal(NodeKind::null, code); }
  bool on_comment_part(Text, Code&) { return true; }
  bool on_comment(Text, Code&) { return true; }

 private:
  // The parser reports valid tokens in the order of the text, but without positions.
  TextRange next_token() {
    const std::string_view content = builder_.content();
    static constexpr CharSet kBetweenTokens(" \t\r\n,:"), kBrackets("{}[]"), kAfterLiteral(" \t\r\n,]}/");
    std::size_t begin = 0;
    while (content[begin = kBetweenTokens.skip_in(content, pos_)] == '/')
      pos_ = content[begin + 1] == '*' ? content.find("*/", begin + 2) + 2 : content.find('\n', begin);
    pos_ = begin + 1;
    if (content[begin] == '"') {
      while (content[pos_] != '"')
        pos_ += content[pos_] == '\\' ? 2 : 1;
      ++pos_;
    } else if (!kBrackets.contains(content[begin])) {
      pos_ = kAfterLiteral.find_in(content, pos_);
    }
    return {begin, pos_};
  }

  bool add_literal(NodeKind kind, Code& code) {
    const TextRange range = next_token();
    DocumentNode node = builder_.make_scalar(range, NodeStyle::plain, builder_.document().slice(range));
    node.kind = kind;
    if (kind == NodeKind::null) node.value = {};
    builder_.add_scalar(node);
    return check(code);
  }
  bool open(NodeKind kind, Code& code) {
    const TextRange range = next_token();
    builder_.open(
        {.kind = kind, .style = NodeStyle::flow, .offset = static_cast<std::uint32_t>(range.begin), .range = range});
    return check(code);
  }
  bool close(Code& code) {
    builder_.close(next_token().end);
    return check(code);
  }
  bool check(Code& code) const {
    if (builder_.error()) code = json::error::syntax;
    return !builder_.error();
  }

  DocumentBuilder& builder_;
  std::size_t pos_;
  std::string text_;
};

LocalizedMessage describe_json_error(std::string_view content, std::size_t pos, const json::error_code& error) {
  const char found = pos < content.size() ? content[pos] : '\0';
  if (error == json::error::too_deep) return nesting_too_deep_error();
  if (error == json::error::incomplete) return errors::JsonIncomplete{};
  if (error == json::error::extra_data) return errors::JsonTextAfterEnd{};
  if (error == json::error::syntax) {
    if (found == '#') return errors::JsonComment{};
    if (found == '\'') return errors::JsonSingleQuotes{};
  }
  if (error == json::error::syntax) return errors::JsonUnexpectedCharacter{.found = character_at(content, pos)};
  return errors::JsonInvalidToken{.text = error.message(), .found = character_at(content, pos)};
}

// Returns `text` with spaces in place of its comments, or nullopt if it has none. Boost.JSON can skip them too, but it
// loses the position of a broken one, and recurses for each that comes before a value.
std::optional<std::string> blank_comments(std::string_view text) {
  std::optional<std::string> blanked;
  if (!text.contains('/')) return blanked;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '"') {
      for (++at; at < text.size() && text[at] != '"';)
        at += text[at] == '\\' ? 2 : 1;
    } else if (text[at] == '/') {
      const bool is_block = text.substr(at).starts_with("/*");
      const std::size_t end = is_block ? text.find("*/", at + 2) : std::min(text.find('\n', at), text.size());
      if (end == std::string_view::npos || (!is_block && !text.substr(at).starts_with("//"))) break;
      const std::size_t size = end + (is_block ? 2 : 0) - at;
      if (!blanked) blanked = text;
      blanked->replace(at, size, size, ' ');
      at += size - 1;
    }
  }
  return blanked;
}

}  // namespace

void parse_json(DocumentBuilder& builder) {
  const std::optional<std::string> blanked = blank_comments(builder.content());
  const std::string_view content = blanked ? *blanked : builder.content(), body = content.substr(builder.start());
  if (body.find_first_not_of(" \t\r\n") == std::string_view::npos)
    return builder.fail(content.size(), errors::JsonEmpty{});
  json::parse_options options;
  options.max_depth = kMaxNestingDepth;
  options.allow_trailing_commas = true;
  json::basic_parser<JsonHandler> parser(options, builder);
  json::error_code error;
  std::size_t pos = builder.start() + parser.write_some(false, body.data(), body.size(), error);
  if (!error && pos < content.size()) error = json::error::extra_data;
  if (error == json::error::extra_data) pos = content.find_first_not_of(" \t\r\n", pos);
  if (error) builder.fail(pos, describe_json_error(content, pos, error));
}

}  // namespace cc
