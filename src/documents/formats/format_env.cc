#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "documents/formats/env.h"
#include "documents/formats/errors.h"
#include "documents/formats/format_check.h"

namespace cc {
namespace {

constexpr std::string_view kEnvWhitespace = " \t", kEnvLineEnds = "\r\n";
constexpr std::string_view kEnvEscapes = "nrt\"\\$`", kEnvEscaped = "\n\r\t\"\\$`";
constexpr std::string_view kEnvNameCharacters = "-.abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
constexpr std::string_view kBracedNameCharacters = kEnvNameCharacters.substr(1);
constexpr std::string_view kBareNameCharacters = kEnvNameCharacters.substr(2);
constexpr std::size_t kMaxReferenceSize = 1024;  // limits the search for a closing brace
constexpr std::size_t kMaxReferenceDepth = 10;   // of defaults that have references

// Returns the length of the reference at the start of `text`, or 0 if there is none.
std::size_t reference_size(std::string_view text) {
  text = text.substr(0, kMaxReferenceSize);
  if (!text.starts_with("${")) {
    const std::size_t end = std::min(text.find_first_not_of(kBareNameCharacters, 1), text.size());
    return text.starts_with('$') && end > 1 ? end : 0;
  }
  std::size_t pos = std::min(text.find_first_not_of(kBracedNameCharacters, 2), text.size());
  const std::string_view operation = text.substr(pos + (text.substr(pos).starts_with(':') ? 1 : 0));
  if (pos == 2 || !(text.substr(pos).starts_with('}') || operation.find_first_of("-+?") == 0)) return 0;
  for (std::size_t open = 1; pos < text.size(); ++pos) {
    if (text[pos] == '{') ++open;
    if (text[pos] == '}' && --open == 0) return pos + 1;
  }
  return 0;
}

// `quote`: the character around `text`, or 0.
std::vector<EnvValuePart> split_unquoted(std::string_view text, char quote) {
  std::vector<EnvValuePart> parts(1);
  for (std::size_t pos = 0; pos < text.size();) {
    const std::string_view rest = text.substr(pos);
    std::string& out = parts.back().text;
    if (rest.size() > 1 && rest[0] == '\\') {
      const std::size_t escape = quote == '"' ? kEnvEscapes.find(rest[1]) : std::string_view::npos;
      const bool is_literal = quote == '\'' ? rest[1] == '\'' : reference_size(rest.substr(1)) != 0;
      if (escape == std::string_view::npos && !is_literal) {
        // Two backslashes do not escape what follows them.
        const std::size_t size = rest[1] == '\\' ? 2 : 1;
        out += rest.substr(0, size);
        pos += size;
      } else {
        out += is_literal ? rest[1] : kEnvEscaped[escape];
        pos += 2;
      }
    } else if (const std::size_t size = quote != '\'' && rest[0] == '$' ? reference_size(rest) : 0; size != 0) {
      parts.push_back({std::string(rest.substr(0, size)), true});
      parts.emplace_back();
      pos += size;
    } else {
      if (!rest.starts_with("\r\n")) out += rest[0];
      ++pos;
    }
  }
  return parts;
}

class EnvParser {
 public:
  explicit EnvParser(DocumentBuilder& builder)
      : builder_(builder),
        content_(builder.content()),
        pos_(builder.start()),
        has_references_(content_.contains('$')) {}

  void parse() {
    bool is_open = false;
    for (skip(" \t\r\n"); pos_ < content_.size() && !builder_.error(); skip(" \t\r\n")) {
      if (!is_at('#')) {
        if (!std::exchange(is_open, true)) {
          builder_.open({.kind = NodeKind::map,
                         .style = NodeStyle::block,
                         .offset = static_cast<std::uint32_t>(pos_),
                         .range = {pos_, pos_}});
        }
        parse_variable();
      }
      pos_ = end_of_line();
    }
    if (is_open) builder_.close();
  }

 private:
  bool is_at(char c) const { return pos_ < content_.size() && content_[pos_] == c; }
  std::size_t end_of_line() const { return std::min(content_.find_first_of(kEnvLineEnds, pos_), content_.size()); }
  TextRange skip(std::string_view characters) {
    const std::size_t begin = pos_;
    pos_ = std::min(content_.find_first_not_of(characters, pos_), content_.size());
    return {begin, pos_};
  }
  std::string_view slice(TextRange range) const { return content_.substr(range.begin, range.size()); }
  bool is_at_separator() const { return is_at('=') || (is_at(':') && trim(content_.substr(pos_ + 1, 1)).empty()); }

  void parse_variable() {
    const std::size_t begin = pos_;
    TextRange name = skip(kEnvNameCharacters);
    if (skip(kEnvWhitespace).size() != 0 && slice(name) == "export" && !is_at_separator()) {
      name = skip(kEnvNameCharacters);
      skip(kEnvWhitespace);
    }
    if (name.size() == 0 || !is_at_separator()) return builder_.fail(pos_, errors::EnvLineInvalid{});
    const std::size_t after_sign = ++pos_;
    skip(kEnvWhitespace);
    const bool is_quoted = is_at('"') || is_at('\'');
    const TextRange range = is_quoted ? parse_quoted() : parse_plain(after_sign);
    if (builder_.error()) return;
    DocumentNode key = builder_.make_scalar(name, NodeStyle::plain, slice(name));
    key.offset = static_cast<std::uint32_t>(begin);
    builder_.add_scalar(key);
    std::string text;
    for (const EnvValuePart& part : split_env_value(slice(range)))
      text += part.text;
    builder_.add_scalar(builder_.make_scalar(range, is_quoted ? NodeStyle::quoted : NodeStyle::plain, text));
    if (has_references_) expander_.define(key.text, slice(range));
    if (expander_.is_exhausted()) {
      builder_.fail(range.begin,
                    errors::EnvReferencesTooLarge{.limit = format_byte_size(EnvExpander::kMaxExpandedBytes)});
    }
  }

  TextRange parse_plain(std::size_t after_sign) const {
    std::string_view text = content_.substr(after_sign, end_of_line() - after_sign);
    text = text.substr(0, std::min(text.find(" #"), text.find("\t#")));
    const std::size_t end = after_sign + text.find_last_not_of(kEnvWhitespace) + 1;  // npos + 1 is 0
    return {std::min(pos_, end), end};
  }

  TextRange parse_quoted() {
    const std::size_t begin = pos_;
    const char quote = content_[pos_++];
    while (pos_ < content_.size() && !is_at(quote))
      pos_ += is_at('\\') ? 2 : 1;
    if (pos_ >= content_.size()) {
      builder_.fail(begin, errors::EnvQuoteNotClosed{});
      return {};
    }
    const TextRange range{begin, ++pos_};
    skip(kEnvWhitespace);
    if (!is_at('#') && pos_ != end_of_line()) builder_.fail(pos_, errors::EnvTextAfterQuote{});
    return range;
  }

  DocumentBuilder& builder_;
  const std::string_view content_;
  std::size_t pos_;
  const bool has_references_;
  EnvExpander expander_;
};

}  // namespace

void parse_env(DocumentBuilder& builder) {
  EnvParser(builder).parse();
}

std::vector<EnvValuePart> split_env_value(std::string_view literal) {
  if (!literal.starts_with('"') && !literal.starts_with('\'')) return split_unquoted(literal, '\0');
  return split_unquoted(literal.substr(1, literal.size() - 2), literal.front());
}

const std::string& EnvExpander::define(std::string_view name, std::string_view literal) {
  std::string value = expand(split_env_value(literal), 0);
  return values_.insert_or_assign(std::string(name), std::move(value)).first->second;
}

std::string EnvExpander::expand(const std::vector<EnvValuePart>& parts, std::size_t depth) {
  std::string out;
  for (const EnvValuePart& part : parts) {
    const bool is_replaced = part.is_reference && depth < kMaxReferenceDepth && !is_exhausted();
    out += is_replaced ? expand_reference(part.text, depth) : part.text;
  }
  return out;
}

std::string EnvExpander::expand_reference(std::string_view reference, std::size_t depth) {
  const bool has_braces = reference.starts_with("${");
  std::string_view rest = has_braces ? reference.substr(2, reference.size() - 3) : reference.substr(1);
  const std::string name(rest.substr(0, rest.find_first_not_of(kBracedNameCharacters)));
  rest.remove_prefix(name.size());
  const auto defined = values_.find(name);
  std::optional<std::string> value = defined != values_.end() ? defined->second
                                     : lookup_                ? lookup_(name)
                                                              : std::nullopt;
  expanded_bytes_ += value ? value->size() : 0;
  // With a dot, it is rather a placeholder for the program: ${server.port}.
  if (!value && (!has_braces || name.contains('.'))) return std::string(reference);
  const bool is_set = value && !(rest.starts_with(':') && value->empty());
  if (rest.starts_with(':')) rest.remove_prefix(1);
  if (rest.starts_with(is_set ? '+' : '-')) return expand(split_unquoted(rest.substr(1), '\0'), depth + 1);
  if (value || rest.starts_with('+')) return value.value_or("");
  undefined_.push_back(name);
  return std::string(reference);
}

bool is_valid_env_name(std::string_view name) {
  return !name.empty() && name.find_first_not_of(kEnvNameCharacters) == std::string_view::npos;
}

std::string escape_env_value(std::string_view value) {
  std::string out;
  for (const char c : value) {
    // Compose and python-dotenv would keep a backslash before a backtick.
    const std::size_t escaped = c == '`' ? std::string_view::npos : kEnvEscaped.find(c);
    if (escaped != std::string_view::npos) out += '\\';
    out += escaped != std::string_view::npos ? kEnvEscapes[escaped] : c;
  }
  return out;
}

std::string format_env_value(std::string_view value) {
  const auto is_plain = [](char c) {
    return kEnvNameCharacters.contains(c) || std::string_view("/:,@%+=").contains(c);
  };
  if (std::ranges::all_of(value, is_plain)) return std::string(value);
  if (value.find_first_of("'\\\r\n") == std::string_view::npos) return "'" + std::string(value) + "'";
  return '"' + escape_env_value(value) + '"';
}

}  // namespace cc
