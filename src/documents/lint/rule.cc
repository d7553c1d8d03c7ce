#include "documents/lint/rule.h"

#include <algorithm>
#include <map>
#include <span>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "base/text/text.h"
#include "documents/lint/errors.h"

namespace cc::lint {
namespace {

// limits memory; more than a person reads
constexpr std::size_t kMaxProblems = 1000;

// Null if the parser has none. The versions of its quirks do not overlap.
const ParserQuirk* find_quirk(const Rule& rule, const ParserSpec& parser) {
  const auto found = std::ranges::find_if(rule.quirks, [&](const ParserQuirk& quirk) {
    return quirk.parser_name == parser.name && parser.version >= quirk.since_version &&
           parser.version < quirk.before_version;
  });
  return found == rule.quirks.end() ? nullptr : &*found;
}

// nullopt for a literal.
std::optional<LocalizedMessage> describe_special_value(std::string_view value) {
  if (value == kParsedAsDate) return errors::AsDate{};
  if (value == kParsedAsDifferentDate) return errors::AsOtherDate{};
  if (value == kParsedAsLargeNumber) return errors::AsLargeNumber{};
  if (value == kParsedAsOctal) return errors::AsOctal{};
  if (value == kParsedAsEmpty) return errors::AsEmpty{};
  if (value == kParsedAsDuplicateKey) return errors::AsSameKey{};
  return std::nullopt;
}

MessageArg format_parser_names(const ParserInterpretation& interpretation) {
  const std::span<const std::string> names = interpretation.parser_names;
  if (names.size() == 1) return names.front();
  return errors::SeveralParsers{.others = names.first(names.size() - 1), .last = names.back()};
}

LocalizedMessage format_clause(const ParserInterpretation& interpretation,
                               const std::optional<LocalizedMessage>& treated_as) {
  const MessageArg parsers = format_parser_names(interpretation);
  const std::size_t count = interpretation.parser_names.size();
  if (treated_as) return errors::ParsersTreatIt{.parsers = parsers, .count = count, .what = *treated_as};
  if (interpretation.value == kParsedAsInvalid) return errors::ParsersRejectIt{.parsers = parsers, .count = count};
  return errors::ParsersReadIt{.parsers = parsers, .count = count, .value = truncate_for_message(interpretation.value)};
}

// `describe(value)` returns what the parsers treat it as, or nullopt for a literal.
LocalizedMessage append_clauses(const LocalizedMessage& summary,
                                const std::vector<ParserInterpretation>& interpretations, const auto& describe) {
  if (interpretations.empty()) return summary;
  LocalizedMessage clauses = format_clause(interpretations[0], describe(interpretations[0].value));
  for (const ParserInterpretation& next : std::span(interpretations).subspan(1))
    clauses = errors::SeveralReadings{.others = clauses, .last = format_clause(next, describe(next.value))};
  return errors::ProblemWithReadings{.problem = summary, .readings = clauses};
}

}  // namespace

std::string_view to_string(Severity severity) noexcept {
  switch (severity) {
    case Severity::note:
      return "note";
    case Severity::warning:
      return "warning";
    case Severity::error:
      break;
  }
  return "error";
}

MessageArg to_error_value(const Problem& problem) {
  return problem.localized_message ? MessageArg(*problem.localized_message) : MessageArg(problem.message);
}

void append_to_message(Problem& problem, const LocalizedMessage& remark) {
  problem.message += fmt::format(" ({})", format_message(remark, MessageLanguage::english));
  if (problem.localized_message)
    problem.localized_message = errors::ProblemWithRemark{.problem = *problem.localized_message, .remark = remark};
}

boost::json::object to_json(const Problem& problem) {
  boost::json::array interpretations;
  for (const ParserInterpretation& interpretation : problem.interpretations) {
    interpretations.push_back(boost::json::object{{"parsers", boost::json::value_from(interpretation.parser_names)},
                                                  {"reads", interpretation.value}});
  }
  return {{"severity", to_string(problem.severity)},
          {"code", problem.code},
          {"line", problem.line},
          {"column", problem.column},
          {"text", escape_unprintable(problem.line_text)},
          {"message", problem.message},
          {"readings", std::move(interpretations)},
          {"write", problem.suggestion},
          {"fixable", problem.fix.has_value()}};
}

std::string truncate_for_message(std::string_view text) {
  constexpr std::size_t kMaxBytes = 80;
  return text.size() <= kMaxBytes ? std::string(text) : escape_unprintable(text, kMaxBytes);
}

LocalizedMessage append_interpretations(const LocalizedMessage& summary,
                                        const std::vector<ParserInterpretation>& interpretations) {
  return append_clauses(summary, interpretations, describe_special_value);
}

std::optional<LocalizedMessage> describe_literal_interpretation(std::string_view text,
                                                                const ParserInterpretation& interpretation) {
  if (interpretation.value == kParsedAsInvalid || describe_special_value(interpretation.value)) return std::nullopt;
  return errors::ParsersReadText{.parsers = format_parser_names(interpretation),
                                 .count = interpretation.parser_names.size(),
                                 .text = truncate_for_message(text),
                                 .value = truncate_for_message(interpretation.value)};
}

Problem with_message(Problem problem, const LocalizedMessage& summary, const LocalizedMessage& suggestion) {
  LocalizedMessage message = errors::ProblemWithFix{.problem = summary, .fix = suggestion};
  problem.message = format_message(message, MessageLanguage::english);
  problem.suggestion = format_message(suggestion, MessageLanguage::english);
  problem.localized_message = std::move(message);
  return problem;
}

void ProblemCollector::add(Problem problem) {
  if (has_reached_problem_limit(problem.severity, problem.code)) return;
  for (ParserInterpretation& interpretation : problem.interpretations)
    interpretation.value = truncate_for_message(interpretation.value);
  store(std::move(problem));
}

void ProblemCollector::store(Problem problem) {
  seen_codes_.emplace(problem.severity, problem.code);
  problems_.push_back(std::move(problem));
}

bool ProblemCollector::has_reached_problem_limit(Severity severity, std::string_view code) const {
  return problems_.size() >= kMaxProblems && seen_codes_.contains({severity, code});
}

bool ProblemCollector::has_matching_quirk(const Rule& rule) const {
  return std::ranges::any_of(parsers_, [&](const ParserSpec& parser) { return find_quirk(rule, parser) != nullptr; });
}

void ProblemCollector::add(const Rule& rule, std::size_t offset, std::optional<Replacement> fix) {
  if (has_reached_problem_limit(rule.severity, rule.code)) return;
  std::map<std::string, std::optional<LocalizedMessage>> treated_as;  // by ParserInterpretation::value
  auto interpretations = group_parsers_by_interpretation([&](const ParserSpec& parser) {
    const ParserQuirk* const quirk = find_quirk(rule, parser);
    if (quirk == nullptr) return std::string();
    std::string value =
        quirk->parsed_as ? format_message(*quirk->parsed_as, MessageLanguage::english) : kParsedAsInvalid;
    treated_as.emplace(value, quirk->parsed_as);
    return value;
  });
  if (interpretations.empty() && !rule.quirks.empty()) return;
  const LocalizedMessage summary =
      append_clauses(rule.message, interpretations, [&](const std::string& value) { return treated_as.at(value); });
  store(with_message({.severity = rule.severity,
                      .code = rule.code,
                      .offset = offset,
                      .interpretations = std::move(interpretations),
                      .fix = std::move(fix)},
                     summary, rule.suggestion));
}

}  // namespace cc::lint
