#include "documents/lint/yaml_tagged_scalar.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <initializer_list>

#include "base/text/text.h"
#include "documents/lint/problem.h"
#include "documents/lint/yaml_plain_scalar.h"

namespace cc::lint {
namespace {

// In lower case if the word has a valid form: "true" for true, True and TRUE, but not for tRUE.
std::string word_of(std::string_view text) {
  std::string small(text);
  std::ranges::transform(small, small.begin(), lower);
  std::string large = small;
  std::ranges::transform(large, large.begin(),
                         [](char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c; });
  std::string title = small;
  const std::size_t first = std::min(small.find_first_of("abcdefghijklmnopqrstuvwxyz"), small.size() - 1);
  title[first] = large[first];
  return text == small || text == large || text == title || small.ends_with(".nan") ? small : std::string();
}

bool is_any_of(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, text) != words.end();
}

// 1.5 and 1e3; not all parsers read the latter as a number without a tag.
bool is_decimal(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  return error == std::errc() && end == text.data() + text.size() &&
         text.find_first_not_of("0123456789.eE+-") == std::string_view::npos;
}

std::string read_integer(const Reader& reader, std::string_view text) {
  const bool is_hexadecimal = text.contains("0x");
  if (!is_hexadecimal && text.find_first_of(".eE") != std::string_view::npos) return kReadsRefused;
  if (text.starts_with("0o") && reader.name == "pyyaml") return kReadsOctal;
  std::string reads = read_plain(reader, text);
  return !reads.empty() && reads.find_first_not_of("-0123456789") == std::string::npos ? reads : kReadsRefused;
}

}  // namespace

std::string read_tagged(const Reader& reader, std::string_view tag, std::string_view text) {
  std::string word = text.size() <= 5 && !text.empty() ? word_of(text) : std::string();
  if (tag == "str") return std::string(text);
  if (tag == "null") {
    if (text.empty() || is_any_of(word, {"~", "null"})) return "null";
    return is_any_of(reader.name, {"spring-boot", "pyyaml"}) ? "null" : kReadsRefused;
  }
  if (tag == "bool") {
    if (is_any_of(word, {"true", "false"})) return word;
    if (is_any_of(word, {"yes", "no", "on", "off"}) && is_any_of(reader.name, {"spring-boot", "pyyaml"}))
      return read_plain(reader, text);
    return reader.name == "spring-boot" ? kReadsEmpty : kReadsRefused;
  }
  if (text.empty()) return kReadsRefused;
  if (tag == "int") return read_integer(reader, text);
  if (is_decimal(text) || word.ends_with(".inf") || word.ends_with(".nan")) return std::string(text);
  const std::string reads = read_plain(reader, text);
  return reads.find_first_of("0123456789") == 0 || reads.starts_with('-') ? reads : kReadsRefused;
}

bool is_true_or_false(std::string_view text) noexcept {
  static constexpr std::array<std::string_view, 6> words = {"true", "True", "TRUE", "false", "False", "FALSE"};
  return std::ranges::find(words, text) != words.end();
}

std::string read_key(const Reader& reader, std::string_view text) {
  if (text.size() <= 5 && !text.empty()) {
    std::string word = is_true_or_false(text) || text.contains('.') ? word_of(text) : std::string();
    if (is_any_of(word, {"true", "false", ".inf", "-.inf", "+.inf", ".nan"})) return word;
  }
  return read_plain(reader, text);
}

bool is_one_key(const Reader& reader, std::string_view one, std::string_view other) {
  if (reader.name == "go-yaml") return false;
  const std::string reads = read_key(reader, one);
  if (reads.starts_with('"') || reads != read_key(reader, other)) return false;
  // 1.0 and 1 are different keys, except in JavaScript.
  const auto is_fraction = [](std::string_view text) {
    return text.contains('.') || (!text.contains("0x") && text.find_first_of("eE") != std::string_view::npos);
  };
  return reader.name == "js-yaml" || reads == "true" || reads == "false" || is_fraction(one) == is_fraction(other);
}

}  // namespace cc::lint
