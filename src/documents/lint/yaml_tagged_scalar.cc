#include "documents/lint/yaml_tagged_scalar.h"

#include <algorithm>
#include <array>
#include <initializer_list>

#include "base/text/parse_exactly.h"
#include "base/text/text.h"
#include "documents/lint/problem.h"
#include "documents/lint/yaml_plain_scalar.h"

namespace cc::lint {
namespace {

// In lower case if the word has a valid form: "true" for true, True and TRUE, but not for tRUE.
std::string normalize_keyword(std::string_view text) {
  std::string lowercase(text);
  std::ranges::transform(lowercase, lowercase.begin(), [](char c) { return to_ascii_lower(c); });
  std::string uppercase = lowercase;
  std::ranges::transform(uppercase, uppercase.begin(),
                         [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; });
  std::string title = lowercase;
  const std::size_t first = std::min(lowercase.find_first_of("abcdefghijklmnopqrstuvwxyz"), lowercase.size() - 1);
  title[first] = uppercase[first];
  return text == lowercase || text == uppercase || text == title || lowercase.ends_with(".nan") ? lowercase
                                                                                                : std::string();
}

bool is_any_of(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, text) != words.end();
}

// 1.5 and 1e3; not all parsers read the latter as a number without a tag.
bool is_decimal(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  return parse_exactly<double>(text) && text.find_first_not_of("0123456789.eE+-") == std::string_view::npos;
}

std::string interpret_integer(const ParserSpec& parser, std::string_view text) {
  const bool is_hexadecimal = text.contains("0x");
  if (!is_hexadecimal && text.find_first_of(".eE") != std::string_view::npos) return kParsedAsInvalid;
  if (text.starts_with("0o") && parser.name == "pyyaml") return kParsedAsOctal;
  std::string value = interpret_plain_scalar(parser, text);
  return !value.empty() && value.find_first_not_of("-0123456789") == std::string::npos ? value : kParsedAsInvalid;
}

}  // namespace

std::string interpret_tagged_scalar(const ParserSpec& parser, std::string_view tag, std::string_view text) {
  std::string word = text.size() <= 5 && !text.empty() ? normalize_keyword(text) : std::string();
  if (tag == "str") return std::string(text);
  if (tag == "null") {
    if (text.empty() || is_any_of(word, {"~", "null"})) return "null";
    return is_any_of(parser.name, {"spring-boot", "pyyaml"}) ? "null" : kParsedAsInvalid;
  }
  if (tag == "bool") {
    if (is_any_of(word, {"true", "false"})) return word;
    if (is_any_of(word, {"yes", "no", "on", "off"}) && is_any_of(parser.name, {"spring-boot", "pyyaml"}))
      return interpret_plain_scalar(parser, text);
    return parser.name == "spring-boot" ? kParsedAsEmpty : kParsedAsInvalid;
  }
  if (text.empty()) return kParsedAsInvalid;
  if (tag == "int") return interpret_integer(parser, text);
  if (is_decimal(text) || word.ends_with(".inf") || word.ends_with(".nan")) return std::string(text);
  const std::string value = interpret_plain_scalar(parser, text);
  return value.find_first_of("0123456789") == 0 || value.starts_with('-') ? value : kParsedAsInvalid;
}

bool is_boolean_literal(std::string_view text) noexcept {
  static constexpr std::array<std::string_view, 6> words = {"true", "True", "TRUE", "false", "False", "FALSE"};
  return std::ranges::find(words, text) != words.end();
}

std::string interpret_key(const ParserSpec& parser, std::string_view text) {
  if (text.size() <= 5 && !text.empty()) {
    std::string word = is_boolean_literal(text) || text.contains('.') ? normalize_keyword(text) : std::string();
    if (is_any_of(word, {"true", "false", ".inf", "-.inf", "+.inf", ".nan"})) return word;
  }
  return interpret_plain_scalar(parser, text);
}

bool are_equivalent_keys(const ParserSpec& parser, std::string_view a, std::string_view b) {
  if (parser.name == "go-yaml") return false;
  const std::string value = interpret_key(parser, a);
  if (value.starts_with('"') || value != interpret_key(parser, b)) return false;
  // 1.0 and 1 are different keys, except in JavaScript.
  const auto is_fraction = [](std::string_view text) {
    return text.contains('.') || (!text.contains("0x") && text.find_first_of("eE") != std::string_view::npos);
  };
  return parser.name == "js-yaml" || value == "true" || value == "false" || is_fraction(a) == is_fraction(b);
}

}  // namespace cc::lint
