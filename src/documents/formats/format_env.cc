#include <algorithm>
#include <functional>
#include <utility>

#include "documents/formats/env.h"
#include "documents/formats/errors.h"
#include "documents/formats/format.h"
#include "documents/formats/format_check.h"

namespace cc {
namespace {

constexpr std::string_view kEnvWhitespace = " \t", kEnvLineEnds = "\r\n";
constexpr std::string_view kEnvEscapes = "nrt\"\\$`", kEnvEscaped = "\n\r\t\"\\$`";
constexpr std::string_view kEnvNameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";

class EnvParser {
 public:
  explicit EnvParser(std::string_view content) : content_(content) {}

  SyntaxCheckResult parse(const std::function<void(EnvVariable)>& on_variable) {
    for (skip(" \t\r\n"); pos_ < content_.size(); skip(" \t\r\n")) {
      if (!is_at('#')) {
        EnvVariable variable{.name = {}, .begin_offset = pos_};
        if (SyntaxCheckResult error = parse_variable(variable)) return error;
        on_variable(std::move(variable));
      }
      pos_ = end_of_line();
    }
    return std::nullopt;
  }

 private:
  bool is_at(char c) const { return pos_ < content_.size() && content_[pos_] == c; }
  std::size_t end_of_line() const { return std::min(content_.find_first_of(kEnvLineEnds, pos_), content_.size()); }
  std::string_view skip(std::string_view characters) {
    const std::size_t begin =
        std::exchange(pos_, std::min(content_.find_first_not_of(characters, pos_), content_.size()));
    return content_.substr(begin, pos_ - begin);
  }

  SyntaxCheckResult parse_variable(EnvVariable& variable) {
    variable.name = skip(kEnvNameCharacters);
    if (!skip(kEnvWhitespace).empty() && variable.name == "export" && !is_at('=')) {
      variable.name = skip(kEnvNameCharacters);
      skip(kEnvWhitespace);
    }
    if (variable.name.empty() || !is_at('=')) return SyntaxError{pos_, errors::EnvLineInvalid{}};
    const std::size_t after_sign = ++pos_;
    skip(kEnvWhitespace);
    variable.value_begin = pos_;
    if (is_at('"') || is_at('\'')) return parse_quoted(variable);
    std::string_view text = content_.substr(after_sign, end_of_line() - after_sign);
    text = text.substr(0, std::min(text.find(" #"), text.find("\t#")));
    variable.value_end = after_sign + text.find_last_not_of(kEnvWhitespace) + 1;  // npos + 1 is 0
    variable.value_begin = std::min(variable.value_begin, variable.value_end);
    variable.value = content_.substr(variable.value_begin, variable.value_end - variable.value_begin);
    return std::nullopt;
  }

  SyntaxCheckResult parse_quoted(EnvVariable& variable) {
    const char quote = content_[pos_++];
    for (; !is_at(quote); ++pos_) {
      if (pos_ == content_.size()) return SyntaxError{variable.value_begin, errors::EnvQuoteNotClosed{}};
      const bool can_escape = quote == '"' && is_at('\\') && pos_ + 1 < content_.size();
      if (const std::size_t escape_index = can_escape ? kEnvEscapes.find(content_[pos_ + 1]) : std::string_view::npos;
          escape_index != std::string_view::npos) {
        variable.value += kEnvEscaped[escape_index];
        ++pos_;
      } else {
        variable.value += content_[pos_];
      }
    }
    variable.value_end = ++pos_;
    // Without a space, the comment would become a part of a later value that needs no quotes.
    const bool has_comment = !skip(kEnvWhitespace).empty() && is_at('#');
    if (!has_comment && pos_ != end_of_line()) return SyntaxError{pos_, errors::EnvTextAfterQuote{}};
    return std::nullopt;
  }

  const std::string_view content_;
  std::size_t pos_ = 0;
};

}  // namespace

SyntaxCheckResult check_env_syntax(std::string_view content, FlattenedSize& flat_size) {
  return EnvParser(content).parse([&](const EnvVariable& variable) { flat_size.add(variable.name.size(), {}); });
}

std::vector<EnvVariable> parse_env_variables(std::string_view content) {
  std::vector<EnvVariable> variables;
  static_cast<void>(EnvParser(content).parse([&](EnvVariable variable) { variables.push_back(std::move(variable)); }));
  return variables;
}

ConfigFormat detect_format(std::string_view name, std::string_view content) {
  const ConfigFormat format = format_from_extension(name);
  return format == ConfigFormat::env && !validate_syntax(format, content) ? ConfigFormat::text : format;
}

bool is_valid_env_name(std::string_view name) {
  return !name.empty() && name.find_first_not_of(kEnvNameCharacters) == std::string_view::npos;
}

std::string quote_env_value(std::string_view value) {
  std::string out = "\"";
  for (const char c : value) {
    const std::size_t escaped = kEnvEscaped.find(c);
    if (escaped != std::string_view::npos) out += '\\';
    out += escaped != std::string_view::npos ? kEnvEscapes[escaped] : c;
  }
  return out + '"';
}

std::string format_env_value(std::string_view value) {
  const auto is_plain = [](char c) {
    return kEnvNameCharacters.contains(c) || std::string_view("/:,@%+=").contains(c);
  };
  if (std::ranges::all_of(value, is_plain)) return std::string(value);
  if (value.find_first_of("'\\\r\n") == std::string_view::npos) return "'" + std::string(value) + "'";
  return quote_env_value(value);
}

}  // namespace cc
