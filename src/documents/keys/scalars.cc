// Scalars of YAML 1.1, as SnakeYAML reads them and Java prints them.
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/keys/tree_node.h"
#include "documents/keys/verbatim_keys.h"

namespace cc {
namespace {

constexpr std::string_view kDecimal = "0123456789";

// Longer numbers in other bases than 10 are not converted, because the conversion takes quadratic time.
constexpr std::size_t kMaxConvertedDigits = 1000;

bool consists_of(std::string_view text, std::string_view characters) {
  return text.find_first_not_of(characters) == std::string_view::npos;
}

std::string_view strip_sign(std::string_view text) {
  return text.starts_with('-') || text.starts_with('+') ? text.substr(1) : text;
}

std::string strip_underscores(std::string_view text) {
  std::string out(text);
  std::erase(out, '_');
  return out;
}

// The part of "12:30:45" after the first number: each further number has at most two digits and is below 60.
bool is_base_60(std::string_view text) {
  const std::vector<std::string_view> parts = split(text, ':');
  return parts.size() > 1 && std::all_of(parts.begin() + 1, parts.end(), [](std::string_view part) {
           return !part.empty() && part.size() <= 2 && consists_of(part, kDecimal) &&
                  (part.size() == 1 || part[0] < '6');
         });
}

bool is_int(std::string_view text) {
  text = strip_sign(text);
  if (text.starts_with("0b"))
    return text.size() > 2 && consists_of(text.substr(2), "01_") && !consists_of(text.substr(2), "_");
  if (text.starts_with("0x"))
    return text.size() > 2 && consists_of(text.substr(2), "0123456789abcdefABCDEF_") &&
           !consists_of(text.substr(2), "_");
  if (text == "0") return true;
  if (text.starts_with('0')) return consists_of(text, "01234567_");
  if (text.empty() || text[0] < '1' || text[0] > '9') return false;
  const std::string_view first = text.substr(0, text.find(':'));
  return consists_of(first, "0123456789_") && (first.size() == text.size() || is_base_60(text));
}

bool is_exponent(std::string_view text) {  // "e10", "E-3"
  if (!text.starts_with('e') && !text.starts_with('E')) return false;
  text = strip_sign(text.substr(1));
  return !text.empty() && consists_of(text, kDecimal);
}

bool is_float(std::string_view text) {
  if (text == ".nan" || text == ".NaN" || text == ".NAN") return true;
  text = strip_sign(text);
  if (text == ".inf" || text == ".Inf" || text == ".INF") return true;
  const auto past = [](std::string_view from, std::size_t at) {
    return std::min(from.find_first_not_of("0123456789_", at), from.size());
  };
  if (text.empty()) return false;
  if (text[0] == '.') {
    if (text.size() < 2 || !kDecimal.contains(text[1])) return false;
    const std::string_view rest = text.substr(past(text, 1));
    return rest.empty() || is_exponent(rest);
  }
  if (!kDecimal.contains(text[0])) return false;
  const std::string_view rest = text.substr(past(text, 0));
  if (rest.starts_with('.')) {
    const std::string_view after = rest.substr(past(rest, 1));
    return after.empty() || is_exponent(after);
  }
  if (rest.starts_with(':')) {
    const std::size_t point = text.find('.');
    return point != std::string_view::npos && is_base_60(text.substr(0, point)) &&
           consists_of(text.substr(point + 1), "0123456789_");
  }
  return is_exponent(rest);
}

// Converts digits in base 2, 8 or 16 to decimal digits.
std::string to_decimal(std::string_view digits, unsigned base) {
  std::vector<std::uint32_t> parts{0};  // base 10^9, least significant first
  constexpr std::uint64_t kPart = 1'000'000'000;
  for (const char c : digits) {
    std::uint64_t carry = static_cast<std::uint64_t>(std::string_view("0123456789abcdef").find(to_ascii_lower(c)));
    for (std::uint32_t& part : parts) {
      carry += std::uint64_t{part} * base;
      part = static_cast<std::uint32_t>(carry % kPart);
      carry /= kPart;
    }
    if (carry != 0) parts.push_back(static_cast<std::uint32_t>(carry));
  }
  std::string out = std::to_string(parts.back());
  for (std::size_t i = parts.size() - 1; i > 0; --i)
    out += fmt::format("{:09}", parts[i - 1]);
  return out;
}

// SnakeYAML adds with 32 bits.
std::string from_base_60(std::string_view text) {
  std::uint32_t sum = 0;
  for (const std::string_view part : split(text, ':')) {
    std::uint32_t number = 0;
    for (const char c : part)
      number = number * 10 + static_cast<std::uint32_t>(c - '0');
    sum = sum * 60 + number;
  }
  return std::to_string(static_cast<std::int32_t>(sum));
}

double to_double(std::string_view text) {
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc::result_out_of_range) return value;
  // from_chars() does not distinguish overflow from underflow.
  const std::size_t exponent = text.find_first_of("eE");
  const bool small = exponent != std::string_view::npos && text.substr(exponent + 1).starts_with('-');
  return small || text.starts_with("0.") || text.starts_with('.') ? 0.0 : std::numeric_limits<double>::infinity();
}

// A string for Spring Boot, but a date, time, number or boolean for other parsers.
bool is_ambiguous_scalar(std::string_view text) {
  std::string shape(text.substr(0, 11));
  std::ranges::replace_if(shape, [](char c) { return kDecimal.contains(c); }, '0');
  return shape == "0000-00-00" || shape == "0000-00-00T" || shape == "0000-00-00 " || shape == "00:00:00" ||
         shape.starts_with("00:00:00.") || shape.starts_with("0o0") || consists_of(text, kDecimal) ||
         (text.size() == 1 && consists_of(text, "yYnN"));
}

}  // namespace

std::string format_java_double(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-Infinity" : "Infinity";
  if (value == 0) return std::signbit(value) ? "-0.0" : "0.0";
  const double size = std::abs(value);
  std::array<char, 64> buffer{};
  if (size >= 1e-3 && size < 1e7) {
    const auto end = std::to_chars(buffer.data(), buffer.data() + buffer.size(), value, std::chars_format::fixed).ptr;
    std::string out(buffer.data(), end);
    return out.contains('.') ? out : out + ".0";
  }
  const auto end =
      std::to_chars(buffer.data(), buffer.data() + buffer.size(), value, std::chars_format::scientific).ptr;
  const std::string_view text(buffer.data(), end);
  const std::size_t at = text.find('e');
  std::string out(text.substr(0, at));
  if (!out.contains('.')) out += ".0";
  std::string_view exponent = text.substr(at + 1);
  out += exponent.starts_with('-') ? "E-" : "E";
  exponent = strip_sign(exponent);
  while (exponent.size() > 1 && exponent.starts_with('0'))
    exponent.remove_prefix(1);
  return out.append(exponent);
}

std::optional<std::string> normalize_yaml_int(std::string_view text) {
  if (!is_int(text)) return std::nullopt;
  const std::string plain = strip_underscores(text);
  std::string_view digits = strip_sign(plain);
  std::string out;
  if (digits.contains(':')) {
    out = from_base_60(digits);
  } else if (digits.starts_with('0') && digits.size() > 1) {
    const unsigned base = digits[1] == 'x' ? 16 : digits[1] == 'b' ? 2 : 8;
    digits.remove_prefix(base == 8 ? 1 : 2);
    if (digits.size() > kMaxConvertedDigits) return std::string(text);
    out = to_decimal(digits, base);
  } else {
    out = digits;
  }
  if (plain.starts_with('-') && out != "0") out = out.starts_with('-') ? out.substr(1) : "-" + out;
  return out;
}

std::optional<std::string> normalize_yaml_float(std::string_view text) {
  if (!is_float(text) && !is_int(text)) return std::nullopt;
  const double sign = text.starts_with('-') ? -1 : 1;
  const std::string plain = strip_underscores(strip_sign(text));
  if (equals_ignore_case(plain, ".inf")) return format_java_double(sign * std::numeric_limits<double>::infinity());
  if (equals_ignore_case(plain, ".nan")) return format_java_double(std::numeric_limits<double>::quiet_NaN());
  double value = 0;
  for (const std::string_view part : split(plain, ':'))
    value = value * 60 + to_double(part);
  return format_java_double(sign * value);
}

TreeNodePtr make_string_node(std::string text, std::uint64_t source_position, std::string_view source_text) {
  return std::make_shared<const TreeNode>(TreeNode{.kind = TreeNodeKind::string,
                                                   .text = std::move(text),
                                                   .source_position = source_position,
                                                   .source_text = std::string(source_text)});
}

TreeNodePtr make_number_or_bool_node(std::string text, std::uint64_t source_position, std::string_view source_text) {
  return std::make_shared<const TreeNode>(TreeNode{.kind = TreeNodeKind::number_or_bool,
                                                   .text = std::move(text),
                                                   .source_position = source_position,
                                                   .source_text = std::string(source_text)});
}

TreeNodePtr make_null_node(std::uint64_t source_position) {
  return std::make_shared<const TreeNode>(TreeNode{.kind = TreeNodeKind::null, .source_position = source_position});
}

TreeNodePtr resolve_plain_scalar(std::string_view text, std::uint64_t source_position) {
  constexpr std::array<std::string_view, 5> kNull{"", "~", "null", "Null", "NULL"};
  constexpr std::array<std::string_view, 9> kTrue{"yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"};
  constexpr std::array<std::string_view, 9> kFalse{"no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"};
  const auto is_one_of = [text](const auto& words) { return std::ranges::find(words, text) != words.end(); };
  if (is_one_of(kNull)) return make_null_node(source_position);
  if (is_one_of(kTrue)) return make_number_or_bool_node("true", source_position, text);
  if (is_one_of(kFalse)) return make_number_or_bool_node("false", source_position, text);
  if (auto number = normalize_yaml_int(text))
    return make_number_or_bool_node(*std::move(number), source_position, text);
  if (is_float(text)) return make_number_or_bool_node(*normalize_yaml_float(text), source_position, text);
  return make_string_node(std::string(text), source_position, is_ambiguous_scalar(text) ? text : "");
}

bool is_safe_unquoted_string(std::string_view text) {
  const TreeNodePtr node = resolve_plain_scalar(text);
  return node->kind == TreeNodeKind::string && node->source_text.empty() && !text.starts_with('!');
}

std::string normalize_scalar_literal(std::string_view literal) {
  return resolve_plain_scalar(literal)->text;
}

}  // namespace cc
