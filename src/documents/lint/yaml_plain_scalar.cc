#include "documents/lint/yaml_plain_scalar.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <optional>

#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/lint/problem.h"

namespace cc::lint {
namespace {

enum class Octal { eight, eight_or_float, decimal, text };  // how 0644 and 08 are read
enum class Integers { any, double_only, float_above_64, refused_above_64 };
enum class Exponents { any, with_dot_and_sign };
enum class Dates { none, two_digits, any_digits };

struct ScalarRules {
  std::string_view parser;
  ParserVersion since;  // first version with this behaviour, until the `since` of the parser's next line
  bool yes_no;          // NO is false
  Octal octal;
  bool o_prefix, signed_prefix, b_prefix;
  bool underscores;
  bool base_60;
  Exponents exponents;
  bool infinite;    // 1e999 is a number
  bool signed_dot;  // -.5 is a number
  Integers integers;
  Dates dates;
  bool letters = false;  // y is true
};

// One line for each version of a parser that reads scalars differently than the version before. Determined by running
// them.
// clang-format off
constexpr std::array kScalarRules = {
    ScalarRules{"spring-boot", {0, 0}, true, Octal::eight, false, true, true, true, true, Exponents::any, true, true, Integers::any, Dates::none},
    ScalarRules{"pyyaml", {0, 0}, true, Octal::eight, false, true, true, true, true, Exponents::with_dot_and_sign, true, false, Integers::any, Dates::two_digits},
    ScalarRules{"go-yaml", {0, 0}, true, Octal::eight_or_float, true, true, true, true, false, Exponents::any, false, true, Integers::float_above_64, Dates::none, true},
    ScalarRules{"go-yaml", {3, 0}, false, Octal::eight_or_float, true, true, true, true, false, Exponents::any, false, true, Integers::float_above_64, Dates::any_digits},
    ScalarRules{"js-yaml", {0, 0}, false, Octal::decimal, true, true, true, true, false, Exponents::any, true, false, Integers::double_only, Dates::two_digits},
    ScalarRules{"js-yaml", {4, 2}, false, Octal::decimal, true, true, true, false, false, Exponents::any, false, false, Integers::double_only, Dates::two_digits},
    ScalarRules{"js-yaml", {5, 0}, false, Octal::decimal, true, false, false, false, false, Exponents::any, false, true, Integers::double_only, Dates::none},
    ScalarRules{"serde_yaml", {0, 0}, false, Octal::text, true, true, true, false, false, Exponents::any, false, true, Integers::refused_above_64, Dates::none},
};
// clang-format on

// Null for a parser of another format.
const ScalarRules* find_scalar_rules(const ParserSpec& parser) {
  const ScalarRules* rules = nullptr;
  for (const ScalarRules& line : kScalarRules) {
    if (line.parser == parser.name && parser.version >= line.since) rules = &line;
  }
  return rules;
}

constexpr std::string_view kDigits = "0123456789";

bool all_of(std::string_view text, std::string_view allowed) {
  return !text.empty() && text.find_first_not_of(allowed) == std::string_view::npos;
}

std::string as_text(std::string_view text) {
  return fmt::format("\"{}\"", text);
}

std::string as_double(double value) {
  if (std::isinf(value)) return value < 0 ? "-infinity" : "infinity";
  if (value == 0) return "0";
  if (value == std::trunc(value) && std::abs(value) < 1e30) return fmt::format("{:.0f}", value);
  return fmt::format("{}", value);
}

double to_double(std::string_view digits) {
  double value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  return error == std::errc::result_out_of_range && !digits.contains("e-") && !digits.contains("E-") ? HUGE_VAL : value;
}

// `digits` in decimal.
std::string as_integer(const ScalarRules& rules, bool is_negative, std::string_view digits) {
  digits.remove_prefix(std::min(digits.find_first_not_of('0'), digits.size() - 1));
  if (digits == "0") return "0";
  const std::string_view sign = is_negative ? "-" : "";
  std::uint64_t value = 0;
  const bool fits = std::from_chars(digits.data(), digits.data() + digits.size(), value).ec == std::errc();
  if (!fits && rules.integers == Integers::refused_above_64) return kParsedAsInvalid;
  if (rules.integers == Integers::double_only || (!fits && rules.integers == Integers::float_above_64)) {
    return fmt::format("{}{}", sign, as_double(to_double(digits)));
  }
  return fmt::format("{}{}", sign, digits);
}

std::string as_base(const ScalarRules& rules, bool is_negative, std::string_view digits, int base) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value, base);
  if (error != std::errc()) return kParsedAsLargeNumber;  // very long numbers are not compared
  return as_integer(rules, is_negative, fmt::format("{}", value));
}

// Base 60: 12:30:45 and 12:30:45.5.
std::optional<std::string> interpret_base_60(const ScalarRules& rules, bool is_negative, std::string_view text) {
  const std::size_t dot = text.find('.');
  const std::string_view whole = text.substr(0, dot);
  if (dot != std::string_view::npos && dot + 1 < text.size() && !all_of(text.substr(dot + 1), kDigits))
    return std::nullopt;
  if (dot == std::string_view::npos && whole.starts_with('0')) return std::nullopt;
  std::uint64_t value = 0;
  std::size_t pos = 0;
  for (bool is_first = true;; is_first = false) {
    const std::size_t colon = whole.find(':', pos);
    const std::string_view part = whole.substr(pos, colon - pos);
    if (!all_of(part, kDigits) || part.size() > 9 ||
        (!is_first && (part.size() > 2 || (part.size() == 2 && part[0] > '5'))))
      return std::nullopt;
    value = value * 60 + static_cast<std::uint64_t>(to_double(part));
    if (colon == std::string_view::npos) break;
    pos = colon + 1;
  }
  const std::string_view sign = is_negative ? "-" : "";
  if (dot != std::string_view::npos) {
    return fmt::format("{}{}", sign,
                       as_double(static_cast<double>(value) + to_double("0" + std::string(text.substr(dot)))));
  }
  // SnakeYAML calculates with 32 bits.
  if (rules.parser == "spring-boot") {
    return fmt::format("{}", static_cast<std::int32_t>(static_cast<std::uint32_t>(value)) * (is_negative ? -1LL : 1LL));
  }
  return fmt::format("{}{}", sign, value);
}

// Accepts 1_000 and 1_0:30, but not _1, ._1, 0_x1, 1e_3 and 10:3_0.
bool can_have_underscores(std::string_view digits) {
  const std::size_t last = digits.rfind('_');
  return !digits.starts_with('_') && !digits.starts_with("._") && digits.substr(0, last).find_first_of("eE:") > last &&
         !(digits[1] == '_' && digits.size() > 2 && std::isalpha(static_cast<unsigned char>(digits[2])) != 0);
}

std::string interpret_number(const ScalarRules& rules, std::string_view text) {
  const bool has_sign = text.starts_with('-') || text.starts_with('+');
  const bool is_negative = text.starts_with('-');
  std::string digits(text.substr(has_sign ? 1 : 0));
  if (digits.empty()) return as_text(text);
  if (digits.contains('_')) {
    if (!rules.underscores || !can_have_underscores(digits)) return as_text(text);
    std::erase(digits, '_');
  }
  if (digits.size() > 2 && digits[0] == '0') {
    const std::string_view rest = std::string_view(digits).substr(2);
    if (digits[1] == 'x' && (!has_sign || rules.signed_prefix) && all_of(rest, "0123456789abcdefABCDEF"))
      return as_base(rules, is_negative, rest, 16);
    if (digits[1] == 'b' && all_of(rest, "01") && rules.b_prefix) return as_base(rules, is_negative, rest, 2);
    if (digits[1] == 'o' && all_of(rest, "01234567") && rules.o_prefix && (!has_sign || rules.signed_prefix))
      return as_base(rules, is_negative, rest, 8);
  }
  if (digits.contains(':')) {
    if (!rules.base_60) return as_text(text);
    return interpret_base_60(rules, is_negative, digits).value_or(as_text(text));
  }
  if (all_of(digits, kDigits)) {
    if (digits.size() == 1 || digits[0] != '0') return as_integer(rules, is_negative, digits);
    const bool is_octal = all_of(digits, "01234567");
    switch (rules.octal) {
      case Octal::eight:
        return is_octal ? as_base(rules, is_negative, digits, 8) : as_text(text);
      case Octal::eight_or_float:
        return is_octal ? as_base(rules, is_negative, digits, 8) : as_integer(rules, is_negative, digits);
      case Octal::decimal:
        return as_integer(rules, is_negative, digits);
      case Octal::text:
        return as_text(text);
    }
  }
  // A number with a point or an exponent.
  const std::size_t e = digits.find_first_of("eE");
  const std::string_view mantissa = std::string_view(digits).substr(0, e);
  const std::size_t dot = mantissa.find('.');
  const bool is_mantissa = all_of(mantissa, "0123456789.") && mantissa != "." && std::ranges::count(mantissa, '.') <= 1;
  if (!is_mantissa || (has_sign && dot == 0 && !rules.signed_dot)) return as_text(text);
  if (e != std::string::npos) {
    std::string_view exponent = std::string_view(digits).substr(e + 1);
    const bool has_exponent_sign = exponent.starts_with('-') || exponent.starts_with('+');
    if (has_exponent_sign) exponent.remove_prefix(1);
    if (!all_of(exponent, kDigits)) return as_text(text);
    if (rules.exponents == Exponents::with_dot_and_sign && (dot == std::string_view::npos || !has_exponent_sign))
      return as_text(text);
    if (digits[e + 1] == '+') digits.erase(e + 1, 1);
  }
  const double value = to_double(digits);
  if (std::isinf(value) && !rules.infinite) return as_text(text);
  return as_double(is_negative ? -value : value);
}

// The time after a date: "T10:00:00.5+08:00", " 10:00:00". `any_digits`: Go's rules, where a zone is allowed only after
// T.
bool is_time(std::string_view text, bool any_digits) {
  const bool has_t = to_ascii_lower(text[0]) == 't';
  if (!has_t && text[0] != ' ' && text[0] != '\t') return false;
  std::size_t pos = has_t ? 1 : text.find_first_not_of(" \t");
  const auto number = [&](std::size_t min_digits, std::size_t max) {
    const std::size_t end = std::min(text.find_first_not_of(kDigits, pos), text.size());
    const std::size_t size = end - std::min(pos, end);
    pos = end;
    return size >= min_digits && size <= max;
  };
  const auto skip = [&](char c) {
    const bool matches = pos < text.size() && text[pos] == c;
    pos += matches ? 1 : 0;
    return matches;
  };
  const std::size_t min_digits = any_digits ? 1 : 2;
  if (!number(1, 2) || !skip(':') || !number(min_digits, 2) || !skip(':') || !number(min_digits, 2)) return false;
  if (skip('.') && !number(any_digits ? 1 : 0, text.size())) return false;
  if (any_digits && !has_t) return pos == text.size();
  if (pos == text.size()) return !any_digits;
  if (!any_digits) pos = std::min(text.find_first_not_of(" \t", pos), text.size());
  if (skip('Z')) return pos == text.size();
  if (!skip('+') && !skip('-')) return false;
  if (!number(min_digits, 2)) return false;
  if (pos == text.size()) return !any_digits;
  return skip(':') && number(2, 2) && pos == text.size();
}

// 2026-12-18, 2026-12-18T10:00:00Z, 2026-1-8 10:00:00 +08:00.
std::optional<std::string> interpret_date(const ScalarRules& rules, std::string_view text) {
  if (rules.dates == Dates::none || text.size() < 8 || !all_of(text.substr(0, 4), kDigits) || text[4] != '-')
    return std::nullopt;
  const std::size_t dash = text.find('-', 5);
  if (dash == std::string_view::npos) return std::nullopt;
  const std::size_t end = std::min(text.find_first_not_of(kDigits, dash + 1), text.size());
  const std::string_view month = text.substr(5, dash - 5), day = text.substr(dash + 1, end - dash - 1);
  if (!all_of(month, kDigits) || !all_of(day, kDigits) || month.size() > 2 || day.size() > 2) return std::nullopt;
  const bool has_time = end < text.size();
  if (has_time && !is_time(text.substr(end), rules.dates == Dates::any_digits)) return std::nullopt;
  if (!has_time && rules.dates == Dates::two_digits && (month.size() != 2 || day.size() != 2)) return std::nullopt;
  const auto year_number = static_cast<int>(to_double(text.substr(0, 4)));
  const auto month_number = static_cast<unsigned>(to_double(month)), day_number = static_cast<unsigned>(to_double(day));
  const std::chrono::year_month_day whole{std::chrono::year(year_number), std::chrono::month(month_number),
                                          std::chrono::day(day_number)};
  if (whole.ok()) return kParsedAsDate;
  if (rules.parser == "pyyaml") return kParsedAsInvalid;
  if (rules.parser == "js-yaml") return kParsedAsDifferentDate;
  return std::nullopt;
}

bool is_letter(std::string_view text) {
  return text == "y" || text == "Y" || text == "n" || text == "N";
}

bool is_yes_or_no(std::string_view text) {
  static constexpr std::array<std::string_view, 12> words = {"yes", "Yes", "YES", "no",  "No",  "NO",
                                                             "on",  "On",  "ON",  "off", "Off", "OFF"};
  return std::ranges::find(words, text) != words.end();
}

}  // namespace

bool might_parsers_disagree(std::string_view text) noexcept {
  if (text.empty()) return false;
  const char first = text.front();
  if (first >= '0' && first <= '9') {
    // Most numbers, addresses and times: 8080, 0, 1.5, 10.0.0.1, 30s.
    if (text.find_first_not_of("0123456789") == std::string_view::npos)
      return text.size() > 15 || (first == '0' && text.size() > 1);
    if (text.find_first_not_of("0123456789.") == std::string_view::npos) return false;
    if (text.find_first_not_of("0123456789.:_+-abcdefABCDEFoxTtZ \t") != std::string_view::npos) return false;
    return true;
  }
  if (first == '-' || first == '+' || first == '.') return text.size() > 1 && text.find_first_of("0123456789") < 3;
  if (first == '=') return text.size() == 1;
  return text.size() <= 3 && (is_yes_or_no(text) || is_letter(text));
}

bool have_same_scalar_rules(const ParserSpec& a, const ParserSpec& b) {
  return find_scalar_rules(a) == find_scalar_rules(b);
}

std::string interpret_plain_scalar(const ParserSpec& parser, std::string_view text) {
  const ScalarRules* const rules = find_scalar_rules(parser);
  if (rules == nullptr) return as_text(text);
  if (text == "=") return parser.name == "pyyaml" ? kParsedAsInvalid : as_text(text);
  if (is_letter(text) && rules->letters) return to_ascii_lower(text[0]) == 'y' ? "true" : "false";
  if (is_yes_or_no(text)) {
    if (!rules->yes_no) return as_text(text);
    return to_ascii_lower(text[0]) == 'y' || (text.size() == 2 && to_ascii_lower(text[1]) == 'n') ? "true" : "false";
  }
  if (auto read = interpret_date(*rules, text)) return *read;
  return interpret_number(*rules, text);
}

Scalar resolve_scalar_as(const ParserSpec& parser, std::string_view text) {
  static const ParserSpec boot = *resolve_parser("spring-boot");
  if (!might_parsers_disagree(text)) return resolve_spring_scalar(text);
  std::string value = interpret_plain_scalar(parser, text);
  if (value == interpret_plain_scalar(boot, text)) return resolve_spring_scalar(text);
  const bool is_number = value.find_first_not_of("0123456789+-.e") == std::string::npos;
  if (value == "true" || value == "false") return {NodeKind::boolean, std::move(value)};
  return is_number ? Scalar{NodeKind::number, std::move(value)} : Scalar{NodeKind::string, std::string(text)};
}

}  // namespace cc::lint
