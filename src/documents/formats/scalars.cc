#include "documents/formats/scalars.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "base/text/parse_exactly.h"
#include "base/text/text.h"

namespace cc {
namespace {

constexpr std::string_view kDecimal = "0123456789";

// Longer numbers in other bases than 10 are not converted, because the conversion takes quadratic time.
constexpr std::size_t kMaxConvertedDigits = 1000;
constexpr std::size_t kLongestKeyword = 5;  // "false"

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
  if (text.starts_with("0b")) return consists_of(text.substr(2), "01_") && !consists_of(text.substr(2), "_");
  if (text.starts_with("0x"))
    return consists_of(text.substr(2), "0123456789abcdefABCDEF_") && !consists_of(text.substr(2), "_");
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

// In the format of java.lang.Double: "1000.0", "1.0E10", "Infinity".
std::string format_java_double(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value < 0 ? "-Infinity" : "Infinity";
  if (value == 0) return std::signbit(value) ? "-0.0" : "0.0";
  const double size = std::abs(value);
  if (size >= 1e-3 && size < 1e7) return fmt::format("{}{}", value, value == std::trunc(value) ? ".0" : "");
  std::array<char, 64> buffer{};
  const auto end =
      std::to_chars(buffer.data(), buffer.data() + buffer.size(), value, std::chars_format::scientific).ptr;
  const std::string_view text(buffer.data(), end);
  const std::string_view mantissa = text.substr(0, text.find('e'));
  const int exponent = std::stoi(std::string(text.substr(mantissa.size() + 1)));
  return fmt::format("{}{}E{}", mantissa, mantissa.contains('.') ? "" : ".0", exponent);
}

// Returns the decimal digits of an integer in any base, or nullopt if there are too many to convert.
std::optional<std::string> normalize_int(std::string_view text) {
  const std::string plain = strip_underscores(text);
  std::string_view digits = strip_sign(plain);
  std::string out;
  if (digits.contains(':')) {
    out = from_base_60(digits);
  } else if (digits.starts_with('0') && digits.size() > 1) {
    const unsigned base = digits[1] == 'x' ? 16 : digits[1] == 'b' ? 2 : 8;
    digits.remove_prefix(base == 8 && digits[1] != 'o' ? 1 : 2);
    if (digits.size() > kMaxConvertedDigits) return std::nullopt;
    out = to_decimal(digits, base);
  } else {
    out = digits;
  }
  if (plain.starts_with('-') && out != "0") out = out.starts_with('-') ? out.substr(1) : "-" + out;
  return out;
}

std::string normalize_java_float(std::string_view text) {
  const double sign = text.starts_with('-') ? -1 : 1;
  const std::string plain = strip_underscores(strip_sign(text));
  if (equals_ignore_case(plain, ".inf")) return format_java_double(sign * std::numeric_limits<double>::infinity());
  if (equals_ignore_case(plain, ".nan")) return format_java_double(std::numeric_limits<double>::quiet_NaN());
  double value = 0;
  for (const std::string_view part : split(plain, ':'))
    value = value * 60 + to_double(part);
  return format_java_double(sign * value);
}

// Turns "+.50" into "0.50" and "5." into "5.0". The other digits stay, so that nothing is rounded.
std::string normalize_decimal(std::string_view text) {
  const std::string_view digits = strip_sign(text);
  const std::size_t point = std::min(digits.find_first_of(".eE"), digits.size());
  const std::size_t first = std::min(digits.find_first_not_of('0'), point);
  std::string out = text.starts_with('-') ? "-" : "";
  out += first == point ? "0" : digits.substr(first, point - first);
  std::string_view rest = digits.substr(point);
  if (rest.starts_with('.') && (rest.size() == 1 || !kDecimal.contains(rest[1]))) {
    out += ".0";
    rest.remove_prefix(1);
  }
  return out.append(rest);
}

bool is_any_word(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, text) != words.end();
}

std::optional<Scalar> resolve_keyword(std::string_view text) {
  if (text.size() > kLongestKeyword) return std::nullopt;
  if (is_any_word(text, {"", "~", "null", "Null", "NULL"})) return Scalar{NodeKind::null};
  if (is_any_word(text, {"true", "True", "TRUE"})) return Scalar{NodeKind::boolean, "true"};
  if (is_any_word(text, {"false", "False", "FALSE"})) return Scalar{NodeKind::boolean, "false"};
  return std::nullopt;
}

bool can_be_number(std::string_view text) {
  return (text[0] >= '0' && text[0] <= '9') || text[0] == '-' || text[0] == '+' || text[0] == '.';
}

// Most numbers are like this, and all parsers agree on them.
bool is_plain_integer(std::string_view text) {
  return (text.size() == 1 || text[0] != '0') && std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
}

Scalar number_or_string(std::optional<std::string> number, std::string_view text) {
  return number ? Scalar{NodeKind::number, *std::move(number)} : Scalar{NodeKind::string, std::string(text)};
}

}  // namespace

Scalar resolve_yaml_scalar(std::string_view text) {
  if (auto keyword = resolve_keyword(text)) return *std::move(keyword);
  if (!can_be_number(text)) return {NodeKind::string, std::string(text)};
  if (is_plain_integer(text)) return {NodeKind::number, std::string(text)};
  const std::string plain = strip_underscores(text);
  const std::string_view digits = strip_sign(plain);
  const bool is_octal = digits.size() > 2 && digits.starts_with("0o") && consists_of(digits.substr(2), "01234567");
  std::optional<std::string> number;
  if (digits.empty() || digits.contains(':')) {
    number = std::nullopt;
  } else if (is_octal || is_int(plain)) {
    number = normalize_int(plain);
  } else if (is_float(plain) || consists_of(digits, kDecimal)) {
    const bool is_word = digits.size() == 4 && digits[0] == '.' && !kDecimal.contains(digits[1]);  // .inf, .nan
    number = is_word ? normalize_java_float(plain) : normalize_decimal(plain);
  }
  return number_or_string(std::move(number), text);
}

Scalar resolve_spring_scalar(std::string_view text) {
  if (auto keyword = resolve_keyword(text)) return *std::move(keyword);
  if (text.size() <= 3) {
    if (is_any_word(text, {"yes", "Yes", "YES", "on", "On", "ON"})) return {NodeKind::boolean, "true"};
    if (is_any_word(text, {"no", "No", "NO", "off", "Off", "OFF"})) return {NodeKind::boolean, "false"};
  }
  if (!can_be_number(text)) return {NodeKind::string, std::string(text)};
  if (is_plain_integer(text)) return {NodeKind::number, std::string(text)};
  if (is_int(text)) return number_or_string(normalize_int(text), text);
  return number_or_string(is_float(text) ? std::optional(normalize_java_float(text)) : std::nullopt, text);
}

Scalar resolve_tagged_scalar(std::string_view tag, std::string_view text, const ScalarResolver& resolve) {
  if (tag == "!!null") return resolve(text);
  if (tag == "!!bool") return resolve_spring_scalar(text);
  if (tag == "!!float" && is_int(text) && !text.contains(':')) return resolve(std::string(text) + ".0");
  if ((tag == "!!int" && !is_float(text)) || tag == "!!float") {
    if (Scalar number = resolve(text); number.kind == NodeKind::number) return number;
  }
  return {NodeKind::string, std::string(text)};
}

Scalar resolve_untyped_scalar(std::string_view text) {
  constexpr std::size_t kExactDigits = 15;  // of a double
  if (text == "true" || text == "false") return {NodeKind::boolean, std::string(text)};
  const bool is_exact = text.size() <= kExactDigits && !text.contains('E') && is_json_number(text) &&
                        resolve_spring_scalar(text).value == text;
  return {is_exact ? NodeKind::number : NodeKind::string, std::string(text)};
}

bool is_json_number(std::string_view text) {
  const std::string_view digits = text.substr(text.starts_with('-') ? 1 : 0);
  return !digits.empty() && kDecimal.contains(digits[0]) && parse_exactly<double>(text) &&
         normalize_decimal(text) == text;
}

bool is_safe_unquoted_string(std::string_view text) {
  if (text.size() > kLongestKeyword && !can_be_number(text)) return !text.starts_with('!');
  return resolve_spring_scalar(text).kind == NodeKind::string && resolve_yaml_scalar(text).kind == NodeKind::string &&
         !is_ambiguous_scalar(text) && !text.starts_with('!');
}

}  // namespace cc
