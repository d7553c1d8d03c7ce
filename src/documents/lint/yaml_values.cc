#include "documents/lint/yaml_values.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/text/parse_exactly.h"
#include "base/text/text.h"
#include "documents/lint/yaml_plain_scalar.h"

namespace cc::lint {
namespace {

std::string_view ambiguity_code(std::string_view text) {
  if (text.contains(':') && !text.contains('-')) return "yaml-base-60";
  if (text.size() >= 8 && text[4] == '-') return "yaml-date";
  if (text.contains('_')) return "yaml-underscore";
  if (text.starts_with("-.") || text.starts_with("+.")) return "yaml-leading-dot";
  if (to_ascii_lower(text[0]) == 'y' || to_ascii_lower(text[0]) == 'n' || to_ascii_lower(text[0]) == 'o')
    return "yaml-yes-no";
  if (text == "=") return "yaml-equals-sign";
  const std::string_view digits = text.substr(text.find_first_of("0123456789"));
  if (digits.starts_with("0x") || digits.find_first_of("eE") == std::string_view::npos) {
    return digits.starts_with('0') && digits.size() > 1 ? "yaml-leading-zero" : "yaml-large-number";
  }
  return "yaml-exponent";
}

// Converts 0o17 to decimal: the prefix is used only for octal numbers.
std::optional<std::string> octal_number(std::string_view text) {
  if (!text.starts_with("0o") || text.size() > 20) return std::nullopt;
  const auto value = parse_exactly<std::uint64_t>(text.substr(2), 8);
  return value ? std::optional(std::to_string(*value)) : std::nullopt;
}

LocalizedMessage describe_ambiguity(const DocumentNode& node, bool is_key,
                                    const std::vector<ParserInterpretation>& interpretations) {
  const std::string text = truncate_for_message(node.text);
  if (is_key) return append_interpretations(errors::LintAmbiguousKey{.text = text}, interpretations);
  return append_interpretations(errors::LintAmbiguousValue{.text = text}, interpretations);
}

bool key_contains_any(std::string_view content, std::size_t key_offset, std::initializer_list<std::string_view> words) {
  const std::string_view key = content.substr(key_offset, content.find_first_of(":\r\n", key_offset) - key_offset);
  return std::ranges::any_of(words, [&](std::string_view word) {
    return !std::ranges::search(key, word, {}, [](char c) { return to_ascii_lower(c); }).empty();
  });
}

// date: 2026-12-18 and created_at: are correct as a date and as a string.
bool is_date_intended(std::string_view content, const std::vector<ParserInterpretation>& interpretations,
                      std::size_t key_offset) {
  return key_contains_any(content, key_offset, {"date", "time", "created", "modified"}) &&
         std::ranges::all_of(interpretations, [](const ParserInterpretation& interpretation) {
           return interpretation.value == kParsedAsDate || interpretation.value.starts_with('"');
         });
}

// A text that all parsers of the application read as another value: 0644 as 420, 12:30 as 750.
void check_coercion(ProblemCollector& problems, const DocumentNode& node, bool is_key,
                    std::vector<ParserInterpretation> interpretations) {
  if (!problems.has_explicit_parsers() || interpretations.empty() || interpretations[0].value.starts_with('"')) return;
  const std::string_view text = node.text, code = ambiguity_code(text);
  const bool is_octal = code == "yaml-leading-zero" && text.find_first_of("xbo") == std::string_view::npos;
  const bool is_telephone = text.starts_with('+') && text.size() > 8;
  // Y, NO, but not no.
  const bool is_word = code == "yaml-yes-no" && (is_key || text.size() == 1 || (text[0] < 'a' && text[1] < 'a'));
  const bool is_id = code == "yaml-exponent" && !text.contains('.');  // 1e3
  if (!is_octal && !is_telephone && !is_word && !is_id && code != "yaml-base-60") return;
  const std::optional<LocalizedMessage> literal = describe_literal_interpretation(text, interpretations[0]);
  const LocalizedMessage summary = literal ? *literal : describe_ambiguity(node, is_key, interpretations);
  problems.add(with_message({.code = code, .offset = node.range.begin, .interpretations = std::move(interpretations)},
                            summary, errors::FixQuoteString{}));
}

}  // namespace

bool looks_like_version(std::string_view content, std::string_view text, std::size_t key_offset) {
  const std::size_t dot = text.find('.');
  if (dot == std::string_view::npos || text[0] < '1' || text[0] > '9') return false;
  const std::string_view minor = text.substr(dot + 1);
  if (text.find_first_not_of("0123456789") != dot || minor.size() < 2 || minor.size() > 3 || minor[0] == '0' ||
      minor.find_first_not_of("0123456789") != std::string_view::npos)
    return false;
  if (key_contains_any(content, key_offset, {"version"})) return true;
  if (key_contains_any(
          content, key_offset,
          {"price", "cost",  "amount", "total", "tax",   "fee",    "rate",   "ratio",  "percent", "factor",
           "lat",   "lon",   "lng",    "coord", "width", "height", "size",   "weight", "scale",   "speed",
           "score", "limit", "thresh", "min",   "max",   "time",   "second", "delay",  "value",   "balance"}))
    return false;
  if (key_contains_any(content, key_offset, {"tag", "image", "release", "python", "node", "java", "php", "ruby"}))
    return true;
  return dot == 1 && minor.size() == 2;
}

std::optional<Replacement> make_quoting_fix(std::string_view content, std::string_view text, std::size_t pos) {
  if (!content.substr(pos).starts_with(text)) return std::nullopt;
  return Replacement{pos, text.size(), fmt::format("\"{}\"", text)};
}

void lint_ambiguous_scalar(ProblemCollector& problems, const DocumentNode& node, bool is_key, std::size_t key_offset) {
  const std::size_t pos = node.range.begin;
  const std::string_view code = ambiguity_code(node.text);
  if (problems.has_reached_problem_limit(Severity::warning, code)) return;
  std::vector<ParserInterpretation> interpretations = problems.group_parsers_by_interpretation(
      [&](const ParserSpec& parser) { return interpret_plain_scalar(parser, node.text); });
  if (interpretations.size() < 2) return check_coercion(problems, node, is_key, std::move(interpretations));
  if (code == "yaml-date" && !problems.has_explicit_parsers() &&
      is_date_intended(problems.content(), interpretations, key_offset))
    return;
  const bool is_text = code == "yaml-base-60" || code == "yaml-date" || code == "yaml-equals-sign";
  const std::optional<std::string> octal = octal_number(node.text);
  const LocalizedMessage summary = describe_ambiguity(node, is_key, interpretations);
  Problem problem{.code = code, .offset = pos, .interpretations = std::move(interpretations)};
  if (octal) {
    problem.fix = Replacement{pos, node.text.size(), *octal};
    return problems.add(with_message(std::move(problem), summary, errors::FixWrite{.text = *octal}));
  }
  if (is_text) problem.fix = make_quoting_fix(problems.content(), node.text, pos);
  problems.add(with_message(std::move(problem), summary, errors::FixQuoteString{}));
}

}  // namespace cc::lint
