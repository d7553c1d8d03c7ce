#include <algorithm>
#include <functional>
#include <utility>

#include "documents/formats/env.h"
#include "documents/formats/errors.h"
#include "documents/formats/format.h"
#include "documents/formats/format_check.h"

namespace cc {
namespace {

constexpr std::string_view kEnvBlanks = " \t", kEnvLineEnds = "\r\n";
constexpr std::string_view kEnvEscapes = "nrt\"\\$`", kEnvEscaped = "\n\r\t\"\\$`";
constexpr std::string_view kEnvNameCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";

class EnvReader {
 public:
  explicit EnvReader(std::string_view content) : content_(content) {}

  SyntaxResult read(const std::function<void(EnvVariable)>& each) {
    for (skip(" \t\r\n"); at_ < content_.size(); skip(" \t\r\n")) {
      if (!is_at('#')) {
        EnvVariable variable{.name = {}, .begin = at_};
        if (SyntaxResult wrong = read_variable(variable)) return wrong;
        each(std::move(variable));
      }
      at_ = end_of_line();
    }
    return std::nullopt;
  }

 private:
  bool is_at(char c) const { return at_ < content_.size() && content_[at_] == c; }
  std::size_t end_of_line() const { return std::min(content_.find_first_of(kEnvLineEnds, at_), content_.size()); }
  std::string_view skip(std::string_view characters) {
    const std::size_t begin =
        std::exchange(at_, std::min(content_.find_first_not_of(characters, at_), content_.size()));
    return content_.substr(begin, at_ - begin);
  }

  SyntaxResult read_variable(EnvVariable& variable) {
    variable.name = skip(kEnvNameCharacters);
    if (!skip(kEnvBlanks).empty() && variable.name == "export" && !is_at('=')) {
      variable.name = skip(kEnvNameCharacters);
      skip(kEnvBlanks);
    }
    if (variable.name.empty() || !is_at('=')) return SyntaxError{at_, errors::EnvLineInvalid{}};
    const std::size_t after_sign = ++at_;
    skip(kEnvBlanks);
    variable.value_begin = at_;
    if (is_at('"') || is_at('\'')) return read_quoted(variable);
    std::string_view text = content_.substr(after_sign, end_of_line() - after_sign);
    text = text.substr(0, std::min(text.find(" #"), text.find("\t#")));
    variable.value_end = after_sign + text.find_last_not_of(kEnvBlanks) + 1;  // npos + 1 is 0
    variable.value_begin = std::min(variable.value_begin, variable.value_end);
    variable.value = content_.substr(variable.value_begin, variable.value_end - variable.value_begin);
    return std::nullopt;
  }

  SyntaxResult read_quoted(EnvVariable& variable) {
    const char quote = content_[at_++];
    for (; !is_at(quote); ++at_) {
      if (at_ == content_.size()) return SyntaxError{variable.value_begin, errors::EnvQuoteNotClosed{}};
      const bool may_escape = quote == '"' && is_at('\\') && at_ + 1 < content_.size();
      if (const std::size_t known = may_escape ? kEnvEscapes.find(content_[at_ + 1]) : std::string_view::npos;
          known != std::string_view::npos) {
        variable.value += kEnvEscaped[known];
        ++at_;
      } else {
        variable.value += content_[at_];
      }
    }
    variable.value_end = ++at_;
    // Without a blank, the comment would become a part of a later value that needs no quotes.
    const bool has_comment = !skip(kEnvBlanks).empty() && is_at('#');
    if (!has_comment && at_ != end_of_line()) return SyntaxError{at_, errors::EnvTextAfterQuote{}};
    return std::nullopt;
  }

  const std::string_view content_;
  std::size_t at_ = 0;
};

}  // namespace

SyntaxResult check_env(std::string_view content, FlatSize& flat) {
  return EnvReader(content).read([&](const EnvVariable& variable) { flat.add(variable.name.size(), {}); });
}

std::vector<EnvVariable> env_variables(std::string_view content) {
  std::vector<EnvVariable> all;
  static_cast<void>(EnvReader(content).read([&](EnvVariable variable) { all.push_back(std::move(variable)); }));
  return all;
}

Format format_of_new_config(std::string_view name, std::string_view content) {
  const Format named = format_of_name(name);
  return named == Format::env && !check_format(named, content) ? Format::text : named;
}

bool is_env_name(std::string_view name) {
  return !name.empty() && name.find_first_not_of(kEnvNameCharacters) == std::string_view::npos;
}

std::string quoted_env_value(std::string_view value) {
  std::string out = "\"";
  for (const char c : value) {
    const std::size_t escaped = kEnvEscaped.find(c);
    if (escaped != std::string_view::npos) out += '\\';
    out += escaped != std::string_view::npos ? kEnvEscapes[escaped] : c;
  }
  return out + '"';
}

std::string env_notation(std::string_view value) {
  const auto is_plain = [](char c) {
    return kEnvNameCharacters.contains(c) || std::string_view("/:,@%+=").contains(c);
  };
  if (std::ranges::all_of(value, is_plain)) return std::string(value);
  if (value.find_first_of("'\\\r\n") == std::string_view::npos) return "'" + std::string(value) + "'";
  return quoted_env_value(value);
}

}  // namespace cc
